package doctor

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestServerThatLogsNoMints(t *testing.T) {
	commit, a := auditlog.Commit(auditlog.Mint(now, 0), time.Millisecond), arrival{asked: true}
	a.see(commit.AuditID, now, func() ([]event.Event, error) { return []event.Event{commit}, nil })
	assert.Equal(t, Fail, eventFacts{}.judgeArrival("the archive", a, "", "").Verdict)
}

func TestEventsThatAwaitRedelivery(t *testing.T) {
	for readers, want := range []Verdict{Warn, OK} {
		state := []stream.ConsumerState{{Name: stream.ProjectorEvents, Unsettled: 3, Readers: readers}}
		assert.Equal(t, want, judgeStream(streamFacts{before: state, after: state})[0].Verdict)
	}
}

func TestRequestsBehindOneThatSettles(t *testing.T) {
	for _, consumer := range []stream.Consumer{stream.ProjectorIntents, stream.ProjectorUnanswered} {
		for held, want := range []Verdict{Fail, OK} {
			state := []stream.ConsumerState{{Name: consumer, Pending: 5, Unsettled: held}}
			assert.Equal(t, want, judgeStream(streamFacts{before: state, after: state})[0].Verdict, "%s holds %d", consumer, held)
		}
	}
}

func TestDeletedSecretOfARunningPod(t *testing.T) {
	empty := httptest.NewServer(http.NotFoundHandler())
	defer empty.Close()
	d, err := New(Options{Config: &rest.Config{Host: empty.URL}})
	require.NoError(t, err)
	secret := &corev1.SecretVolumeSource{SecretName: "mintlog-stream-mint"}
	pods := []corev1.Pod{{
		Spec: corev1.PodSpec{Volumes: []corev1.Volume{{}, {VolumeSource: corev1.VolumeSource{Secret: secret}}}}, Status: corev1.PodStatus{Phase: corev1.PodRunning},
	}}
	expect(t, d.checkMountedSecrets(t.Context(), pods), Warn, secret.SecretName)
	secret.Optional = new(true)
	assert.Empty(t, d.checkMountedSecrets(t.Context(), pods))
}

func TestEventThatIsLateInTheArchive(t *testing.T) {
	for advice, inStream := range map[string]arrival{"check that the archiver runs": {asked: true, received: true, final: true}, "policy.yaml": {}} {
		t.Run(advice, func(t *testing.T) {
			findings := judgeEvents(eventFacts{answer: answer{code: http.StatusCreated}, stream: inStream, archive: arrival{asked: true, received: true}})
			assert.Contains(t, findings[len(findings)-1].Mend, advice)
		})
	}
}

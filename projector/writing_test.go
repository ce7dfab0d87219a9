package projector

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	testclock "k8s.io/utils/clock/testing"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestWhatSomebodyWroteIntoTheHistoryIsOverwritten(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := b.newAccount("postgres-orders.app")
	b.publish(a.operate("jane"))
	a.eventually("jane")
	a.update(b.admin, func(s *corev1.Secret) {
		s.Annotations[history.Annotation] = strings.ReplaceAll(s.Annotations[history.Annotation], "jane", "mallory")
	})
	require.Equal(t, []string{"mallory"}, a.names())
	b.publish(a.writeOf("mallory"))
	a.eventually("jane")
	right := a.secret().Annotations[history.Annotation]
	a.update(b.admin, func(s *corev1.Secret) { s.Annotations[history.Annotation] = "no JSON" })
	b.publish(a.writeOf("mallory"))
	wait.True(t, func() bool { return a.secret().Annotations[history.Annotation] == right })
}

func TestAnEmptyHistoryIsNoAnnotation(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := b.newAccount("postgres-orders.app")
	b.publish(a.requestOf(newAuditID(t), "jane", time.Now(), answered(503)), a.writeOf("ivan"))
	b.drained()
	assert.NotContains(t, a.secret().Annotations, history.Annotation)
	a.update(b.admin, func(s *corev1.Secret) { s.Annotations[history.Annotation] = `{"entries":[{"by":"mallory"}]}` })
	b.publish(a.writeOf("mallory"))
	wait.True(t, func() bool { _, ok := a.secret().Annotations[history.Annotation]; return !ok })
}

func TestAHistoryIsWrittenThoughTheEvidenceBucketIsFull(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.stopLoop()
	require.NoError(t, b.stream.Close())
	b.evidence, b.directory = 50_000, t.TempDir()
	b.openStream()
	filled := 0
	for size := 8192; size >= 1; size /= 2 {
		for {
			_, err := b.stream.Evidence().Put(t.Context(), fmt.Sprintf("%02x", filled), make([]byte, size), 0)
			if err != nil {
				require.ErrorIs(t, err, stream.ErrFull)
				break
			}
			filled++
		}
	}
	b.start(func(o *Options) { o.Clock = testclock.NewFakePassiveClock(time.Now()) }) // within one minute
	a := b.newAccount("postgres-orders.app")
	b.publish(a.operate("jane"))
	a.eventually("jane")
	b.publish(a.operate("olga"))
	wait.True(t, func() bool { return len(a.names()) > 0 && a.names()[0] == "olga" })
	b.drained()
	assert.GreaterOrEqual(t, b.count("mintlog_projector_failures_total", "evidence_full"), 2.0)
	assert.Zero(t, b.count("mintlog_projector_failures_total", "evidence"))
	assert.Equal(t, 1, strings.Count(b.log.String(), "the evidence bucket is full"), "said once a minute")
}

func TestAnAccountMadeAgainUnderTheSameNameStartsWithAnEmptyHistory(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := b.newAccount("postgres-orders.app")
	first := a.operate("jane")
	b.publish(first)
	a.eventually("jane")
	require.NoError(t, b.admin.CoreV1().Secrets(b.namespace).Delete(t.Context(), a.secretName(), metav1.DeleteOptions{}))
	a.createSecret()
	late := first
	late.StageTimestamp = late.StageTimestamp.Add(time.Microsecond) // the log has it once more
	b.publish(late)
	b.publish(a.operate("olga"))
	a.eventually("olga")
	assert.Empty(t, a.history().Findings)
}

func TestEitherTheEvidenceOrTheHistoryKeepsEveryName(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := b.newAccount("postgres-orders.app")
	b.publish(a.operate("jane"), a.operate("jane", func(e *event.Event) { e.User.Username = "root"; onBehalfOf("jane")(e) }))
	a.eventually("jane<root", "jane")
	again := func(directory string) {
		b.stopLoop()
		require.NoError(t, b.stream.Close())
		b.directory = directory
		b.openStream()
		b.start()
	}
	again(b.directory)
	a.update(b.admin, func(s *corev1.Secret) { delete(s.Annotations, history.Annotation) })
	b.publish(a.operate("ivan"))
	a.eventually("ivan", "jane<root", "jane")
	again(t.TempDir())
	b.publish(a.operate("olga"))
	a.eventually("olga", "ivan", "jane<root", "jane")
}

func TestABackupRestoredInAnotherNamespaceKeepsItsNamesAndTheOriginalNeverNotices(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := b.newAccount("postgres-orders.app")
	b.publish(a.operate("jane"), a.operate("olga"))
	a.eventually("olga", "jane")
	backup, drill := a.secret(), *b
	drill.namespace = b.newNamespace(startCluster())
	restored := &applicant{bench: &drill, credential: a.credential}
	backup.ObjectMeta = metav1.ObjectMeta{Name: backup.Name, Labels: backup.Labels, Annotations: backup.Annotations}
	_, err := b.admin.CoreV1().Secrets(drill.namespace).Create(t.Context(), backup, metav1.CreateOptions{})
	require.NoError(t, err)
	restored.grant()
	b.publish(restored.operate("ivan"))
	restored.eventually("ivan", "olga", "jane")
	b.publish(a.operate("root"))
	a.eventually("root", "olga", "jane")
	b.publish(restored.operate("ivan"))
	restored.eventually("ivan", "ivan", "olga", "jane")
	assert.Empty(t, a.history().Findings)
	assert.Empty(t, restored.history().Findings)
}

// TestOurOwnPatchDoesNotComeBackAsWork reads what the real audit log holds of the commits and of the histories written,
// and lets the loop have it.
func TestOurOwnPatchDoesNotComeBackAsWork(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := b.newAccount("postgres-orders.app")
	b.publish(a.operate("jane"))
	a.eventually("jane")
	b.drained()
	var commits, patches []event.Event
	wait.True(t, func() bool {
		commits, patches = nil, nil
		for _, e := range b.logged(a.secretName()) {
			switch {
			case e.User.Username == mintUser && e.Verb == "update":
				commits = append(commits, e)
			case e.User.Username == projectorUser && e.Verb == "patch":
				patches = append(patches, e)
			}
		}
		return len(commits) > 0 && len(patches) > 0
	})
	assert.Equal(t, string(a.secret().UID), commits[0].ObjectRef.UID, "a commit tells its Secret from another")
	folds, taken := b.count("mintlog_projector_folds_total"), int(b.count("mintlog_projector_events_total"))
	b.publish(patches...)
	b.taken(taken + len(patches))
	b.drained()
	assert.Equal(t, folds, b.count("mintlog_projector_folds_total"))
	b.publish(commits...)
	wait.True(t, func() bool { return b.count("mintlog_projector_folds_total") == folds+1 })
	b.drained()
	assert.Equal(t, 1.0, b.count("mintlog_projector_patches_total"))
}

// logged are the events of a Secret in the kube-apiserver's audit log.
func (b *bench) logged(name string) []event.Event {
	file, err := os.Open(startCluster().AuditLog(0))
	require.NoError(b.t, err)
	defer func() { _ = file.Close() }()
	var events []event.Event
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var e event.Event
		if json.Unmarshal(lines.Bytes(), &e) == nil && e.IsWrite() && e.ObjectRef.Namespace == b.namespace && e.ObjectRef.Name == name {
			events = append(events, e)
		}
	}
	return events
}

func TestUnreadableEvidenceIsReplaced(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	a := b.newAccount("postgres-orders.app")
	minted := a.operate("jane")
	book, err := ledger.Parse(a.secret().Annotations[ledger.Annotation])
	require.NoError(t, err)
	key := Account{Namespace: b.namespace, Credential: a.credential, Ledger: book}.key()
	_, err = b.stream.Evidence().Put(t.Context(), key, []byte("no JSON"), 0)
	require.NoError(t, err)
	b.start()
	b.publish(minted)
	a.eventually("jane")
	value, _, err := b.stream.Evidence().Get(t.Context(), key)
	require.NoError(t, err)
	kept, err := decode(value)
	require.NoError(t, err)
	assert.Len(t, kept, 1)
	assert.Equal(t, 1.0, b.count("mintlog_projector_failures_total", "broken_evidence"))
}

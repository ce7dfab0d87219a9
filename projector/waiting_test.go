package projector

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestACommitThatComesAfterTheEventOfALeftClientIsStillAttributed(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start(func(o *Options) { o.SettleUnanswered = 15 * time.Second }) // a busy machine needs seconds for the commits
	known, created := b.newAccount("postgres-orders.app"), &applicant{bench: b, credential: "postgres-new.app"}
	created.grant()
	left := time.Now()
	mint := known.requestOf(newAuditID(t), "jane", left, answered(503))
	first := created.requestOf(newAuditID(t), "jane", left, answered(503))
	b.publish(mint, first)
	time.Sleep(time.Second)
	known.commit(mint, left.Add(time.Second))
	book := ledger.Ledger{Account: newID(t)}
	book = book.Append(ledger.Entry{ID: newID(t), Operation: ledger.Mint, At: left.Add(time.Second), AuditID: first.AuditID, Caller: book.CallerDigest(first.AuditID, "jane"), Stored: "s"})
	_, err := b.mint.CoreV1().Secrets(b.namespace).Create(t.Context(), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Name: created.secretName(), Annotations: map[string]string{ledger.Annotation: book.Encode()},
			Labels: map[string]string{
				event.AccountLabel: "true", "internal.cozystack.io/managed-by-cozystack": "true", "internal.cozystack.io/tenantresource": "false",
			},
		},
		Type: corev1.SecretTypeBasicAuth,
		Data: map[string][]byte{"username": []byte("app"), "password": []byte("x")},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
	known.eventually("jane?")
	created.eventually("jane?")
	b.drained()
}

func TestARequestOfWhichOnlyTheReceptionIsKnownIsAttributedAfterTheSettlingTime(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	a := b.newAccount("postgres-orders.app")
	crashed, finished := a.operate("jane"), a.operate("olga")
	received(&crashed)
	intent := finished
	received(&intent)
	b.start(func(o *Options) { o.SettleIntents = 5 * time.Second })
	began := time.Now()
	b.publish(crashed, intent, finished)
	a.eventually("olga", "jane?")
	assert.GreaterOrEqual(t, time.Since(began), 5*time.Second)
	b.drained()
}

func TestWhoGotNoAnswerIsNotNamedAloneWhenAnotherBeganTheSame(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start(func(o *Options) { o.SettleIntents = time.Hour })
	a := b.newAccount("postgres-orders.app")
	hers := a.operate("jane")
	inHerName := hers
	inHerName.User.Username = "root"
	onBehalfOf("jane")(&inHerName)
	answered(503)(&inHerName)
	received(&hers)
	b.publish(hers)
	b.publish(inHerName)
	wait.True(t, func() bool { return len(a.names()) > 0 }, "somebody is named")
	require.Len(t, a.history().Findings, 1)
	assert.Equal(t, history.FindingConflict, a.history().Findings[0].Type)
}

func TestAReceptionAttributesNobodyWhileItsEndMayLieInAGap(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := b.newAccount("postgres-orders.app")
	missing := gap.Gap{Source: "file:audit.log", Reason: "a test", From: time.Now(), FoundAt: time.Now().Add(time.Hour)}
	require.NoError(t, b.stream.RecordGap(t.Context(), missing))
	begun := a.operate("jane")
	received(&begun)
	b.publish(begun)
	wait.True(t, func() bool { return b.count("mintlog_projector_folds_total") > 0 })
	b.publish(a.operate("olga"))
	a.eventually("olga")
	gaps, err := b.stream.Gaps(t.Context())
	require.NoError(t, err)
	require.NoError(t, b.stream.CloseGap(t.Context(), gaps[0], time.Now()))
	b.publish(a.operate("olga"))
	a.eventually("olga", "olga", "jane?")
}

// mallory's flood waits for as long as a test lasts. It is more than the stream hands out at a time.
func TestNoNumberOfRequestsWithoutAnAnswerDelaysAnothersName(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start(func(o *Options) { o.SettleUnanswered, o.SettleIntents = time.Hour, time.Hour })
	a := b.newAccount("postgres-orders.app")
	const flood = 3000
	for range flood / 100 {
		var events []event.Event
		for range 50 {
			id := newAuditID(t)
			e := a.requestOf(id, "mallory", time.Now(), answered(503), func(e *event.Event) {
				e.ObjectRef.Namespace, e.ObjectRef.Name = "tenant-mallory", "made-up."+id
				e.RequestURI += "?" + strings.Repeat("&", 8000)
			})
			intent := e
			received(&intent)
			events = append(events, e, intent)
		}
		b.publish(events...)
	}
	b.publish(a.operate("jane"))
	a.eventually("jane")
	streams, consumers, err := b.stream.Inspect(t.Context())
	require.NoError(t, err)
	for _, s := range streams {
		assert.Less(t, s.Bytes, uint64(flood*4<<10), s.Name)
	}
	for _, c := range consumers {
		if c.Name.IsLate() {
			assert.EqualValues(t, flood/2, c.Pending+uint64(c.Unsettled), "%s still has all before it", c.Name)
			assert.LessOrEqual(t, c.Unsettled, 1000, "and little in hand")
		}
	}
}

func TestAnEventWaitsForTheRightToReadItsAccount(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := &applicant{bench: b, credential: "postgres-orders.app"}
	a.createSecret()
	b.publish(a.operate("jane"))
	b.consumed()
	a.grant()
	a.eventually("jane")
	b.drained()
}

// commit writes a mint's entry as the mint server does, at that time.
func (a *applicant) commit(request event.Event, at time.Time) {
	id := request.AuditID
	a.update(a.mint, func(secret *corev1.Secret) {
		book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
		require.NoError(a.t, err)
		book = book.Append(ledger.Entry{ID: newID(a.t), Operation: ledger.Mint, At: at, AuditID: id, Caller: book.CallerDigest(id, "jane"), Stored: book.StoredDigest(id, []byte(id))})
		secret.Annotations[ledger.Annotation] = book.Encode()
		secret.Data["password"] = []byte(id)
	})
}

func TestASuccessWaitsForItsGrantForHoursAndThroughARestart(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := &applicant{bench: b, credential: "postgres-orders.app"}
	a.createSecret()
	before := time.Now().Add(-time.Hour)
	mint := a.requestOf(newAuditID(t), "jane", before, func(e *event.Event) { e.StageTimestamp = before })
	a.commit(mint, before)
	b.publish(mint)
	b.consumed()
	assert.Zero(t, b.failures())
	a.grant()
	b.stopLoop()
	b.start()
	a.eventually("jane")
}

func TestRequestsUnderMadeUpNamesAreLookedAtOnce(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	var reads atomic.Int64
	b.start(b.failing(func(*http.Request) (bool, bool) { reads.Add(1); return false, false }))
	for n := range 10 {
		a := &applicant{bench: b, credential: fmt.Sprintf("made-up-%d.x", n)}
		b.publish(a.requestOf(newAuditID(t), "mallory", time.Now(), answered(101)))
	}
	wait.True(t, func() bool { return b.count("mintlog_projector_failures_total", "not_granted") == 10 })
	b.drained()
	assert.EqualValues(t, 10, reads.Load())
	assert.Empty(t, b.warnings())
}

func TestAnOldEventOfAnAccountThatMayNotBeReadIsLetGo(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := &applicant{bench: b, credential: "postgres-orders.app"}
	a.createSecret()
	other := b.newUngranted("postgres-other.app")
	old := func(age time.Duration) func(*event.Event) {
		return func(e *event.Event) {
			e.RequestReceivedTimestamp, e.StageTimestamp = time.Now().Add(-age), time.Now().Add(-age)
		}
	}
	b.publish(
		a.requestOf(newAuditID(t), "jane", time.Now(), old(successGrace+time.Second)),
		other.requestOf(newAuditID(t), "jane", time.Now(), answered(503)),
		other.writeOf("ivan", old(writeGrace+time.Second)),
	)
	wait.True(t, func() bool { return b.count("mintlog_projector_failures_total", "not_granted") == 3 })
	b.drained()
	wait.True(t, func() bool { return len(b.warnings()) > 0 })
	assert.Len(t, b.warnings(), 1, "a success is missed, and clients can make any number of the others")
}

func TestAnEventWaitsForAnAccountThatIsJustBeingPutBackFromABackup(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	var reads atomic.Int64
	b.start(b.failing(func(*http.Request) (bool, bool) { reads.Add(1); return false, false }))
	a := b.newAccount("postgres-orders.app")
	minted, backup := a.operate("jane"), a.secret()
	require.NoError(t, b.admin.CoreV1().Secrets(b.namespace).Delete(t.Context(), backup.Name, metav1.DeleteOptions{}))
	b.publish(minted)
	wait.True(t, func() bool { return reads.Load() > 1 }, "it is looked for again")
	backup.ObjectMeta = metav1.ObjectMeta{Name: backup.Name, Labels: backup.Labels, Annotations: backup.Annotations}
	_, err := b.admin.CoreV1().Secrets(b.namespace).Create(t.Context(), backup, metav1.CreateOptions{})
	require.NoError(t, err)
	a.eventually("jane")
	b.drained()
}

func TestEventsOfWhatIsNoAccountAreLetGo(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	unlabelled, opaque, broken, gone := b.newAccount("postgres-a.app"), &applicant{bench: b, credential: "postgres-b.app"}, b.newAccount("postgres-c.app"), &applicant{bench: b, credential: "postgres-d.app"}
	minted := unlabelled.operate("jane")
	sameOfOpaque := opaque.requestOf(minted.AuditID, "jane", minted.RequestReceivedTimestamp)
	unlabelled.update(b.admin, func(s *corev1.Secret) { delete(s.Labels, event.AccountLabel) })
	opaque.grant()
	gone.grant()
	_, err := b.admin.CoreV1().Secrets(b.namespace).Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{
		Name: opaque.secretName(), Labels: map[string]string{event.AccountLabel: "true"}, Annotations: unlabelled.secret().Annotations,
	}}, metav1.CreateOptions{})
	require.NoError(t, err)
	broken.update(b.admin, func(s *corev1.Secret) { s.Annotations[ledger.Annotation] = `{"account":"hunter2"` })
	now := time.Now()
	b.publish(
		minted, sameOfOpaque,
		broken.requestOf(newAuditID(t), "jane", now), gone.requestOf(newAuditID(t), "jane", now, func(e *event.Event) { e.StageTimestamp = now.Add(-writeGrace) }),
		gone.requestOf(newAuditID(t), "jane", now, func(e *event.Event) { e.ObjectRef.Name = "../../configmaps/x" }),
		gone.requestOf(newAuditID(t), "jane", now, func(e *event.Event) { e.ObjectRef.Name = strings.Repeat("x", 300) }),
		gone.requestOf(newAuditID(t), "jane", now, func(e *event.Event) { e.ObjectRef.Namespace = "no such/namespace" }),
	)
	b.taken(7)
	b.drained()
	for _, a := range []*applicant{unlabelled, opaque, broken} {
		assert.NotContains(t, a.secret().Annotations, history.Annotation)
	}
	assert.Zero(t, b.failures())
	assert.NotContains(t, b.log.String(), "hunter2")
}

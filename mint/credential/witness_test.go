package credential

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/streamtest"
)

// witnessed has the servers that are made next wait for what the test publishes to a stream.
func (w *world) witnessed(t *testing.T, patience time.Duration) *stream.Stream {
	t.Helper()
	log := streamtest.Open(t, stream.Options{})
	w.witness = &Witness{Log: log, Patience: patience}
	t.Cleanup(func() { w.witness = nil })
	return log
}

// received is the reception of jane's mint of the account, changed by changes.
func (s *subject) received(auditID string, changes ...func(*event.Event)) event.Event {
	e := auditlog.Received(auditlog.Mint(time.Now(), 0))
	e.AuditID, e.ObjectRef.Namespace, e.ObjectRef.Name = auditID, s.namespace, s.credential
	return auditlog.With(e, changes...)
}

// auditID is of a request that is received now, as the log says.
func auditID(id string) func(*call) {
	return func(c *call) { c.auditID, c.received = id, time.Now() }
}

func TestAStrictMintIsWrittenWhenTheLogNamesItsCallerAndSaysSo(t *testing.T) {
	s := seeded(t, sandbox.TenantAcme, nil)
	log := s.witnessed(t, ledger.WriteBudget)
	server, was, id := s.serve(t, nil), s.entries(t), newID(t)
	publish := time.AfterFunc(100*time.Millisecond, func() { assert.NoError(t, log.Publish(t.Context(), []event.Event{s.received(id)})) })
	defer publish.Stop()
	answer, err := server.mint(t, s, auditID(id))
	s.tookEffect(t, answer, err, was)
	book, err := ledger.Parse(s.live(t).Annotations[ledger.Annotation])
	require.NoError(t, err)
	assert.True(t, book.Newest().Logged)
	view, _ := viewer{now: time.Now, retention: time.Hour}.view(s.live(t))
	assert.True(t, view.Status.History[0].Logged)
	assert.False(t, view.Status.History[1].Logged, "nobody asked for the first")
}

func TestAStrictMintOfWhichTheLogSaysNothingOrSomethingElseWritesNothing(t *testing.T) {
	s := seeded(t, sandbox.TenantAcme, nil)
	log := s.witnessed(t, 200*time.Millisecond)
	server := s.serve(t, nil)
	f := func(what string, changes ...func(*event.Event)) {
		t.Helper()
		id, version := newID(t), s.version(t)
		require.NoError(t, log.Publish(t.Context(), []event.Event{s.received(id, changes...)}))
		_, err := server.mint(t, s, auditID(id))
		refusedForNow(t, err, "the audit log has not recorded this request yet")
		assert.Equal(t, version, s.version(t), what)
		assert.Empty(t, server.faults.sent(), what)
	}
	f("another request", func(e *event.Event) { e.AuditID = newID(t) })
	f("another account", func(e *event.Event) { e.ObjectRef.Name = "postgres-other.app" })
	f("another namespace", func(e *event.Event) { e.ObjectRef.Namespace = sandbox.TenantBeta })
	f("another operation", func(e *event.Event) { e.ObjectRef.Subresource = "revoke" })
	f("a read", func(e *event.Event) { e.Verb = "get" })
	f("a dry run", func(e *event.Event) { e.RequestURI += "&dryRun=All" })
	f("long ago", func(e *event.Event) { *e = auditlog.At(*e, time.Now().Add(-ledger.RequestLimit-2*ledger.ClockSkew)) })
	f("to come", func(e *event.Event) { *e = auditlog.At(*e, time.Now().Add(3*ledger.ClockSkew)) })
	f("the end of a request", func(e *event.Event) { e.Stage = event.ResponseComplete })
}

func TestAStrictMintOnBehalfOfAnotherIsRefusedOrWrittenWithoutSayingThatTheLogHadIt(t *testing.T) {
	for _, written := range []bool{false, true} {
		s := seeded(t, sandbox.TenantAcme, nil)
		log := s.witnessed(t, ledger.WriteBudget)
		s.witness.Impersonated = written
		was, id := s.entries(t), newID(t)
		require.NoError(t, log.Publish(t.Context(), []event.Event{s.received(id, func(e *event.Event) { e.User.Username = "olga" })}))
		answer, err := s.serve(t, nil).mint(t, s, auditID(id))
		if !written {
			refused(t, err, http.StatusForbidden, "without --as")
			assert.Equal(t, was, s.entries(t))
			continue
		}
		s.tookEffect(t, answer, err, was)
		assert.NotContains(t, s.live(t).Annotations[ledger.Annotation], "logged")
	}
}

func TestAStrictServerWhoseStreamIsGoneRefusesAtOnceAndIsRead(t *testing.T) {
	s := seeded(t, sandbox.TenantAcme, nil)
	log := s.witnessed(t, 200*time.Millisecond)
	server, was := s.serve(t, nil), s.entries(t)
	require.NoError(t, log.Close())
	_, err := server.mint(t, s)
	refusedForNow(t, err, "nothing was written")
	_, err = server.revoke(t, s)
	refusedForNow(t, err, "nothing was written")
	assert.Equal(t, was, s.entries(t))
	_, err = server.read(t, s)
	require.NoError(t, err)
}

func TestAStrictDryRunNeedsAnEventOfItsOwn(t *testing.T) {
	s := seeded(t, sandbox.TenantAcme, nil)
	log := s.witnessed(t, 200*time.Millisecond)
	server, id := s.serve(t, nil), newID(t)
	_, err := server.mint(t, s, dry, auditID(id))
	refusedForNow(t, err, "the audit log has not recorded this request yet")
	require.NoError(t, log.Publish(t.Context(), []event.Event{s.received(id, func(e *event.Event) { e.RequestURI += "&dryRun=All" })}))
	s.witness.Patience = ledger.WriteBudget
	_, err = server.mint(t, s, dry, auditID(id))
	require.NoError(t, err)
}

package projector

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestContestedRequest(t *testing.T) {
	t.Parallel()
	// In each case root changes the password as jane, with the audit ID of a request of jane's that timed out.
	type scene struct {
		*bench
		account                      *applicant
		timedOut, reception, success event.Event
	}
	setUp := func(t *testing.T, settleIntents time.Duration) scene {
		t.Parallel()
		s := scene{bench: newBench(t)}
		s.start(func(o *Options) { o.SettleIntents = settleIntents })
		s.account = s.newAccount("postgres-orders.app")
		s.success = s.account.operate("jane", onBehalfOf("jane"), func(e *event.Event) { e.User.Username = "root" })
		s.timedOut = s.account.requestOf(s.success.AuditID, "jane", s.success.RequestReceivedTimestamp.Add(-time.Second), answered(504))
		s.reception = s.success
		received(&s.reception)
		return s
	}
	requireConflict := func(t *testing.T, s scene) {
		s.account.eventually("jane?")
		require.Len(t, s.account.history().Findings, 1)
		assert.Equal(t, history.FindingConflict, s.account.history().Findings[0].Type)
	}
	lose := func(t *testing.T, s scene, until time.Time) {
		require.NoError(t, s.stream.RecordGap(t.Context(), gap.Gap{Source: gap.Projector, From: until.Add(-time.Minute), Until: until, FoundAt: until}))
	}
	replay := func(s scene, e event.Event) {
		e.Source = coverage.ReplaySource
		require.NoError(s.t, s.stream.Publish(coverage.NewReplay(s.t.Context()), []event.Event{e}))
		s.published++
	}

	t.Run("nobody is named while the other request can still end", func(t *testing.T) {
		s := setUp(t, time.Hour)
		s.publish(s.reception, s.timedOut)
		wait.True(t, func() bool { return s.count("mintlog_projector_folds_total") > 0 && len(s.loop.unanswered.all()) == 0 })
		assert.Empty(t, s.account.names())
		s.publish(s.account.operate("olga"))
		s.account.eventually("olga")
		s.publish(s.success)
		s.account.eventually("olga", "jane?")
		assert.Len(t, s.account.history().Findings, 1)
	})
	t.Run("a request that never ends delays the name only until it has settled", func(t *testing.T) {
		s := setUp(t, 3*time.Second)
		s.publish(s.reception, s.timedOut)
		s.account.eventually("jane?")
	})
	t.Run("an impersonator does not contest their own request", func(t *testing.T) {
		s := setUp(t, time.Hour)
		answered(504)(&s.success)
		s.publish(s.reception, s.success)
		s.account.eventually("jane<root?")
	})
	t.Run("nobody is named while the projector has lost events", func(t *testing.T) {
		s := setUp(t, time.Second)
		lose(t, s, time.Now())
		s.publish(s.reception, s.timedOut)
		s.drained()
		assert.Empty(t, s.account.names())
		replay(s, s.success)
		requireConflict(t, s)
	})
	t.Run("a gap that ended before the requests delays nothing, because its replay would not bring them", func(t *testing.T) {
		s := setUp(t, time.Second)
		lose(t, s, s.timedOut.RequestReceivedTimestamp.Add(-time.Second))
		s.publish(s.reception, s.timedOut)
		s.drained()
		assert.Equal(t, []string{"jane?"}, s.account.names())
	})
	t.Run("a replay without the other request names nobody if the ledger has its sender", func(t *testing.T) {
		s := setUp(t, time.Second)
		sentFrom("jane", "")(&s.timedOut)
		lose(t, s, time.Now())
		s.publish(s.reception, s.timedOut)
		s.drained()
		replay(s, s.reception)
		s.drained()
		assert.Empty(t, s.account.names())
		replay(s, s.success)
		requireConflict(t, s)
	})
	t.Run("a replay without the other request settles it", func(t *testing.T) {
		s := setUp(t, time.Second)
		lose(t, s, time.Now())
		s.publish(s.reception, s.timedOut)
		s.drained()
		replay(s, s.timedOut)
		s.account.eventually("jane?")
		s.publish(s.account.operate("olga"))
		s.account.eventually("olga", "jane?")
	})
}

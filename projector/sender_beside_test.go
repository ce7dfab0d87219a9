package projector

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestSenderBesideOtherRequests(t *testing.T) {
	aborted := func(user, as string) event.Event { return request(1, "", sentFrom(user, as), answered(504)) }
	ofJane, ofRoot := aborted("jane", ""), aborted("root", "jane")
	byRoot := mintedBy(ofRoot)

	t.Run("is refuted although another user's request succeeded", func(t *testing.T) {
		assert.Empty(t, finalHistory(t, byRoot, request(1, "", sentFrom("olga", "")), ofJane).Entries)
	})
	t.Run("is not confirmed by a request at another time", func(t *testing.T) {
		assert.Empty(t, finalHistory(t, byRoot, auditlog.At(ofRoot, at(1).Add(-time.Hour)), ofJane).Entries)
	})
	for want, events := range map[history.FindingType][]event.Event{
		history.FindingMismatch: {aborted("olga", "")},
		history.FindingSkewed:   {auditlog.At(ofJane, at(1).Add(-time.Hour))},
		history.FindingConflict: {aborted("ivan", "jane"), ofJane, ofRoot}, // root is not among the two candidates
	} {
		t.Run("keeps the finding "+string(want), func(t *testing.T) {
			findings := finalHistory(t, byRoot, events...).Findings
			require.Len(t, findings, 1)
			assert.Equal(t, want, findings[0].Type)
		})
	}
}

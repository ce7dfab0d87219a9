package coverage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestAbsenceOfACommitsRequest(t *testing.T) {
	commit := auditlog.Commit(auditlog.Mint(time.Now(), 1), 0)
	showsAbsence := func(holeEndedBefore time.Duration) bool {
		end := commit.RequestReceivedTimestamp.Add(-holeEndedBefore)
		c := Coverage{Missing: []Span{{Cause: NoProbe, From: end.Add(-time.Minute), Until: end}}}
		return c.ShowsAbsence(&commit, time.Time{}, attribution.DefaultDeadline)
	}
	assert.False(t, showsAbsence(ledger.WriteBudget), "the request can be in the hole")
	assert.True(t, showsAbsence(time.Hour))
}

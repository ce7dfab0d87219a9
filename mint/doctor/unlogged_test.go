package doctor

import (
	"testing"
	"time"

	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
)

func TestHistoriesWithoutAnAuditLog(t *testing.T) {
	unlogged := []gap.Gap{{Source: "ingest:disabled", From: now.Add(-3 * time.Hour), Until: now.Add(-time.Hour)}}
	for name, c := range map[string]struct {
		minted, writtenDirectly time.Time
		verdict                 Verdict
		seen                    string
	}{
		"a mint of that time":           {now.Add(-2 * time.Hour), time.Time{}, OK, "not logged"},
		"a later mint":                  {now.Add(-30 * time.Minute), time.Time{}, Warn, "unattributed"},
		"an entry that claims the time": {now.Add(-2 * time.Hour), now, Warn, "unattributed"},
	} {
		t.Run(name, func(t *testing.T) {
			s := account("acme", "postgres-a", "one")
			s.newest, s.writtenDirectly = ledger.Entry{ID: "x", Revision: 2, Operation: ledger.Mint, At: c.minted}, c.writtenDirectly
			expect(t, doctor.lookAtHistories(t.Context(), &cluster{secrets: []secret{s}}, unlogged), c.verdict, c.seen)
		})
	}
}

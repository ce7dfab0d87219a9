package verify

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
)

// After a reinstall the projector has no evidence, and may get a RequestReceived event again without the final one.
func TestRereadReception(t *testing.T) {
	for name, c := range map[string]struct {
		inGap, withRival bool
	}{
		"alone":          {},
		"in an open gap": {inGap: true},
		"beside a rival": {withRival: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			mint := w.projectedMint(0)
			account := projector.Account{
				Namespace: w.secret.Namespace, Credential: credentialOf(w.secret), Ledger: w.book, StoredMatches: true, Before: w.shown,
			}
			events := []event.Event{mint[0]}
			if c.inGap {
				account.Gaps = []gap.Gap{{Source: "file:audit.log", From: hoursLater(-1), Until: hoursLater(1)}}
			}
			if c.withRival {
				events = append(events, abortedRival(mint[2], "root", "")[0])
			}
			assert.Equal(t, w.shown.Entries, projector.Fold(account, events, ownUsers).Entries, "a confirmed success stays")

			for _, before := range []history.Entry{{By: "ivan", Response: history.Success}, {By: "jane", Response: history.Unknown}} {
				before.ID, before.Revision = w.book.Newest().ID, w.book.Newest().Revision
				account.Before = history.History{}
				want := projector.Fold(account, events, ownUsers)
				account.Before.Entries = []history.Entry{before}
				assert.Equal(t, want, projector.Fold(account, events, ownUsers), "%+v counts for nothing", before)
			}
		})
	}
}

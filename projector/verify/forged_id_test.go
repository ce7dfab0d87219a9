package verify

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
)

func TestEntryThatTheLedgerLacks(t *testing.T) {
	// The next mint displaces the oldest entry of a full history, so no rebuilt history has that one.
	now := hoursLater(12)
	for name, c := range map[string]struct {
		nextMint       time.Time
		honest, forged string
	}{
		"is not excused by a mint after the end of the check": {now.Add(-5 * time.Second), "Intact", "Inconclusive account:Pending"},
		"is not excused by a projector that is behind":        {hoursLater(11), "Inconclusive account:ProjectorBehind", "Tampered account:differs"},
	} {
		t.Run(name, func(t *testing.T) {
			w, end := newWorld(t), now.Add(-20*time.Second)
			var events []event.Event
			for hour := range history.MaxEntries {
				events = append(events, w.projectedMint(hour)...)
			}
			events = append(events, w.mintAt(c.nextMint)...)
			require.Equal(t, c.honest, w.compareUntil(end, now, events))
			w.shown.Entries[history.MaxEntries-1].ID = strings.Repeat("f", 32)
			assert.Equal(t, c.forged, w.compareUntil(end, now, events))
		})
	}
	t.Run("is not excused by an accepted loss if only its revision differs", func(t *testing.T) {
		w := newWorld(t)
		first := w.projectedMint(0)
		events := slices.Concat(abortedRival(first[2], "jane", ""), w.projectedMint(2))
		lostUntil := hoursLater(0).Add(time.Second)
		require.Equal(t, "Inconclusive account:AcceptedGap", w.compareAfterLoss(hoursLater(0), lostUntil, events))
		w.shown.Entries[1].Revision, w.shown.Entries[1].By = 99, "ivan"
		assert.Equal(t, "Tampered account:differs", w.compareAfterLoss(hoursLater(0), lostUntil, events))
	})
}

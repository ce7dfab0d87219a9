package verify

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/history"
)

func TestEntryWithAnEmptyName(t *testing.T) {
	t.Run("is not excused by an accepted loss", func(t *testing.T) {
		w := newWorld(t)
		first := w.projectedMint(0)
		events := slices.Concat(abortedRival(first[2], "jane", ""), w.projectedMint(2))
		lostUntil := hoursLater(0).Add(time.Second)
		require.Equal(t, "Inconclusive account:AcceptedGap", w.compareAfterLoss(hoursLater(0), lostUntil, events))
		w.shown.Entries[1].By = ""
		assert.Equal(t, "Tampered account:differs", w.compareAfterLoss(hoursLater(0), lostUntil, events))
	})
	t.Run("is not excused by a mint that displaces it", func(t *testing.T) {
		w, now := newWorld(t), hoursLater(12)
		events := w.projectedMint(0)
		for hour := 1; hour < history.MaxEntries; hour++ {
			events = append(events, w.projectedMint(hour)...)
		}
		events = append(events, w.mintAt(now.Add(-5*time.Second))...)
		end := now.Add(-20 * time.Second)
		require.Equal(t, "Intact", w.compareUntil(end, now, events))
		w.shown.Entries[history.MaxEntries-1].By = ""
		assert.Equal(t, "Tampered account:differs", w.compareUntil(end, now, events))
	})
}

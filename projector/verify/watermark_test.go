package verify

import (
	"testing"
	"time"
)

func TestChangesAfterTheWatermark(t *testing.T) {
	// inTransit is a mint that the archive has and the history lacks, in an installation whose coverage ends some time ago.
	inTransit := func(w *world, mintAgo, endAgo time.Duration) {
		now := time.Now().Add(2 * time.Hour) // by the clock of world.verify
		w.archive(w.projectedMint(0), w.mintAt(now.Add(-mintAgo)))
		w.record.HasGaps, w.record.Probing.RequiredFrom = true, now.Add(-endAgo)
	}
	checkCauses(t, []causeCase{
		{"after it", "Intact", func(w *world) { inTransit(w, 0, time.Minute) }},
		{"before it", "Inconclusive account:Pending", func(w *world) { inTransit(w, 30*time.Second, 20*time.Second) }},
		{"with an older name forged", "Inconclusive account:Pending", func(w *world) {
			inTransit(w, 0, time.Minute)
			w.shown.Entries[0].By = "ivan"
		}},
		{"when it is overdue", "Inconclusive NoProbe account:Pending", func(w *world) { inTransit(w, 0, time.Hour) }},
	})
}

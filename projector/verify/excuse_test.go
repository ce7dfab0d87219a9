package verify

import (
	"testing"
	"time"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
)

func TestEntryThatTheArchiveLacks(t *testing.T) {
	inAcceptedGap := func(source string, isNamed bool) func(*world) {
		return func(w *world) {
			first := w.projectedMint(0)
			if isNamed {
				w.projectedMint(2)
			} else {
				w.mint(2)
			}
			w.archive(first, unrelated(4))
			w.accepted = w.accepted.With(gap.Gap{Source: source, From: hoursLater(1), Until: hoursLater(3), FoundAt: hoursLater(3)}, time.Now(), "lost")
		}
	}
	withDirectWrite := func(hours int) func(*world) {
		return func(w *world) {
			inAcceptedGap("file:audit.log", false)(w)
			w.writes = []annotation.Write{{At: hoursLater(hours), By: "root"}}
		}
	}
	checkCauses(t, []causeCase{
		{"is explained by a gap in the log", "Inconclusive accepted account:AcceptedGap", inAcceptedGap("file:audit.log", false)},
		{"also after a direct write", "Inconclusive accepted account:AcceptedGap", withDirectWrite(1)},
		{"but not if a later direct write stored it", "Inconclusive accepted account:MissingChange", withDirectWrite(4)},
		{"and by one in the archive if it has a name", "Inconclusive accepted account:AcceptedGap", inAcceptedGap(coverage.DisabledSource, true)},
		{"but not if it has none", "Inconclusive accepted account:MissingChange", inAcceptedGap(coverage.DisabledSource, false)},
	})
}

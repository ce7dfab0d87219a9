package verify

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestCommittedSender(t *testing.T) {
	// addUnsigned stores an event as another pipeline would.
	addUnsigned := func(w *world, e event.Event) {
		row := w.sign(signingKey, []event.Event{e})[0][0]
		maps.DeleteFunc(row, func(name, _ string) bool {
			return name == "batch" || name == "eventID" || strings.HasPrefix(name, "class.")
		})
		w.stored = append(w.stored, batch{row})
	}
	checkCauses(t, []causeCase{
		{"in an unsigned row does not accuse the ledger", "Inconclusive Unsigned account:MissingChange", func(w *world) {
			rival := abortedRival(w.mint(0)[2], "jane", "")
			w.archive(rival, w.projectedMint(2), unrelated(4))
			addUnsigned(w, auditlog.Commit(rival[1], time.Millisecond))
		}},
		{"in an unsigned row does not clear a forged ledger", "Inconclusive Unsigned account:HistoryBehind!", func(w *world) {
			mint := w.mint(0)
			mint[2].ResponseStatus = &event.ResponseStatus{Code: 504}
			w.archive(mint, w.projectedMint(2), unrelated(4))
			forged := auditlog.Commit(abortedRival(mint[2], "jane", "")[1], time.Millisecond)
			w.book.Entries[1].Sender = match.CommittedSender(&forged)
			addUnsigned(w, forged)
		}},
	})
}

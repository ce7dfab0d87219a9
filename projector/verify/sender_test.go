package verify

import (
	"slices"
	"testing"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
)

func TestRefutedRequest(t *testing.T) {
	// The archive has an aborted request of jane's from another address, and perhaps the one that was committed.
	arrange := func(w *world, hasCommitted bool) {
		mint := w.mint(0)
		mint[2].ResponseStatus = &event.ResponseStatus{Code: 504}
		events := abortedRival(mint[2], "jane", "")
		if hasCommitted {
			events = slices.Concat(events, mint)
		}
		w.archive(events, w.projectedMint(2), unrelated(4))
	}
	name := func(w *world, impersonator string) {
		first := w.book.Oldest()
		w.shown.Entries = append(w.shown.Entries, history.Entry{
			ID: first.ID, Revision: first.Revision, By: "jane", ImpersonatedBy: impersonator, Response: history.Unknown,
		})
	}
	checkCauses(t, []causeCase{
		{"unnamed", "Intact", func(w *world) { arrange(w, false) }},
		{"unnamed beside the real request", "Tampered account:differs", func(w *world) { arrange(w, true) }},
		{"unnamed without a sender in the ledger", "Tampered account:differs", func(w *world) { arrange(w, false); w.book.Entries[1].Sender = "" }},
		{"named by an earlier release", "Intact", func(w *world) { arrange(w, false); name(w, "") }},
		{"named with an invented impersonator", "Tampered account:differs", func(w *world) { arrange(w, false); name(w, "ivan") }},
	})
}

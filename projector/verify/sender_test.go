package verify

import (
	"slices"
	"testing"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestRefutedRequest(t *testing.T) {
	// The archive has an aborted request of jane's from another address, and those of the mint's events that are selected.
	arrange := func(w *world, selected func(commit, request event.Event) []event.Event) {
		mint := w.mint(0)
		mint[2].ResponseStatus = &event.ResponseStatus{Code: 504}
		w.archive(slices.Concat(abortedRival(mint[2], "jane", ""), selected(mint[1], mint[2])), w.projectedMint(2), unrelated(4))
	}
	nothing := func(_, _ event.Event) []event.Event { return nil }
	onlyCommit := func(commit, _ event.Event) []event.Event { return []event.Event{commit} }
	both := func(commit, request event.Event) []event.Event { return []event.Event{commit, request} }
	otherWrite := func(change func(*event.Event)) func(_, _ event.Event) []event.Event {
		return func(_, request event.Event) []event.Event {
			return []event.Event{auditlog.With(auditlog.Commit(abortedRival(request, "jane", "")[1], time.Millisecond), change)}
		}
	}
	byUser := func(e *event.Event) { e.User.Username = "jane" }
	timedOut := func(e *event.Event) { e.ResponseStatus = &event.ResponseStatus{Code: 504} }
	name := func(w *world, impersonator string) {
		first := w.book.Oldest()
		w.shown.Entries = append(w.shown.Entries, history.Entry{
			ID: first.ID, Revision: first.Revision, By: "jane", ImpersonatedBy: impersonator, Response: history.Unknown,
		})
	}
	checkCauses(t, []causeCase{
		{"unnamed beside the commit", "Intact", func(w *world) { arrange(w, onlyCommit) }},
		{"unnamed without a row of its own", "Inconclusive account:MissingChange", func(w *world) { arrange(w, nothing) }},
		{"unnamed beside a user's write with another digest", "Inconclusive account:MissingChange", func(w *world) { arrange(w, otherWrite(byUser)) }},
		{"unnamed beside another sender's attempt to commit", "Inconclusive account:MissingChange", func(w *world) { arrange(w, otherWrite(timedOut)) }},
		{"unnamed beside a replayed commit with another digest", "Inconclusive Unsigned account:MissingChange", func(w *world) {
			arrange(w, otherWrite(func(e *event.Event) { e.Source = coverage.ReplaySource }))
		}},
		{"unnamed beside a commit that timed out", "Intact", func(w *world) {
			arrange(w, func(commit, _ event.Event) []event.Event { return []event.Event{auditlog.With(commit, timedOut)} })
		}},
		{"unnamed beside the real request", "Inconclusive account:HistoryBehind!", func(w *world) { arrange(w, both) }},
		{"unnamed with a forged sender", "Inconclusive account:HistoryBehind!", func(w *world) { arrange(w, both); w.book.Entries[1].Sender = "forged" }},
		{"unnamed without a sender in the ledger", "Inconclusive account:HistoryBehind!", func(w *world) { arrange(w, nothing); w.book.Entries[1].Sender = "" }},
		{"named by an earlier release", "Intact", func(w *world) { arrange(w, onlyCommit); name(w, "") }},
		{"named with an invented impersonator", "Tampered account:differs", func(w *world) { arrange(w, onlyCommit); name(w, "ivan") }},
	})
}

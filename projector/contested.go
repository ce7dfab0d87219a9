package projector

import (
	"slices"

	"github.com/mintlog/mintlog/internal/replayed"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
)

// withoutContested leaves out the requests of each contested ledger entry, so that the history keeps what it says about
// the entry. The account is folded again when the other user's request ends or settles, or when a replay brings the
// request again.
func (l *Loop) withoutContested(a Account, evidence, fresh []event.Event) []event.Event {
	for _, entry := range a.Ledger.Entries {
		related := func(e event.Event) bool { return a.relate(entry, e) != unrelated }
		wasReplayed := slices.ContainsFunc(fresh, func(e event.Event) bool { return e.Source == replayed.Source && related(e) })
		if !wasReplayed && l.contested(a, entry, evidence) {
			evidence = slices.DeleteFunc(slices.Clone(evidence), related)
		}
	}
	return evidence
}

// contested reports whether only requests without a response match an entry, while another user began a request with
// the same audit ID whose final event can still arrive. That user may have made the change by impersonating the caller.
func (l *Loop) contested(a Account, entry ledger.Entry, evidence []event.Event) bool {
	closest, requests, others := a.candidates(entry, evidence)
	return closest == matching && slices.ContainsFunc(others, func(other event.Event) bool {
		if slices.ContainsFunc(requests, func(e event.Event) bool { return e.User.Username == other.User.Username }) {
			return false
		}
		began := other.RequestReceivedTimestamp
		// This ends before the RequestReceived event settles, by a margin that allows for clock skew.
		running := l.clock.Since(began) < l.intents.settle-l.unanswered.settle
		return running || slices.ContainsFunc(a.Gaps, func(g gap.Gap) bool {
			from, until := g.Window() // a replay of the gap brings these events again
			return g.Source == gap.Projector && g.Open() && !began.Before(from) && !began.After(until)
		})
	})
}

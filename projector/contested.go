package projector

import (
	"slices"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
)

// withoutContested leaves out the requests of each contested or refuted ledger entry, so that the history keeps what it
// says about the entry. The account is folded again when the other user's request ends or settles, or when a replay
// brings the request again.
func (l *Loop) withoutContested(a Account, evidence, fresh []event.Event) []event.Event {
	for _, entry := range a.Ledger.Entries {
		related := func(e event.Event) bool { return match.Relate(a.Ledger, entry, e) != match.Unrelated }
		wasReplayed := slices.ContainsFunc(fresh, func(e event.Event) bool { return e.Source == coverage.ReplaySource && related(e) })
		awaitsRival := !wasReplayed && l.contested(a, entry, evidence)
		if awaitsRival || match.IsRefuted(a.Ledger, entry, evidence) {
			evidence = match.WithoutRequests(a.Ledger, entry, evidence)
		}
	}
	return evidence
}

// contested reports whether the final event of a rival request for an entry can still arrive.
func (l *Loop) contested(a Account, entry ledger.Entry, evidence []event.Event) bool {
	return slices.ContainsFunc(match.Rivals(a.Ledger, entry, evidence), func(rival event.Event) bool {
		began := rival.RequestReceivedTimestamp
		// This ends before the RequestReceived event settles, by a margin that allows for clock skew.
		running := l.clock.Since(began) < l.intents.settle-l.unanswered.settle
		return running || slices.ContainsFunc(coverage.OnlyOfProjector(a.Gaps), func(g gap.Gap) bool {
			from, until := g.Window() // a replay of the gap brings these events again
			return !began.Before(from) && !began.After(until)
		})
	})
}

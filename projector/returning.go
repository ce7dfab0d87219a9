package projector

import (
	"slices"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// nextHistory returns the history that replaces the one on the Secret. fresh is the part of the evidence that has just arrived.
func (l *Loop) nextHistory(a Account, evidence, fresh []event.Event) history.History {
	evidence = l.withoutContested(a, evidence, fresh)
	if !a.isRepair {
		evidence = a.withoutWeakerRequests(evidence)
	}
	return Fold(a, evidence, l.own)
}

// withoutWeakerRequests leaves out the requests that say less about an entry than its history does, so that the history
// keeps that entry. After the evidence was lost, events return in any order, and some may never return.
func (a Account) withoutWeakerRequests(evidence []event.Event) []event.Event {
	for _, entry := range a.Ledger.Entries {
		isWeaker := certaintyOf(a.attribute(entry, evidence)) < certaintyOf(a.before(entry))
		if isWeaker && !a.hasSuccess(entry, evidence) {
			evidence = match.WithoutRequests(a.Ledger, entry, evidence)
		}
	}
	return evidence
}

// hasSuccess reports whether the events include the successful request of an entry. No history can know more than that.
func (a Account) hasSuccess(entry ledger.Entry, events []event.Event) bool {
	return slices.ContainsFunc(events, func(e event.Event) bool {
		return isSuccess(e) && match.Relate(a.Ledger, entry, e) == match.Exact
	})
}

// A certainty orders what a history can say about an entry by the evidence that it takes.
type certainty int

const (
	unnamed certainty = iota
	namesCaller
	namesImpersonator
	namesRivals
	reportsSuccess
)

func certaintyOf(entries []history.Entry, findings []history.Finding) certainty {
	isNamed := len(entries) > 0
	switch {
	case isNamed && entries[0].Response == history.Success:
		return reportsSuccess
	case slices.ContainsFunc(findings, func(f history.Finding) bool { return f.Type == history.FindingConflict }):
		return namesRivals
	case isNamed && entries[0].ImpersonatedBy != "":
		return namesImpersonator
	case isNamed:
		return namesCaller
	}
	return unnamed
}

package verify

import (
	"slices"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// withoutRefuted leaves out the requests of the entries that the projector was right to leave unnamed.
func (c *comparison) withoutRefuted(events []event.Event) []event.Event {
	for _, entry := range c.ledger.Entries {
		if c.caller(entry) == "" && match.IsRefuted(c.ledger, entry, events) && !c.hasForgedSender(entry) {
			events = match.WithoutRequests(c.ledger, entry, events)
		}
	}
	return events
}

// hasForgedSender reports whether the signed commit of an entry has another sender than the ledger.
func (c *comparison) hasForgedSender(entry ledger.Entry) bool {
	var committed []string
	for _, e := range c.events {
		isStored := e.IsWrite() && e.Outcome() == event.Succeeded && match.FromLedger(c.ledger, entry).StoredBy(&e)
		isCommit := isStored && attribution.Components(c.options.OwnUsers).OriginOf(&e) == attribution.OriginMintlog
		if isCommit && match.CommittedSender(&e) != "" {
			committed = append(committed, match.CommittedSender(&e))
		}
	}
	return len(committed) > 0 && !slices.Contains(committed, entry.Sender)
}

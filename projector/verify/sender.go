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
	for _, entry := range c.refutedEntries(events) {
		events = match.WithoutRequests(c.ledger, entry, events)
	}
	return events
}

// withoutOtherSenders also leaves out the writes that only share the audit ID of such an entry.
func (c *comparison) withoutOtherSenders(events []event.Event) []event.Event {
	for _, entry := range c.refutedEntries(events) {
		events = slices.DeleteFunc(slices.Clone(events), func(e event.Event) bool {
			return e.AuditID == entry.AuditID && c.committedSender(entry, &e) != entry.Sender
		})
	}
	return events
}

func (c *comparison) refutedEntries(events []event.Event) (refuted []ledger.Entry) {
	for _, entry := range c.ledger.Entries {
		if c.caller(entry) == "" && match.IsRefuted(c.ledger, entry, events) && !c.hasForgedSender(entry) {
			refuted = append(refuted, entry)
		}
	}
	return refuted
}

// hasForgedSender reports whether the signed commit of an entry has another sender than the ledger.
func (c *comparison) hasForgedSender(entry ledger.Entry) bool {
	var committed []string
	for _, e := range c.events {
		if sender := c.committedSender(entry, &e); sender != "" && e.Outcome() == event.Succeeded {
			committed = append(committed, sender)
		}
	}
	return len(committed) > 0 && !slices.Contains(committed, entry.Sender)
}

// committedSender returns the sender in an event that is mintlog's attempt to store the entry, otherwise "".
func (c *comparison) committedSender(entry ledger.Entry, e *event.Event) string {
	isAttempt := e.IsWrite() && match.FromLedger(c.ledger, entry).StoredBy(e)
	if !isAttempt || attribution.Components(c.options.OwnUsers).OriginOf(e) != attribution.OriginMintlog {
		return ""
	}
	return match.CommittedSender(e)
}

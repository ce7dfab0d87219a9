package main

import (
	"cmp"
	"slices"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// A fault can excuse a missing name, but never a wrong one. So the checks in this file do not look at faults.

// archiveNames requires each mint or revoke that the archive states as a fact to be that user's.
func (c *check) archiveNames() {
	for _, change := range c.Changes {
		if isFact(change.Effect) && !isForgery(change.Event.User.Username, change.Signature) {
			c.requireCommitted("the archive", ledger.Operation(change.What()), change.Event)
		}
	}
}

// whoNames requires the same of who, whether or not the request was acknowledged.
func (c *check) whoNames(rows []whoRow) {
	entries := c.entries()
	for _, row := range rows {
		switch {
		case row.Who == "", !isFact(row.Effect), isForgery(row.Who, row.Signature):
		case row.Source == "History":
			caller, askers := Caller{row.Who, row.ActingAs}, c.askers(entries[row.OperationID])
			if !named(askers, caller.Effective(), caller.Through(), true) { // the history's own check knows when it may omit an impersonator
				c.wrong("%s: who has it by %q from the history, and it was %s", c.of(entries[row.OperationID]), caller, names(askers))
			}
		default:
			c.requireCommitted("who", ledger.Operation(row.What), event.Event{
				AuditID: row.AuditID, Stage: row.Stage, User: event.User{Username: row.Who}, ImpersonatedUser: &event.User{Username: cmp.Or(row.ActingAs, row.Who)},
			})
		}
	}
}

// requireCommitted looks at every version of the ledger. After a Secret is restored, an audit ID that it no longer has
// can be committed a second time.
func (c *check) requireCommitted(source string, operation ledger.Operation, e event.Event) {
	if !slices.Contains([]ledger.Operation{ledger.Mint, ledger.Revoke}, operation) {
		return
	}
	var askers []Answer
	for _, entry := range c.entries() {
		if entry.AuditID == e.AuditID && entry.Operation == operation {
			askers = append(askers, c.askers(entry)...)
		}
	}
	if !c.knows(askers, e) {
		c.wrong("%s (%s, audit id %s): %s has it by %q, acting as %q, and it was %s",
			c.Credential, operation, e.AuditID, source, e.User.Username, e.EffectiveUser(), names(askers))
	}
}

// isFact reports whether an effect says that a request was committed.
func isFact(effect attribution.Effect) bool {
	return effect == attribution.EffectDone || effect == attribution.EffectUndone
}

// isForgery reports whether a row is one that forge inserted, and is marked so.
func isForgery(user string, signature attribution.Signature) bool {
	return user == forger && signature == attribution.Unsigned
}

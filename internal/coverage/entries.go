package coverage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// An Entry is an operation in the ledger or the history of one account.
type Entry match.Entry

// Match returns, for each entry, the index of the event that records it, or -1. The events must concern the entries'
// account. An event records at most one entry, so without audit IDs the caller must pass one event per request, and no
// Secret writes except commits that have no request. Requests that an entry names are paired first. Successful requests are
// preferred, then the nearest in time.
func Match(entries []Entry, events []event.Event) []int {
	matched, owner := slices.Repeat([]int{-1}, len(entries)), map[int]int{}
	extendMatch(matched, owner, entries, events, match.Entry.Names)
	extendMatch(matched, owner, entries, events, match.Entry.RestsOn)
	return matched
}

// extendMatch finds events for the entries that have none. owner is the inverse of matched.
func extendMatch(matched []int, owner map[int]int, entries []Entry, events []event.Event, fits func(match.Entry, *event.Event) bool) {
	type candidate struct {
		entry, event int
		outcome      event.Outcome
		distance     time.Duration
	}
	var candidates []candidate
	for i := range entries {
		for j := range events {
			if e := &events[j]; fits(match.Entry(entries[i]), e) {
				candidates = append(candidates, candidate{i, j, e.Outcome(), e.RequestReceivedTimestamp.Sub(entries[i].At).Abs()})
			}
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(b.outcome, a.outcome), cmp.Compare(a.distance, b.distance))
	})
	for _, c := range candidates {
		if _, taken := owner[c.event]; !taken && matched[c.entry] < 0 {
			matched[c.entry], owner[c.event] = c.event, c.entry
		}
	}
	// With clocks that differ, the nearest event may be another entry's only one.
	var reassign func(entry int, tried map[int]bool) bool
	reassign = func(entry int, tried map[int]bool) bool {
		for _, c := range candidates {
			if c.entry != entry || tried[c.event] {
				continue
			}
			tried[c.event] = true
			if other, taken := owner[c.event]; !taken || reassign(other, tried) {
				matched[entry], owner[c.event] = c.event, entry
				return true
			}
		}
		return false
	}
	for i := range entries {
		if matched[i] < 0 {
			reassign(i, map[int]bool{})
		}
	}
}

// Lacking returns the mints and revokes among the entries that none of the events records. See Match.
func Lacking(entries []Entry, events []event.Event) (lacking []Entry) {
	for i, index := range Match(entries, events) {
		if index < 0 && !entries[i].Operation.ByPlatform() {
			lacking = append(lacking, entries[i])
		}
	}
	return lacking
}

// Span returns the times at which the request of an entry that the archive lacks can have been received. Until the
// attribution deadline has passed, the archive is only behind. account is NAMESPACE/CREDENTIAL.
func (entry *Entry) Span(account string, now time.Time, deadline time.Duration) Span {
	s := Span{
		Cause: MissingChange, From: entry.At.Add(-ledger.WriteBudget - ledger.ClockSkew), Until: entry.At.Add(ledger.ClockSkew),
		Detail: fmt.Sprintf("the history of %s has a %s (revision %d) that the archive lacks", account, strings.ToLower(string(entry.Operation)), entry.Revision),
		Remedy: "Run mintlog doctor and mintlog verify.",
	}
	if now.Sub(entry.At) < cmp.Or(deadline, attribution.DefaultDeadline) {
		s.Cause, s.Detail, s.Remedy = Behind, s.Detail+" so far", behindRemedy
	}
	return s
}

// MayBeOverwrittenBy reports whether an event of the entry's account can be a write that replaced the entry's password.
func (entry *Entry) MayBeOverwrittenBy(e *event.Event, class attribution.Class) bool {
	if !e.Eligible() {
		return false
	}
	switch class.Kind() {
	case attribution.KindForeignWrite:
		return entry.Skewed || match.CouldFollow(e, entry.At)
	case attribution.KindCommit: // unless it is the entry's own
		return match.Follows(e, entry.At.Add(ledger.WriteBudget))
	}
	return false
}

package who

import (
	"slices"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// resolve returns the row of an entry, or nil, and removes both from later comparisons.
//
// A history has no audit IDs, so any request of the entry's user at about that time fits it. The rows that the log shows
// as stored are therefore paired first. Another row takes an entry's name only if the entry names its sender, and
// every such pairing needs it.
// isUnproven says that a request of that sender fits, but so does a rival, or the source may lack one.
func (a *account) resolve(entry *audit.Entry, showsRequests bool) (row *Row, isUnproven bool) {
	paired := map[*audit.Entry]*Row{}
	a.pair(paired, (*Row).isStored)
	a.pair(paired, func(r *Row) bool { return !r.isStored() })
	r := paired[entry]
	takesName := r != nil && !r.isStored()
	hasSender := takesName && match.Entry(entry.Entry).Names(&r.Event)
	isOnlyFit := hasSender && a.pairsWithout(r) < len(paired)
	a.unresolved = slices.DeleteFunc(a.unresolved, func(other *audit.Entry) bool { return other == entry })
	if !takesName || isOnlyFit {
		a.rows = slices.DeleteFunc(a.rows, func(other *Row) bool { return other == r })
	}
	isProven := isOnlyFit && showsRequests
	if !takesName || isProven {
		return r, false
	}
	r.mayBeListed = true
	for _, other := range a.rows { // this entry may belong to a row that was paired with another, which then needs a row too
		admitsOther := func(e audit.Entry) bool { return match.Entry(e.Entry).Admits(&other.Event) }
		other.mayBeListed = other.mayBeListed || slices.ContainsFunc(a.Entries, admitsOther)
	}
	return nil, hasSender
}

// pairsWithout returns how many entries can have a row if one row is left out.
func (a *account) pairsWithout(omitted *Row) int {
	paired := map[*audit.Entry]*Row{}
	a.pair(paired, func(r *Row) bool { return r != omitted })
	return len(paired)
}

// pair adds rows of one kind to the entries that have none yet.
func (a *account) pair(paired map[*audit.Entry]*Row, isOfKind func(*Row) bool) {
	unpaired := slices.DeleteFunc(slices.Clone(a.unresolved), func(entry *audit.Entry) bool { return paired[entry] != nil })
	rows := slices.DeleteFunc(slices.Clone(a.rows), func(r *Row) bool { return !isOfKind(r) })
	entries, events := make([]coverage.Entry, len(unpaired)), make([]event.Event, len(rows))
	for i := range entries {
		entries[i] = unpaired[i].Entry
	}
	for i := range events {
		events[i] = rows[i].Event
	}
	for i, index := range coverage.Match(entries, events) {
		if index >= 0 {
			paired[unpaired[i]] = rows[index]
		}
	}
}

// isStored reports whether the log has a 2xx response or a commit for the row.
func (r *Row) isStored() bool { return r.Class.Outcome == attribution.Succeeded || r.Commit != nil }

package verify

import (
	"slices"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// A history is behind if the projector would have written it from some of the archived events. That happens when events
// reach the archive and not the projector. A history that says more, or names someone else, follows from no such subset.

// isBehind reports whether the history has no other fault than being behind, apart from what has an honest cause.
func (c *comparison) isBehind(different *projector.Rewritten) bool {
	_, err := history.Parse(c.secret.Annotations[history.Annotation])
	if err != nil || different.Shown.Encode() == different.Rebuilt.Encode() { // the projector does not write such text
		return false
	}
	lenient := comparison{account: c.account, options: c.options, ledger: c.ledger, shown: c.shown, all: c.all, mayBeBehind: true}
	return lenient.rebuild(c.events, c.options.oldest) == nil || lenient.findCause() != ""
}

// withheld reports whether the history lacks a name or a finding, and no gap of the projector explains that.
func (c *comparison) withheld(rebuilt history.History) bool {
	for _, entry := range c.ledger.Entries {
		shown, archived := statementAbout(entry, c.shown), statementAbout(entry, rebuilt)
		isInGap := c.projectorGapOf(event.Event{StageTimestamp: entry.At}) != nil
		if !isInGap && !archived.isEmpty() && !shown.hasSameUsers(archived) {
			return true
		}
	}
	lacksFinding := func(f history.Finding) bool { return !isAboutLedgerRequests(f) && !hasFinding(c.shown.Findings, f) }
	return slices.ContainsFunc(rebuilt.Findings, lacksFinding) || !isSubset(rebuilt.Writers, c.shown.Writers)
}

// rolledBack returns the rebuilt history with each part replaced by the shown one, if that follows from some of the events.
func (c *comparison) rolledBack(shown, rebuilt history.History, events []event.Event) history.History {
	result := history.History{Writers: rebuilt.Writers, Candidates: rebuilt.Candidates}
	for _, entry := range c.ledger.Entries {
		s, archived := statementAbout(entry, shown), statementAbout(entry, rebuilt)
		if !s.lacksOnlyTheResponse(archived) && !c.followsFromSome(s, entry, events) {
			s = archived
		}
		result.Entries = append(result.Entries, s.entries...)
		result.Findings = append(result.Findings, s.findings...)
	}
	unused := slices.Clone(rebuilt.Findings)
	for _, f := range shown.Findings {
		i := slices.IndexFunc(unused, func(other history.Finding) bool { return isSameFinding(f, other) })
		switch {
		case isAboutLedgerRequests(f):
		case i >= 0:
			result.Findings, unused = append(result.Findings, f), slices.Delete(unused, i, i+1)
		case c.wasRestored(f, events):
			result.Findings = append(result.Findings, f)
		}
	}
	if isSubset(shown.Writers, rebuilt.Writers) && isSubset(shown.PossibleWriters(), rebuilt.PossibleWriters()) {
		result.Writers, result.Candidates = shown.Writers, shown.Candidates
	}
	return result
}

// wasRestored reports whether a Restored finding held until a later commit ended it.
func (c *comparison) wasRestored(f history.Finding, events []event.Event) bool {
	entry, kept := c.entry(f.Revision)
	return kept && hasFinding(c.foldEntry(entry, events...).Findings, f)
}

// followsFromSome reports whether the projector makes a statement about an entry from at most two of the events. No
// statement rests on more.
func (c *comparison) followsFromSome(s statement, entry ledger.Entry, events []event.Event) bool {
	if s.isEmpty() {
		return true
	}
	requests := c.distinctRequests(entry, events)
	for i, first := range requests {
		for _, second := range requests[i:] {
			if s.equals(statementAbout(entry, c.foldEntry(entry, first, second))) {
				return true
			}
		}
	}
	return false
}

// maxDistinctRequests bounds the pairs that are tried, because a client can send any number of requests with one audit ID.
const maxDistinctRequests = 32

// distinctRequests returns one request of each kind that the fold tells apart for an entry.
func (c *comparison) distinctRequests(entry ledger.Entry, events []event.Event) (requests []event.Event) {
	type kind struct {
		relation  match.Relation
		actor     string
		succeeded bool
	}
	seen := map[kind]bool{}
	for _, e := range events {
		k := kind{match.Relate(c.ledger, entry, e), match.Actor(e), e.Outcome() == event.Succeeded}
		if k.relation != match.Unrelated && !seen[k] && len(requests) < maxDistinctRequests {
			seen[k], requests = true, append(requests, e)
		}
	}
	return requests
}

// foldEntry folds events with a ledger that has only one entry.
func (c *comparison) foldEntry(entry ledger.Entry, events ...event.Event) history.History {
	book := c.ledger
	book.Entries = []ledger.Entry{entry}
	return projector.Fold(projector.Account{
		Namespace: c.secret.Namespace, Credential: credentialOf(&c.secret), UID: string(c.secret.UID), Ledger: book, StoredMatches: true,
	}, events, c.options.OwnUsers)
}

// A statement is what a history says about the requests of one ledger entry.
type statement struct {
	entries  []history.Entry
	findings []history.Finding
}

func statementAbout(entry ledger.Entry, h history.History) (s statement) {
	for _, e := range h.Entries {
		if e.ID == entry.ID {
			s.entries = append(s.entries, e)
		}
	}
	for _, f := range h.Findings {
		if f.Revision == entry.Revision && isAboutLedgerRequests(f) {
			s.findings = append(s.findings, f)
		}
	}
	return s
}

func (s statement) isEmpty() bool { return len(s.entries)+len(s.findings) == 0 }

func (s statement) equals(other statement) bool {
	return slices.Equal(s.entries, other.entries) && slices.EqualFunc(s.findings, other.findings, isSameFinding)
}

// hasSameUsers reports whether two statements differ at most in the response.
func (s statement) hasSameUsers(other statement) bool {
	sameUsers := func(a, b history.Entry) bool {
		return a.Revision == b.Revision && a.By == b.By && a.ImpersonatedBy == b.ImpersonatedBy
	}
	return slices.EqualFunc(s.entries, other.entries, sameUsers) && slices.EqualFunc(s.findings, other.findings, isSameFinding)
}

// lacksOnlyTheResponse reports whether a statement is the other one without its response. The archive may have lost the
// request that it rests on.
func (s statement) lacksOnlyTheResponse(other statement) bool {
	return len(s.entries) == 1 && s.entries[0].Response == history.Unknown && s.hasSameUsers(other)
}

func isAboutLedgerRequests(f history.Finding) bool {
	return f.Type == history.FindingConflict || f.Type == history.FindingMismatch || f.Type == history.FindingSkewed
}

// isSameFinding ignores the message, which a release may reword.
func isSameFinding(a, b history.Finding) bool { return a.Type == b.Type && a.Revision == b.Revision }

func hasFinding(findings []history.Finding, f history.Finding) bool {
	return slices.ContainsFunc(findings, func(other history.Finding) bool { return isSameFinding(f, other) })
}

func isSubset[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(item T) bool { return !slices.Contains(whole, item) })
}

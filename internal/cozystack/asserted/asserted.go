// Package asserted compares the history that Cozystack asserts in a CredentialTemplate with the signed audit log.
package asserted

import (
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/ledger"
)

// An Entry is one operation in status.history.
type Entry struct {
	Operation ledger.Operation `json:"operation"`
	At        time.Time        `json:"at"` // by the clock of Cozystack's API, rounded down to seconds
	By        string           `json:"by"` // the effective user
}

// IsRequested reports whether a user asks for the entry's operation. Only such entries are compared.
func (e Entry) IsRequested() bool { return e.Operation == ledger.Mint || e.Operation == ledger.Revoke }

// IsNear reports whether a change is close enough in time to bear on the entry.
func (e Entry) IsNear(c *attribution.Change) bool {
	return c.Event.RequestReceivedTimestamp.Sub(e.At).Abs() <= attribution.CommitAfter
}

// Window returns when the Secret write of a true entry can have been received. Cozystack's API reads its clock just before.
func (e Entry) Window() (from, until time.Time) {
	return e.At.Add(-ledger.ClockSkew), e.At.Add(time.Second + ledger.ClockSkew)
}

// An Outcome is what the log says about an entry.
type Outcome string

// The outcomes. All but the first three are doubts.
const (
	Confirmed    Outcome = "Confirmed"
	Contradicted Outcome = "Contradicted"
	InTransit    Outcome = "InTransit"   // it follows the end of the check
	Uncovered    Outcome = "Uncovered"   // the log may lack events of that time
	WithoutPair  Outcome = "WithoutPair" // Cozystack's API wrote the Secret, and no request is known to have caused that
	Unclear      Outcome = "Unclear"     // the log has changes at about that time, which neither confirm nor exclude it
	Restored     Outcome = "Restored"    // it is older than its template
	Postdated    Outcome = "Postdated"   // it lies far in the future
)

// A Finding is the outcome for one entry.
type Finding struct {
	Entry
	Outcome Outcome
	// Instead are the successful requests of that time that no entry accounts for.
	Instead []*attribution.Change
}

// A Log is what the archive has about one account.
type Log struct {
	// Changes must include all that are near an entry.
	Changes []*attribution.Change
	// Coverage excludes every period whose events may be missing or unsigned.
	Coverage *coverage.Coverage
	// Watermark is the time after which events may be in transit, or zero.
	Watermark time.Time
	// APIUser is the username of Cozystack's API. Rows from before 0.7.0 do not say that it is.
	APIUser string
	// Now is the time of the check, or zero.
	Now time.Time
}

// Compare returns a finding for each mint and revoke in the history of a template that was created at the given time.
func (l Log) Compare(history []Entry, created time.Time) []Finding {
	entries := slices.DeleteFunc(slices.Clone(history), func(e Entry) bool { return !e.IsRequested() })
	var requests []*attribution.Change
	for _, c := range l.Changes {
		if isSignedRequest(c) && c.Effect == attribution.EffectDone {
			requests = append(requests, c)
		}
	}
	owners := assign(entries, requests)
	spare := slices.DeleteFunc(requests, func(c *attribution.Change) bool { return slices.Contains(owners, c) })
	findings := make([]Finding, len(entries))
	for i, entry := range entries {
		findings[i] = Finding{Entry: entry, Outcome: Confirmed}
		if owners[i] == nil {
			findings[i] = l.judge(entry, spare, created)
		}
	}
	return findings
}

// judge decides about an entry without a successful request of its own.
func (l Log) judge(entry Entry, spare []*attribution.Change, created time.Time) Finding {
	f := Finding{Entry: entry, Outcome: Contradicted}
	for _, c := range spare {
		if entry.fitsTime(c) {
			f.Instead = append(f.Instead, c)
		}
	}
	hasNear := func(changes []*attribution.Change, test func(*attribution.Change) bool) bool {
		return slices.ContainsFunc(changes, func(c *attribution.Change) bool { return entry.IsNear(c) && test(c) })
	}
	lostItsResponse := func(c *attribution.Change) bool {
		return isSignedRequest(c) && c.Effect == attribution.EffectUnknown && c.Commit != nil && entry.fits(c)
	}
	_, isUncovered := l.Coverage.Explain(entry.Window())
	switch {
	case len(f.Instead) == 0 && hasNear(l.Changes, lostItsResponse):
		f.Outcome = Confirmed
	case slices.ContainsFunc(l.Changes, entry.isRevokeByController):
		f.Outcome = Confirmed
	case !l.Now.IsZero() && coverage.IsPostdated(entry.At, l.Now):
		f.Outcome = Postdated
	case coverage.InTransit(entry.At.Add(time.Second), l.Watermark), hasNear(l.Changes, isAwaitingRequest):
		f.Outcome = InTransit
	case isUncovered:
		f.Outcome = Uncovered
	case entry.At.Before(created):
		f.Outcome = Restored
	case hasNear(l.Changes, l.lacksPair):
		f.Outcome = WithoutPair
	case hasNear(spare, entry.names): // the clocks may differ
		f.Outcome = Unclear
	case len(f.Instead) == 0 && hasNear(l.Changes, mayExplainAnything):
		f.Outcome = Unclear
	}
	return f
}

func isSignedRequest(c *attribution.Change) bool {
	return c.Signature == attribution.Signed && c.Class.IsRequest() && c.Event.ObjectRef.APIGroup == attribution.CozystackGroup
}

// isRevokeByController reports whether the entry is a revoke that Cozystack's controller has recorded with a write of its own.
// It revokes a bucket's keys without a request if their permissions change.
func (e Entry) isRevokeByController(write *attribution.Change) bool {
	from, until := e.Window()
	at := write.Event.RequestReceivedTimestamp
	isSignedWrite := write.Signature == attribution.Signed && write.Class.Origin == cozystack.OriginController && write.Event.Eligible()
	return e.Operation == ledger.Revoke && isSignedWrite && e.By == write.Event.User.Username && !at.Before(from) && !at.After(until)
}

func isAwaitingRequest(c *attribution.Change) bool {
	return c.Signature == attribution.Signed && c.Pending && c.Class.Kind() == attribution.KindCommit
}

// lacksPair reports whether a change is, or has, a write by Cozystack's API that no successful request accounts for.
func (l Log) lacksPair(c *attribution.Change) bool {
	if c.Signature != attribution.Signed || !c.Event.Eligible() {
		return false
	}
	if c.Class.IsRequest() {
		return c.Effect != attribution.EffectDone && c.Commit != nil
	}
	return c.Class.Kind() == attribution.KindCommit || c.Event.User.Username == l.APIUser
}

// mayExplainAnything reports whether a change can be the origin of an entry that the log has no request for.
func mayExplainAnything(c *attribution.Change) bool {
	isSignedSuccess := isSignedRequest(c) && c.Effect == attribution.EffectDone
	return c.Event.Eligible() && !c.ByPlatform() && !isSignedSuccess
}

func (e Entry) names(c *attribution.Change) bool {
	return string(e.Operation) == string(c.Class.Action) && e.By == c.Event.EffectiveUser()
}

func (e Entry) fitsTime(c *attribution.Change) bool {
	return match.CouldCommitAt(&c.Event, e.At) || match.CouldCommitAt(&c.Event, e.At.Add(time.Second))
}

func (e Entry) fits(c *attribution.Change) bool { return e.names(c) && e.fitsTime(c) }

// assign gives as many entries as possible a request of their own, by augmenting paths. An entry that is served keeps
// some request, so those go first whose request fits without any difference between the clocks.
func assign(entries []Entry, requests []*attribution.Change) []*attribution.Change {
	owners := make([]*attribution.Change, len(entries))
	var serve func(i int, tried map[*attribution.Change]bool) bool
	serve = func(i int, tried map[*attribution.Change]bool) bool {
		for _, request := range requests {
			if tried[request] || !entries[i].fits(request) {
				continue
			}
			tried[request] = true
			if holder := slices.Index(owners, request); holder < 0 || serve(holder, tried) {
				owners[i] = request
				return true
			}
		}
		return false
	}
	for _, exact := range []bool{true, false} {
		for i, entry := range entries {
			if slices.ContainsFunc(requests, entry.fitsExactly) == exact {
				serve(i, map[*attribution.Change]bool{})
			}
		}
	}
	return owners
}

func (e Entry) fitsExactly(c *attribution.Change) bool {
	return e.names(c) && !e.At.Before(c.Event.RequestReceivedTimestamp.Truncate(time.Second)) && !e.At.After(c.Event.StageTimestamp)
}

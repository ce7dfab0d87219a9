package coverage

// A change without a user is excused only by a loss that is known independently of that change, on the path from
// kube-apiserver to the projector. Nothing that the change's writer can set is evidence.

import (
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
)

// A Change is a ledger entry without a user.
type Change struct {
	// Stored is the time that the entry claims.
	Stored time.Time
	// IsCurrent is set for the newest entry, if the Secret has its password.
	IsCurrent bool
	// LastDirectWrite is when the audit log last shows a direct write of the account's password.
	LastDirectWrite time.Time
}

// Excuse returns the gap because of which the user of a change is not known yet. Without one, the change is a bypass.
// The plugin, who, the web UI and the alerts follow the Gap finding that the mint server derives from it.
func Excuse(gaps []gap.Gap, c Change) (gap.Gap, bool) {
	if c.IsCurrent && c.LastDirectWrite.After(c.Stored) {
		return gap.Gap{}, false // the entry came with that write, which can give it the time of any gap
	}
	unloggedFirst := slices.Concat(selectGaps(gaps, IsUnlogged), gaps) // ingest may report that time as a loss too
	return findGap(unloggedFirst, func(g gap.Gap) bool {
		if IsOngoing(g) && IsPostdated(c.Stored, g.FoundAt) {
			return false
		}
		return hidesName(g) && OfGap(g).MayHideRequest(c.Stored)
	})
}

func hidesName(g gap.Gap) bool { return g.Open() && KindOf(g).HidesName }

// longestClockError is how far in the future an entry can lie and still count as recent.
const longestClockError = time.Hour

// IsPostdated reports whether an entry claims a time so far ahead that waiting for its event would excuse it indefinitely.
func IsPostdated(claimed, now time.Time) bool { return claimed.Sub(now) > longestClockError }

// MayHideRequest reports whether the request of a password that was stored at a time can lie in the span.
func (s Span) MayHideRequest(stored time.Time) bool { return s.overlaps(requestTimes(stored)) }

// requestTimes returns when the request of a password that was stored at a time can have been received.
func requestTimes(stored time.Time) (from, until time.Time) {
	return stored.Add(-ledger.WriteBudget - ledger.ClockSkew), stored.Add(ledger.ClockSkew)
}

// WithoutEvents returns the open gaps in which a history may lack events, accepted or not. With inTransit, they include the
// time whose probes are not overdue yet. A hole counts only where its probes have not reached the stream either.
func (p Probing) WithoutEvents(recorded []gap.Gap, now time.Time, inTransit bool) []gap.Gap {
	patience := p.Patience(p.Deadline)
	if inTransit {
		patience = 0
	}
	if len(p.Streamed) > 0 && !p.hasNoArchive(recorded) {
		// An accepted hole describes the archive. What the projector lacks of that time follows from the periods.
		recorded = selectGaps(recorded, func(g gap.Gap) bool { return !IsHole(g) || !g.Open() || g.From.Before(p.CopiedFrom) })
		p.Periods = p.streamedPeriods()
	}
	return selectGaps(p.withHoles(recorded, now, patience), hidesName)
}

// streamedPeriods returns the periods whose probes have reached the stream.
func (p Probing) streamedPeriods() []Run { return Periods(slices.Concat(p.Periods, p.Streamed)) }

// NoteStreamed updates the state from probes that were found in the stream.
func (p *Probing) NoteStreamed(runs []Run) {
	periods := slices.DeleteFunc(Periods(slices.Concat(p.Periods, p.Streamed, runs)), func(r Run) bool {
		return slices.ContainsFunc(p.Periods, func(archived Run) bool { return archived.Contains(r) })
	})
	p.Streamed = periods[max(len(periods)-maxPeriods, 0):]
}

// recentHole is how long after its end a hole is still looked for in the stream.
const recentHole = 10 * time.Minute

// UnconfirmedSince returns the start of the first recent hole in the probes that are known to have reached the stream. A
// healthy installation has none, because the archiver confirms each probe well within its patience.
func (p Probing) UnconfirmedSince(now time.Time) (time.Time, bool) {
	for _, hole := range p.watermarks(p.streamedPeriods()).Holes() {
		isRecent := hole.Until.IsZero() || now.Sub(hole.Until) < recentHole
		if isRecent && now.Sub(hole.From) > p.Patience(p.Deadline)/2 {
			return hole.From, true
		}
	}
	return time.Time{}, false
}

// UnknownProbes is the gap of a reader who does not know yet which probes got through.
func UnknownProbes(now time.Time) gap.Gap { return gap.Gap{Source: probeSource, FoundAt: now} }

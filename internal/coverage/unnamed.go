package coverage

import (
	"time"

	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
)

// MayHideRequest reports whether the request of a password that was stored at a time can lie in the span. If so, its user is
// not known yet, and nothing may call the change an intrusion or advise a mint. The mint server, who and the archiver decide
// by it, and the plugin, the web UI and the alerts follow the mint server's Gap finding.
func (s Span) MayHideRequest(stored time.Time) bool { return s.overlaps(requestTimes(stored)) }

// requestTimes returns when the request of a password that was stored at a time can have been received.
func requestTimes(stored time.Time) (from, until time.Time) {
	return stored.Add(-ledger.WriteBudget - ledger.ClockSkew), stored.Add(ledger.ClockSkew)
}

// WithoutEvents returns the open gaps in which a history may lack events, accepted or not. With inTransit, they include the
// time whose probes are not overdue yet.
func (p Probing) WithoutEvents(recorded []gap.Gap, now time.Time, inTransit bool) []gap.Gap {
	patience := p.Patience(p.Deadline)
	if inTransit {
		patience = 0
	}
	return selectGaps(p.withHoles(recorded, now, patience), hidesName)
}

func hidesName(g gap.Gap) bool { return g.Open() && KindOf(g).HidesName }

// Excuse returns the gap because of which the user of a password that was stored at a time is not known yet.
func Excuse(gaps []gap.Gap, stored time.Time) (gap.Gap, bool) {
	return findGap(gaps, func(g gap.Gap) bool { return hidesName(g) && OfGap(g).MayHideRequest(stored) })
}

// UnknownProbes is the gap of a reader who does not know yet which probes got through.
func UnknownProbes(now time.Time) gap.Gap { return gap.Gap{Source: probeSource, FoundAt: now} }

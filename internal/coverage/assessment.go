package coverage

import (
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/gap"
)

// An Assessment says what is missing at one moment, and what follows from that.
type Assessment struct {
	// Gaps are the recorded gaps and the overdue holes, open or not, the last found first.
	Gaps []gap.Gap
	// HidingNames are the open gaps in which the projector may lack events, accepted or not.
	HidingNames []gap.Gap
	// MayHideNames are those, and the time whose probes are not overdue yet.
	MayHideNames []gap.Gap
}

// Assess applies Kinds to the recorded gaps and the probes. It reads no clock and no server.
func Assess(recorded []gap.Gap, p Probing, now time.Time) Assessment {
	recorded = UpToNow(recorded, now)
	return Assessment{
		Gaps:         p.WithHoles(recorded, now),
		HidingNames:  p.WithoutEvents(recorded, now, false),
		MayHideNames: p.WithoutEvents(recorded, now, true),
	}
}

// Alerting returns the gaps that MintlogLogGap counts. Probes are not meant to be archived while the archive is disabled.
func (a Assessment) Alerting() []gap.Gap {
	return selectGaps(Outstanding(a.Gaps), func(g gap.Gap) bool {
		isIntended := IsHole(g) && wasDisabled(a.Gaps, g.From, g.Until)
		return KindOf(g).Alerts && !isIntended && !isWithinUnlogged(g, a.Gaps)
	})
}

// Unintended returns the gaps that hide names, except those that the installation's settings cause.
func (a Assessment) Unintended() []gap.Gap {
	return selectGaps(a.HidingNames, func(g gap.Gap) bool { return !KindOf(g).IsIntended && !isWithinUnlogged(g, a.Gaps) })
}

// Acceptable returns the open gaps that an operator can accept, or has accepted.
func (a Assessment) Acceptable() []gap.Gap {
	return selectGaps(a.Gaps, func(g gap.Gap) bool { return g.Open() && KindOf(g).CanBeAccepted })
}

// Outstanding returns the gaps that are neither closed nor accepted.
func Outstanding(gaps []gap.Gap) []gap.Gap {
	return selectGaps(gaps, func(g gap.Gap) bool { return g.Open() && g.AcceptedAt.IsZero() })
}

// Unsigned returns the gaps in the signed events, all open: a replay closes a gap with unsigned events.
func Unsigned(gaps []gap.Gap) []gap.Gap {
	gaps = selectGaps(gaps, func(g gap.Gap) bool { return !KindOf(g).ArchiveHasEvents })
	for i := range gaps {
		gaps[i].ClosedAt = time.Time{}
	}
	return gaps
}

// OnlyOfProjector returns the open gaps whose events the projector lacks, and the archive has.
func OnlyOfProjector(gaps []gap.Gap) []gap.Gap {
	return selectGaps(gaps, func(g gap.Gap) bool { return g.Open() && KindOf(g).ArchiveHasEvents })
}

// MayHideEvent returns a recorded open gap in which the projector can have missed an event that was logged around a time.
func MayHideEvent(gaps []gap.Gap, at time.Time) (gap.Gap, bool) {
	return findGap(gaps, func(g gap.Gap) bool { return g.Open() && g.Explains(at) })
}

// IsAccepted reports whether an operator has accepted the loss that an exact source names.
func IsAccepted(gaps []gap.Gap, source string) bool {
	return slices.ContainsFunc(gaps, func(g gap.Gap) bool { return g.Source == source && !g.AcceptedAt.IsZero() })
}

// wasDisabled reports whether mintlog ran without VictoriaLogs at some time between from and until.
func wasDisabled(gaps []gap.Gap, from, until time.Time) bool {
	return slices.ContainsFunc(gaps, func(g gap.Gap) bool { return g.Source == DisabledSource && g.From.Before(until) && g.End().After(from) })
}

func selectGaps(gaps []gap.Gap, keep func(gap.Gap) bool) []gap.Gap {
	return slices.DeleteFunc(slices.Clone(gaps), func(g gap.Gap) bool { return !keep(g) })
}

func findGap(gaps []gap.Gap, test func(gap.Gap) bool) (gap.Gap, bool) {
	i := slices.IndexFunc(gaps, test)
	if i < 0 {
		return gap.Gap{}, false
	}
	return gaps[i], true
}

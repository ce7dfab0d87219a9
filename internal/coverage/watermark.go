package coverage

import (
	"cmp"
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
)

// Watermarks say in which time probes got through the audit log, ingest, the stream and the archive.
type Watermarks struct {
	// RequiredFrom is the time from which only probes prove coverage. If it is zero, coverage is unproven.
	RequiredFrom time.Time
	// ReadFrom is the time before which runs may not have been read, so that holes which end earlier mean nothing.
	ReadFrom time.Time

	periods []Run // in the order in which their probes were sent
}

// NewWatermarks returns the watermarks of some runs. Probes are required from the first of them.
func NewWatermarks(runs []Run, readFrom time.Time) Watermarks {
	w := Watermarks{ReadFrom: readFrom, periods: inSendingOrder(Periods(runs))}
	if len(w.periods) > 0 {
		w.RequiredFrom = w.periods[0].From
	}
	return w
}

// inSendingOrder sorts periods that are ordered by number. A series is placed by its last probe, because both its name and its
// first probe come from one reading of a clock, which nothing corrects.
func inSendingOrder(periods []Run) []Run {
	ends := map[int64]time.Time{}
	for _, r := range periods {
		ends[r.Series] = r.Until
	}
	slices.SortStableFunc(periods, func(a, b Run) int { return ends[a.Series].Compare(ends[b.Series]) })
	return periods
}

// start returns the time from which a missing probe is a hole. It is zero if there is none.
func (w Watermarks) start() time.Time {
	if len(w.periods) == 0 {
		return w.RequiredFrom
	}
	oldest := w.periods[0]
	hasFirstProbe := oldest.First == 1 && oldest.Series <= w.RequiredFrom.Unix() // none was sent before it
	if hasFirstProbe || w.RequiredFrom.IsZero() {
		return oldest.From
	}
	return earlier(w.RequiredFrom, oldest.From)
}

// End returns the newest covered time, or zero if no probe has passed.
func (w Watermarks) End() (end time.Time) {
	for _, r := range w.periods {
		end = later(end, r.Until)
	}
	return end
}

// Holes returns the periods that probes should cover and do not, oldest first. The last one has no end.
func (w Watermarks) Holes() (holes []Span) {
	if len(w.periods) > 0 && w.start().Before(w.periods[0].From) {
		holes = append(holes, holeSpan(w.start(), w.periods[0].From))
	}
	for i := 1; i < len(w.periods); i++ {
		holes = append(holes, holeBetween(w.periods[i-1], w.periods[i]))
	}
	holes = slices.DeleteFunc(holes, func(hole Span) bool { return !hole.Until.After(w.ReadFrom) })
	slices.SortFunc(holes, func(a, b Span) int { return a.From.Compare(b.From) })
	if w.RequiredFrom.IsZero() {
		return holes
	}
	return append(holes, holeSpan(later(w.start(), w.End()), time.Time{}))
}

// holeBetween returns the hole between two consecutive periods. Their numbers show that there is one, so a wrong clock can
// only misplace it.
func holeBetween(before, after Run) Span {
	switch {
	case before.Until.Before(after.From):
		return holeSpan(before.Until, after.From)
	case before.Series != after.Series: // it lasted at least until the new counter was created
		created := earlier(time.Unix(after.Series, 0).UTC(), after.Until)
		return holeSpan(earlier(before.Until, after.Until), later(before.Until, created))
	}
	// Either time can be the wrong one, so the hole extends from both for as long as sending its probes can have taken.
	length := time.Duration(after.First-before.Last) * longestInterval
	return holeSpan(after.From.Add(-length), before.Until.Add(length))
}

func holeSpan(from, until time.Time) Span {
	if until.IsZero() {
		return Span{Cause: NoProbe, From: from, Detail: "no newer probe has got through the audit log to the archive", Remedy: "Run mintlog doctor."}
	}
	return Span{Cause: NoProbe, From: from, Until: until, Detail: "no probe got through the audit log to the archive", Remedy: "Run mintlog gaps."}
}

// UnprovenNote is what an answer says if probes are not required yet.
const UnprovenNote = "Coverage is unproven: no probe has got through the audit log since the upgrade. Run mintlog doctor."

// replayMargin is how far a hole can reach beyond the loss that caused it: to the probes before and after that.
const replayMargin = time.Minute

// isSettled reports whether an operator has accepted a hole, or a replay has recovered it or the part of the log that it lies in.
func isSettled(hole gap.Gap, gaps []gap.Gap) bool {
	return !hole.Until.IsZero() && slices.ContainsFunc(gaps, func(g gap.Gap) bool {
		if !g.AcceptedAt.IsZero() {
			return g.Covers(hole)
		}
		if IsHole(g) {
			return !g.Open() && !hole.From.Before(g.From) && !hole.Until.After(g.End())
		}
		if isOfAnotherNode := g.Node != "" && hole.Node != "" && g.Node != hole.Node; isOfAnotherNode {
			return false
		}
		recovered := !g.Open() && isOfLog(g) && !g.From.IsZero()
		return recovered && !hole.From.Before(g.From.Add(-replayMargin)) && !hole.Until.After(g.End().Add(replayMargin))
	})
}

// Unprobed returns the gaps of the holes that are overdue, and the start of the first hole whose probes may still arrive.
// An answer ends at that watermark. It is zero if coverage is unproven or the newest probe is overdue.
func (a Archive) Unprobed() (overdue []gap.Gap, watermark time.Time) {
	return a.unprobedFrom(a.Start().Until)
}

func (a Archive) unprobedFrom(start time.Time) (overdue []gap.Gap, watermark time.Time) {
	for _, hole := range withoutUnlogged(a.Watermarks.Holes(), a.Gaps) {
		if hasExpired := !hole.Until.IsZero() && !hole.Until.After(start); hasExpired {
			continue
		}
		if a.Now.Sub(hole.From) < a.Patience {
			return overdue, earlier(hole.From, a.Now)
		}
		g := gap.Gap{Source: probeSource, Reason: "no probe got through", From: later(hole.From, start), Until: hole.Until, FoundAt: cmp.Or(hole.Until, a.Now.UTC())}
		g.Node = nodesOfHole(a.Lost, hole)
		if !isSettled(g, a.Gaps) {
			overdue = append(overdue, g)
		}
	}
	return overdue, time.Time{}
}

// InTransit reports whether the events of a ledger entry of that time can lie after the watermark at which an answer ends.
func InTransit(at, watermark time.Time) bool {
	return !watermark.IsZero() && at.After(watermark.Add(-ledger.ClockSkew))
}

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

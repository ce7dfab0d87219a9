package coverage

import (
	"cmp"
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
)

// A Run is a range of probes of one series that have all arrived. It covers the time from the start of its first whole
// round to the end of its last.
type Run struct {
	Series      int64
	First, Last int64
	From, Until time.Time // zero if no round starts, or ends, in it
}

// Contains reports whether the other run adds nothing to this one.
func (r Run) Contains(other Run) bool {
	return r.Series == other.Series && r.First <= other.First && other.Last <= r.Last && !other.Until.After(r.Until)
}

func (r Run) isEmpty() bool { return r.From.IsZero() || r.Until.Before(r.From) }

// JoinRuns merges the runs that no missing probe separates. Their order does not matter.
func JoinRuns(runs []Run) (joined []Run) {
	byNumber := func(a, b Run) int { return cmp.Or(cmp.Compare(a.Series, b.Series), cmp.Compare(a.First, b.First)) }
	for _, r := range slices.SortedFunc(slices.Values(runs), byNumber) {
		if len(joined) == 0 {
			joined = append(joined, r)
			continue
		}
		last := &joined[len(joined)-1]
		if last.Series != r.Series || r.First > last.Last+1 {
			joined = append(joined, r)
			continue
		}
		last.Last, last.Until = max(last.Last, r.Last), later(last.Until, r.Until)
		if last.From.IsZero() || !r.From.IsZero() && r.From.Before(last.From) {
			last.From = r.From
		}
	}
	return joined
}

// Watermarks say in which time probes got through the audit log, ingest, the stream and the archive.
type Watermarks struct {
	// RequiredFrom is the time from which only probes prove coverage. If it is zero, coverage is unproven.
	RequiredFrom time.Time
	// ReadFrom is the time before which runs may not have been read, so that holes which end earlier mean nothing.
	ReadFrom time.Time

	runs []Run // that cover some time, by start
}

// NewWatermarks returns the watermarks of some runs. Probes are required from the first of them.
func NewWatermarks(runs []Run, readFrom time.Time) Watermarks {
	w := Watermarks{ReadFrom: readFrom, runs: slices.DeleteFunc(JoinRuns(runs), Run.isEmpty)}
	slices.SortStableFunc(w.runs, func(a, b Run) int { return a.From.Compare(b.From) })
	if len(w.runs) > 0 {
		w.RequiredFrom = w.runs[0].From
	}
	return w
}

// End returns the newest covered time, or zero if no probe has passed.
func (w Watermarks) End() (end time.Time) {
	for _, r := range w.runs {
		end = later(end, r.Until)
	}
	return end
}

// Holes returns the periods that probes should cover and do not, oldest first. The last one has no end.
func (w Watermarks) Holes() (holes []Span) {
	var reached Run // that ends last, so far
	for _, r := range w.runs {
		from, required := later(reached.Until, w.RequiredFrom), !w.RequiredFrom.IsZero()
		if r.Series == reached.Series { // probes were lost, even if a rollback has reset RequiredFrom since
			from, required = reached.Until, true
		}
		if required && from.Before(r.From) && r.From.After(w.ReadFrom) {
			holes = append(holes, Span{
				Cause: NoProbe, From: from, Until: r.From, Detail: "no probe got through the audit log to the archive", Remedy: "Run mintlog verify.",
			})
		}
		if r.Until.After(reached.Until) {
			reached = r
		}
	}
	if w.RequiredFrom.IsZero() {
		return holes
	}
	return append(holes, Span{
		Cause: NoProbe, From: later(reached.Until, w.RequiredFrom), Detail: "no newer probe has got through the audit log to the archive",
		Remedy: "Run mintlog doctor.",
	})
}

// UnprovenNote is what an answer says if probes are not required yet.
const UnprovenNote = "Coverage is unproven: no probe has got through the audit log since the upgrade. Run mintlog doctor."

// probeSource is the source of the gap by which an operator accepts a hole.
const probeSource = gap.Archive + "probes"

// GapOfHole returns a hole that has ended as a loss that can be accepted.
func GapOfHole(hole Span) gap.Gap {
	return gap.Gap{Source: probeSource, Reason: "no probe got through", From: hole.From, Until: hole.Until, FoundAt: hole.Until}
}

// replayMargin is how far a hole can reach beyond the loss that caused it: to the probes before and after that.
const replayMargin = time.Minute

// isSettled reports whether an operator has accepted a hole, or a replay has recovered the part of the log that it lies in.
func isSettled(hole Span, gaps []gap.Gap) bool {
	return !hole.Until.IsZero() && slices.ContainsFunc(gaps, func(g gap.Gap) bool {
		if !g.AcceptedAt.IsZero() {
			return g.Covers(GapOfHole(hole))
		}
		recovered := !g.Open() && g.OfLog() && g.Source != gap.Projector && !g.From.IsZero()
		return recovered && !hole.From.Before(g.From.Add(-replayMargin)) && !hole.Until.After(g.End().Add(replayMargin))
	})
}

// Unprobed returns the holes that are overdue, and the start of the first hole whose probes may still arrive. An answer
// ends at that watermark. It is zero if coverage is unproven or the newest probe is overdue.
func (a Archive) Unprobed() (overdue []Span, watermark time.Time) {
	start := a.Start().Until
	for _, hole := range a.Watermarks.Holes() {
		expired := !hole.Until.IsZero() && !hole.Until.After(start)
		if isYoung := a.Now.Sub(hole.From) < a.Patience; isYoung && !expired {
			return overdue, slices.MinFunc([]time.Time{hole.From, a.Now}, time.Time.Compare)
		}
		if hole.From = later(hole.From, start); !expired && !isSettled(hole, a.Gaps) {
			overdue = append(overdue, hole)
		}
	}
	return overdue, time.Time{}
}

// InTransit reports whether the events of a ledger entry of that time can lie after the watermark at which an answer ends.
func InTransit(at, watermark time.Time) bool {
	return !watermark.IsZero() && at.After(watermark.Add(-ledger.ClockSkew))
}

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

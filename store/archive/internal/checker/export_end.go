package checker

import (
	"maps"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
)

// Reasons that concern probes.
const (
	ReasonNoProbe     Reason = "NoProbe"
	ReasonUnprovenEnd Reason = "UnprovenEnd"
)

// An endProof selects the watermarks of an export that matter for its end. Only their signatures are checked.
type endProof struct {
	*checker
	newest map[string]format.Row // of each run
	first  format.Row            // of those that reach VerifyOptions.Until: it names the fewest batches beyond that
}

func (p *endProof) add(fields format.Fields) error {
	r := fields.Row()
	if key := format.ClaimedKey(r); key == nil || !p.trusts(key) {
		return nil
	}
	w := format.ParseWatermark(r)
	if w.Last > format.ParseWatermark(p.newest[r["run"]]).Last {
		p.newest[r["run"]] = r
	}
	if !w.Until.Before(p.Until) && (p.first == nil || w.Until.Before(format.ParseWatermark(p.first).Until)) {
		p.first = r
	}
	return nil
}

// proveEnd returns why the export may lack events that were received before VerifyOptions.Until.
func (c *checker) proveEnd(source rowSource) (doubts []Doubt, err error) {
	p := endProof{checker: c, newest: map[string]format.Row{}}
	if err := source(watermarkRows, p.add); err != nil {
		return nil, err
	}
	unproven := func(why string) []Doubt {
		return []Doubt{{Reason: ReasonUnprovenEnd, Fatal: true, Message: "the end of the export is unproven: " + why}}
	}
	if !format.IsSignedWatermark(p.first, c.cluster) {
		return unproven("it has no signed watermark that reaches --until; export the log source " + format.WatermarkSource + " too"), nil
	}
	highest := map[string]int{}
	for _, l := range c.links {
		if l.trusted {
			highest[l.series] = max(highest[l.series], l.number)
		}
	}
	batches := format.ParseWatermark(p.first).Batches
	for i, series := range slices.Sorted(maps.Keys(batches)) {
		day := format.SeriesStart(series)
		namesEarlier := i == 0 && len(batches) > 1 // even after Until: only its first seal shows which days came before
		isNeeded := (day.Before(c.Until) || namesEarlier) && day.Add(timing.Day).After(c.Kept)
		if isNeeded && highest[series] < batches[series] {
			return unproven("it lacks batches of " + format.SeriesDay(series) + " that the watermark names; export whole UTC days"), nil
		}
	}
	runs := []coverage.Run{format.ParseWatermark(p.first).Run}
	for _, r := range p.newest {
		if format.IsSignedWatermark(r, c.cluster) {
			runs = append(runs, format.ParseWatermark(r).Run)
		}
	}
	marks := coverage.NewWatermarks(runs, time.Time{})
	// An export that begins in a hole lacks the run before it. The number of a series shows since when probes were sent.
	if slices.ContainsFunc(runs, func(r coverage.Run) bool { return time.Unix(r.Series, 0).Before(c.Kept) }) {
		marks.RequiredFrom = timing.Earliest(marks.RequiredFrom, c.Kept)
	}
	for _, hole := range marks.Holes() {
		if hole.From.Before(c.Until) && hole.Until.After(c.Kept) {
			doubts = append(doubts, Doubt{Reason: ReasonNoProbe, Message: hole.Detail, First: hole.From, Last: hole.Until})
		}
	}
	return doubts, nil
}

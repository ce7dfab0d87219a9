package deriver

import (
	"context"
	"errors"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
)

// probePatience is how long a probe may take to arrive.
func (d *deriver) probePatience() time.Duration {
	return max(d.options.Deadline, 2*d.options.Settle)
}

// probed returns the holes around a chunk that are overdue, and the watermark after which events may be in transit.
func (d *deriver) probed(ctx context.Context, chunk timing.Range) (c coverage.Coverage, watermark time.Time, err error) {
	known := coverage.Archive{Now: time.Now(), Patience: d.probePatience()}
	if known.Watermarks, err = d.options.Archive.Watermarks(ctx, chunk.From.Add(-attribution.CommitAfter), d.options.IsOwnKey); err != nil {
		return c, watermark, err
	}
	known.Watermarks.RequiredFrom = timing.EarliestKnown(known.Watermarks.RequiredFrom, d.writer.State().RequiredFrom)
	holes, watermark := known.Unprobed()
	for _, hole := range holes {
		c.Exclude(coverage.OfGap(hole))
	}
	return c, watermark, nil
}

// removed returns the times around a chunk of which batches are missing, as after a restore of VictoriaLogs.
func (d *deriver) removed(ctx context.Context, chunk timing.Range) (gaps []gap.Gap, err error) {
	heads, _, err := writer.NewestSeals(ctx, d.options.Stream)
	if err != nil && !errors.Is(err, stream.ErrNotFound) {
		return nil, err
	}
	known := coverage.Archive{Now: time.Now(), Retention: d.writer.Bounds(ctx).Past}
	around := search.Widened(search.Query{Start: chunk.From, End: chunk.To})
	if err := d.options.Archive.SurveySeals(ctx, around, heads, &known); err != nil {
		return nil, err
	}
	for _, span := range known.Removed {
		// A span has times of reception, which precede those of a gap.
		gaps = append(gaps, gap.Gap{From: span.From.Add(ledger.RequestLimit + ledger.ClockSkew), Until: span.Until, FoundAt: known.Now})
	}
	return gaps, nil
}

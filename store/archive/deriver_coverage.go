package archive

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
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
func (d *deriver) probed(ctx context.Context, chunk timeRange) (c coverage.Coverage, watermark time.Time, err error) {
	known := coverage.Archive{Now: time.Now(), Patience: d.probePatience()}
	if known.Watermarks, err = d.options.Archive.Watermarks(ctx, chunk.from.Add(-attribution.CommitAfter), d.isOwnKey); err != nil {
		return c, watermark, err
	}
	d.chain.mu.Lock()
	known.Watermarks.RequiredFrom = earliestKnown(known.Watermarks.RequiredFrom, d.chain.requiredFrom)
	d.chain.mu.Unlock()
	holes, watermark := known.Unprobed()
	for _, hole := range holes {
		c.Exclude(coverage.OfGap(hole))
	}
	return c, watermark, nil
}

func earliestKnown(a, b time.Time) time.Time { return earliest(cmp.Or(a, b), cmp.Or(b, a)) }

// removed returns the times around a chunk of which batches are missing, as after a restore of VictoriaLogs.
func (d *deriver) removed(ctx context.Context, chunk timeRange) (gaps []gap.Gap, err error) {
	heads, _, err := NewestSeals(ctx, d.options.Stream)
	if err != nil && !errors.Is(err, stream.ErrNotFound) {
		return nil, err
	}
	known := coverage.Archive{Now: time.Now(), Retention: d.bounds(ctx).past}
	around := Query{Start: chunk.from, End: chunk.to}.widened()
	if err := d.options.Archive.surveySeals(ctx, around, heads, &known); err != nil {
		return nil, err
	}
	for _, span := range known.Removed {
		// A span has times of reception, which precede those of a gap.
		gaps = append(gaps, gap.Gap{From: span.From.Add(ledger.RequestLimit + ledger.ClockSkew), Until: span.Until, FoundAt: known.Now})
	}
	return gaps, nil
}

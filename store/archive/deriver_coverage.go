package archive

import (
	"context"
	"crypto/ed25519"
	"errors"
	"slices"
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

func (d *deriver) watermarks(ctx context.Context, from time.Time) (coverage.Watermarks, error) {
	return d.options.Archive.Watermarks(ctx, from, func(key ed25519.PublicKey) bool { return key.Equal(d.options.Key.Public()) })
}

// awaitingProbes returns a function that reports whether a period should wait for the probes that follow its events. A
// row that was written in uncovered time keeps its doubt, so events that are only late must not get one.
func (d *deriver) awaitingProbes(ctx context.Context, horizon time.Time) (func(period) bool, error) {
	mayWait := func(p period) bool {
		isNew := time.Since(latest(p.sealed, d.span.From)) < d.options.Deadline+d.probePatience()
		return isNew && p.size != oneChunk && !p.to.After(horizon)
	}
	from := horizon
	for _, p := range d.waiting {
		if mayWait(p) {
			from = earliest(from, p.to)
		}
	}
	if !slices.ContainsFunc(d.waiting, mayWait) {
		return mayWait, nil
	}
	ctx, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	w, err := d.watermarks(ctx, from)
	lead := min(d.options.Deadline, attribution.CommitAfter)
	return func(p period) bool { return mayWait(p) && !w.Covers(p.to, p.to.Add(lead)) }, err
}

// uncovered returns the times around a chunk in which the absence of an event proves nothing, although no gap may be
// recorded: batches are missing, as after a restore of VictoriaLogs, or no probe got through.
func (d *deriver) uncovered(ctx context.Context, chunk timeRange) (gaps []gap.Gap, err error) {
	heads, _, err := NewestSeals(ctx, d.options.Stream)
	if err != nil && !errors.Is(err, stream.ErrNotFound) {
		return nil, err
	}
	known := coverage.Archive{Now: time.Now(), Retention: d.bounds(ctx).past, Patience: d.probePatience()}
	around := Query{Start: chunk.from, End: chunk.to}.widened()
	if err := d.options.Archive.surveySeals(ctx, around, heads, &known); err != nil {
		return nil, err
	}
	if known.Watermarks, err = d.watermarks(ctx, around.Start); err != nil {
		return nil, err
	}
	holes, _ := known.Unprobed()
	for _, span := range slices.Concat(known.Removed, holes) {
		// A span has times of reception, which precede those of a gap.
		gaps = append(gaps, gap.Gap{From: span.From.Add(ledger.RequestLimit + ledger.ClockSkew), Until: span.Until, FoundAt: known.Now})
	}
	return gaps, nil
}

package writer

import (
	"context"
	"fmt"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
)

// RecordLoss returns nil once the gap is durable. The archiver acknowledges nothing that it has not archived before then.
func (a *Archiver) RecordLoss(ctx context.Context, g gap.Gap) error {
	g.FoundAt = time.Now()
	if err := a.options.Stream.RecordArchiveGap(ctx, g, a.chain.emptyBatch); err != nil {
		return fmt.Errorf("record a gap: %w", err)
	}
	return nil
}

// emptyBatch returns a batch without rows or a seal that leaves the chain as it is, and the sequence that it follows.
func (c *chain) emptyBatch(ctx context.Context) ([]byte, uint64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.follow(ctx); err != nil {
		return nil, 0, err
	}
	return append(format.MarshalLine(c.emptyEnvelope()), vlogs.Compress(nil)...), c.sequence, nil
}

// abandon gives up a batch of which rows are missing.
func (a *Archiver) abandon(ctx context.Context, b *stream.Batch, e format.Envelope, missing int, reason string) error {
	if err := a.RecordLoss(ctx, gap.Gap{Source: e.GapSource(), Reason: reason, From: e.First, Until: e.Last}); err != nil {
		return err
	}
	a.metrics.setAside.WithLabelValues(reasonUnconfirmed).Add(float64(min(missing, e.Rows-1))) // the seal is no event
	a.options.Log.Error("rows are not archived", "sequence", b.Sequence, "rows", missing, "first", e.First, "last", e.Last)
	_ = b.Ack() // without it the batch comes again
	return nil
}

// recordRejected records one gap for events that VictoriaLogs would not accept. Those older than its retention need none:
// it has nothing else of their time either, and queries say so.
func (a *Archiver) recordRejected(ctx context.Context, rejected []*stream.Message, bounds vlogs.Retention) error {
	lost := gap.Gap{Source: coverage.RejectedSource, Reason: "they are too long for VictoriaLogs, or outside the times that it accepts", From: vlogs.LastTime}
	for _, m := range rejected {
		at := format.RowTime(&m.Event)
		if !event.Plausible(at) || at.After(m.Stored) {
			at = m.Stored
		}
		if (vlogs.Retention{Past: bounds.Past}).Takes(at, time.Now()) {
			lost.From, lost.Until = timing.Earliest(lost.From, at), timing.Latest(lost.Until, at)
		}
	}
	if lost.Until.IsZero() {
		return nil
	}
	return a.RecordLoss(ctx, lost)
}

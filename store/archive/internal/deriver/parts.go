package deriver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/gap"
)

// reconcileInParts reconciles a chunk in as many parts as its memory budget requires.
func (d *deriver) reconcileInParts(ctx context.Context, chunk period, part search.Part, horizon time.Time) error {
	err := d.reconcile(ctx, chunk, part, horizon)
	tooLarge, isTooLarge := errors.AsType[*search.TooLargeError](err)
	if !isTooLarge {
		return err
	}
	if tooLarge.Omitted != nil && chunk.To.Sub(chunk.From) > chunkStep { // they may be spread over its time
		earlier, later := chunk, chunk
		earlier.To = chunk.From.Add(chunk.To.Sub(chunk.From) / 2).Truncate(time.Second)
		later.From = earlier.To
		if err := d.reconcileInParts(ctx, later, part, horizon); err != nil {
			return err
		}
		return d.reconcileInParts(ctx, earlier, part, horizon)
	}
	if err := d.recordOmitted(ctx, chunk, tooLarge.Omitted); err != nil {
		return err
	}
	for _, smaller := range tooLarge.Instead {
		if err := d.reconcileInParts(ctx, chunk, smaller, horizon); err != nil {
			return err
		}
	}
	return nil
}

// recordOmitted records a gap for requests that get no change row, so that verify does not report the rows as removed.
func (d *deriver) recordOmitted(ctx context.Context, chunk period, flood *search.Flood) error {
	if flood == nil {
		return nil
	}
	omitted := gap.Gap{
		Source: coverage.ChangeRowsSource, Namespace: flood.Namespace, From: chunk.From, Until: chunk.To,
		Reason: fmt.Sprintf("too many requests for one account to join, such as those of %q", flood.User),
	}
	return d.writer.RecordLoss(ctx, omitted)
}

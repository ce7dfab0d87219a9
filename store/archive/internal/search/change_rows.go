package search

import (
	"context"
	"errors"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/attribution"
)

// CompareChanges compares the change rows of a chunk with the changes that follow from the events whose seal rows
// trusts accepts.
func (a *Archive) CompareChanges(ctx context.Context, chunk timing.Range, o ChangeOptions, comparison *change.Comparison, trusts func(seal format.Row) (bool, error)) error {
	err := a.Scan(ctx, chunk.From.Add(-attribution.CommitBefore), chunk.To.Add(attribution.CommitAfter), change.Source, "", func(r format.Row) error {
		comparison.AddStored(change.Row(r))
		return nil
	})
	if err != nil {
		return err
	}
	signed := *a
	signed.trusts, o.Wanted = &trusts, comparison.Wants
	cutOff, err := a.IsCutOff(ctx, chunk.From)
	if err != nil {
		return err
	}
	return signed.ListChanges(ctx, Query{Start: chunk.From, End: chunk.To, countFirst: true}, o, func(c *attribution.Change) error {
		if !cutOff || !format.DependsOnDayBefore(c, chunk.From.Truncate(timing.Day)) {
			comparison.AddChange(c)
		}
		return nil
	})
}

// IsCutOff reports whether a time is so early on the archive's oldest day that the request of a commit may have expired.
func (a *Archive) IsCutOff(ctx context.Context, at time.Time) (bool, error) {
	day := at.Truncate(timing.Day)
	if at.Sub(day) > attribution.CommitAfter || time.Since(day) < timing.Day { // VictoriaLogs always keeps yesterday
		return false, nil
	}
	err := a.Scan(ctx, time.Time{}, day, format.SealSource, "| limit 1 | fields _time", func(format.Row) error { return errFound })
	if errors.Is(err, errFound) {
		return false, nil
	}
	return true, err
}

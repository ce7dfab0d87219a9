package archive

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
)

// A timeRange includes from and excludes to. A zero from is an open start.
type timeRange struct{ from, to time.Time }

// chunkRows is about how many rows are compared at a time. Smaller chunks read the rows in their margins more often.
const chunkRows = 2 * changesPage

// chunks splits a range into whole minutes that hold about chunkRows sealed or change rows, oldest first. It leaves out
// days without any.
func (a *Archive) chunks(ctx context.Context, r timeRange) (chunks []timeRange, err error) {
	days, err := a.splitByDay(ctx, r)
	if err != nil {
		return nil, err
	}
	source, filter := batchedRows.selection()
	for _, day := range days {
		from, to, minutes := day.from, day.to, map[time.Time]int{}
		if err := errors.Join(a.count(ctx, from, to, source, filter, "1m", minutes), a.count(ctx, from, to, change.Source, "", "1m", minutes)); err != nil {
			return nil, err
		}
		rows := 0
		for _, minute := range slices.SortedFunc(maps.Keys(minutes), time.Time.Compare) {
			if rows > 0 && rows+minutes[minute] > chunkRows {
				chunks, from, rows = append(chunks, timeRange{from, minute}), minute, 0
			}
			rows += minutes[minute]
		}
		if rows > 0 {
			chunks = append(chunks, timeRange{from, to})
		}
	}
	return chunks, nil
}

// compareChanges compares the change rows of a chunk with the changes that follow from the events whose seal rows
// trusts accepts.
func (a *Archive) compareChanges(ctx context.Context, chunk timeRange, o ChangeOptions, comparison *change.Comparison, trusts func(seal row) (bool, error)) error {
	err := a.scan(ctx, chunk.from.Add(-attribution.CommitBefore), chunk.to.Add(attribution.CommitAfter), change.Source, "", func(r row) error {
		comparison.AddStored(change.Row(r))
		return nil
	})
	if err != nil {
		return err
	}
	signed := *a
	signed.trusts, o.Wanted = &trusts, comparison.Wants
	cutOff, err := a.isCutOff(ctx, chunk.from)
	if err != nil {
		return err
	}
	return signed.ListChanges(ctx, Query{Start: chunk.from, End: chunk.to, manyRows: true}, o, func(c *attribution.Change) error {
		if !cutOff || !dependsOnDayBefore(c, chunk.from.Truncate(oneDay)) {
			comparison.AddChange(c)
		}
		return nil
	})
}

// dependsOnDayBefore reports whether events from before a midnight can alter the row of a change.
func dependsOnDayBefore(c *attribution.Change, midnight time.Time) bool {
	return c.Event.RequestReceivedTimestamp.Sub(midnight) <= attribution.CommitAfter && !change.Conclusive(c.Class)
}

// isCutOff reports whether a time is so early on the archive's oldest day that the request of a commit may have expired.
func (a *Archive) isCutOff(ctx context.Context, at time.Time) (bool, error) {
	day := at.Truncate(oneDay)
	if at.Sub(day) > attribution.CommitAfter || time.Since(day) < oneDay { // VictoriaLogs always keeps yesterday
		return false, nil
	}
	err := a.scan(ctx, time.Time{}, day, sealSource, "| limit 1 | fields _time", func(row) error { return errFound })
	if errors.Is(err, errFound) {
		return false, nil
	}
	return true, err
}

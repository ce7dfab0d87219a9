package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/ledger"
)

// Survey adds to what is known about the archive its retention, its oldest and newest rows, and the batches that it
// lacks, as far as they matter for the query's range. heads are the newest seals as they were recorded elsewhere, or nil.
// It counts seals and checks neither signatures nor rows: Verify does that.
func (a *Archive) Survey(ctx context.Context, q Query, heads format.Heads, known *coverage.Archive) error {
	bounds, _ := a.ReadRetention(ctx) // a proxy may not show it
	known.Retention = bounds.Past
	if known.Retention == 0 || known.Installed.IsZero() || known.Installed.After(q.Start) {
		var err error
		if known.Oldest, err = a.oldestRow(ctx, q.Start.Truncate(timing.Day)); err != nil {
			return err
		}
	}
	return a.SurveySeals(ctx, q, heads, known)
}

// SurveySeals adds the time of the newest seal, and the batches that are missing in the days of the query's range.
func (a *Archive) SurveySeals(ctx context.Context, q Query, heads format.Heads, known *coverage.Archive) error {
	from, until := q.Start.Truncate(timing.Day), q.End
	if !until.IsZero() {
		until = until.Add(timing.Day - 1).Truncate(timing.Day)
	}
	type count struct{ seals, highest int }
	counts, newest := map[string]count{}, from
	stats := "| stats by (" + format.FieldSeries + ") count_uniq(" + format.FieldNumber + ") seals, max(" + format.FieldNumber + ") highest, max(_time) newest"
	if err := a.Scan(ctx, from, until, format.SealSource, stats, func(r format.Row) error {
		seals, _ := strconv.Atoi(r["seals"])
		highest, _ := strconv.Atoi(r["highest"]) // anyone can insert a row that is not a seal
		at, _ := format.ReadTime(r, "newest")
		before := counts[r[format.FieldSeries]]
		counts[r[format.FieldSeries]], newest = count{before.seals + seals, max(before.highest, highest)}, timing.Latest(newest, at)
		return nil
	}); err != nil {
		return err
	}
	if until.IsZero() {
		known.Newest = newest
	}
	for series, head := range heads {
		counts[series] = count{counts[series].seals, max(counts[series].highest, head.Number)}
	}
	if start := known.Start(); start.Cause == coverage.Retention {
		from = timing.Latest(from, start.Until)
	}
	for _, series := range slices.Sorted(maps.Keys(counts)) {
		day, c := format.SeriesStart(series), counts[series]
		if c.seals >= c.highest || day.IsZero() || day.Before(from) || !until.IsZero() && !day.Before(until) {
			continue
		}
		if err := a.surveySeries(ctx, series, heads[series].Number, known); err != nil {
			return err
		}
	}
	return nil
}

var errFound = errors.New("found a row")

// oldestRow returns the time of any row before from, or else of the oldest row. It is zero if there is none.
func (a *Archive) oldestRow(ctx context.Context, from time.Time) (oldest time.Time, err error) {
	take := func(r format.Row) error {
		if at, err := format.ReadTime(r, "at"); err == nil && !at.IsZero() {
			oldest = timing.Earliest(cmp.Or(oldest, at), at)
		}
		if !oldest.IsZero() && oldest.Before(from) {
			return errFound
		}
		return nil
	}
	if !from.IsZero() {
		err = a.Scan(ctx, time.Time{}, from, format.LogSource, "| limit 1 | fields _time | rename _time as at", take)
	}
	if err == nil {
		err = a.Scan(ctx, from, time.Time{}, format.LogSource, "| stats min(_time) at", take)
	}
	if errors.Is(err, errFound) {
		err = nil
	}
	return oldest, err
}

// surveySeries records the span of a series' missing batches. A batch can hold any row of its day that was received
// before the next batch was sealed.
func (a *Archive) surveySeries(ctx context.Context, series string, recorded int, known *coverage.Archive) error {
	day, filter := format.SeriesStart(series), vlogs.Exactly(format.FieldSeries, series)
	numbers := []int{0}
	if err := a.Scan(ctx, day, day.Add(timing.Day), format.SealSource, filter+" | uniq by ("+format.FieldNumber+")", func(r format.Row) error {
		if n, _ := strconv.Atoi(r[format.FieldNumber]); n > 0 {
			numbers = append(numbers, n)
		}
		return nil
	}); err != nil {
		return err
	}
	for _, g := range known.Gaps { // an accepted loss is reported as its gap
		if lost, ok := coverage.ParseBatches(g.Source); ok && lost.Series == series && g.Open() && !g.AcceptedAt.IsZero() {
			for n := lost.First; n <= min(lost.Last, recorded); n++ {
				numbers = append(numbers, n)
			}
		}
	}
	slices.Sort(numbers)
	numbers = slices.Compact(numbers)
	span := coverage.Span{
		Cause: coverage.RemovedRows, From: day, Until: day.Add(timing.Day),
		Detail: "VictoriaLogs lacks batches that mintlog signed", Remedy: "Run mintlog verify.",
	}
	missing := numbers[len(numbers)-1] < recorded
	for i := len(numbers) - 1; i > 0 && !missing; i-- {
		if numbers[i] == numbers[i-1]+1 {
			continue
		}
		var sealedAt time.Time
		if err := a.Scan(ctx, day, day.Add(timing.Day), format.SealSource, fmt.Sprint(filter, " ", vlogs.Exactly(format.FieldNumber, strconv.Itoa(numbers[i])), " | limit 1"), func(r format.Row) error {
			if s, err := format.ParseSeal(r); err == nil {
				sealedAt = s.At
			}
			return nil
		}); err != nil {
			return err
		}
		// Batches are delivered concurrently, so a new one may be visible before its predecessor.
		missing = numbers[i-1] < recorded || known.Now.Sub(sealedAt) >= format.ArrivalTime
		if missing && sealedAt.After(day) {
			span.Until = timing.Earliest(span.Until, sealedAt.Add(ledger.ClockSkew))
		}
	}
	if span.Until.After(known.Now) {
		span.Until = time.Time{}
	}
	if missing {
		known.Removed = append(known.Removed, span)
	}
	return nil
}

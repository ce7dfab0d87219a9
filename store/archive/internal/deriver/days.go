package deriver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/attribution"
)

// chunkRows is about how many rows are compared at a time. Smaller chunks read the rows in their margins more often.
const chunkRows = search.ChangesPage

// chunkStep is the shortest chunk.
const chunkStep = 5 * time.Second

// chunks splits a range into multiples of chunkStep that hold about chunkRows sealed or change rows, oldest first. It leaves
// out days without any.
func chunks(ctx context.Context, a *search.Archive, r timing.Range) (chunks []timing.Range, err error) {
	days, err := splitByDay(ctx, a, r)
	if err != nil {
		return nil, err
	}
	for _, day := range days {
		from, to, counts := day.From, day.To, map[time.Time]int{}
		if err := errors.Join(a.Count(ctx, from, to, format.LogSource, search.InBatch, chunkStep.String(), counts), a.Count(ctx, from, to, change.Source, "", chunkStep.String(), counts)); err != nil {
			return nil, err
		}
		rows := 0
		for _, start := range slices.SortedFunc(maps.Keys(counts), time.Time.Compare) {
			if rows > 0 && rows+counts[start] > chunkRows {
				chunks, from, rows = append(chunks, timing.Range{From: from, To: start}), start, 0
			}
			rows += counts[start]
		}
		if rows > 0 {
			chunks = append(chunks, timing.Range{From: from, To: to})
		}
	}
	return chunks, nil
}

// changedDays returns the days before a time that must be compared, oldest first. It counts rows and reads none.
func (d *deriver) changedDays(ctx context.Context, before time.Time) (changed []timing.Range, err error) {
	seals, rows, a := map[time.Time]int{}, map[time.Time]int{}, d.options.Archive
	if err := errors.Join(a.Count(ctx, time.Time{}, time.Time{}, format.SealSource, "", "1d", seals), a.Count(ctx, time.Time{}, time.Time{}, change.Source, "", "1d", rows)); err != nil {
		return nil, err
	}
	chain := d.writer.State()
	heads, known := chain.Heads, chain.Checked
	d.checked = format.CheckedDays{}
	for _, day := range slices.SortedFunc(maps.Keys(seals), time.Time.Compare) {
		// A commit decides about an earlier request, and can complete a later one.
		affected := timing.Range{From: day.Add(-attribution.CommitAfter), To: day.Add(timing.Day + attribution.CommitBefore)}
		date := day.Format(time.DateOnly)
		_, head := format.HeadOf(heads, date)
		state := fmt.Sprintln(seals[day], rows[day], head.Digest)
		for _, g := range attribution.OpenGaps(coverage.Unsigned(d.gaps), affected.From, affected.To.Add(attribution.CommitAfter)) {
			state += fmt.Sprintln(g.From.UnixMicro(), g.End().UnixMicro())
		}
		fingerprint := format.TextDigest([]byte(state))[:12]
		if affected.To.Before(before) {
			d.checked[date] = fingerprint
		}
		if known[date] != fingerprint && day.Before(before) {
			changed = append(changed, timing.Range{From: affected.From, To: timing.Earliest(affected.To, before)})
		}
	}
	return changed, nil
}

// splitByDay returns the parts of a range that lie in days with seals or change rows, oldest first.
func splitByDay(ctx context.Context, a *search.Archive, r timing.Range) (parts []timing.Range, err error) {
	days, end := map[time.Time]int{}, r.To.Truncate(timing.Day).Add(timing.Day) // a seal is filed with the last row of its batch
	for _, source := range []string{format.SealSource, change.Source} {
		if err := a.Count(ctx, r.From, end, source, "", "1d", days); err != nil {
			return nil, err
		}
	}
	for _, day := range slices.SortedFunc(maps.Keys(days), time.Time.Compare) {
		parts = append(parts, timing.Range{From: timing.Latest(day, r.From), To: timing.Earliest(day.Add(timing.Day), r.To)})
	}
	return parts, nil
}

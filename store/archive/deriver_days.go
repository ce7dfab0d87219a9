package archive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
)

// checkedDays holds, by date, the fingerprints of the days in which a comparison found no row missing. Each batch carries
// it on, and earlier releases drop it, so the first start after an upgrade compares everything.
type checkedDays map[string]string

func (c checkedDays) forget(r timeRange) {
	delete(c, r.from.UTC().Format(time.DateOnly))
	delete(c, r.to.UTC().Format(time.DateOnly))
}

// changedDays returns the days before a time that must be compared, oldest first. It counts rows and reads none.
func (d *deriver) changedDays(ctx context.Context, before time.Time) (changed []timeRange, err error) {
	seals, rows, a := map[time.Time]int{}, map[time.Time]int{}, d.options.Archive
	if err := errors.Join(a.count(ctx, time.Time{}, time.Time{}, sealSource, "", "1d", seals), a.count(ctx, time.Time{}, time.Time{}, change.Source, "", "1d", rows)); err != nil {
		return nil, err
	}
	d.chain.mu.Lock()
	heads, known := d.chain.heads, d.chain.checked
	d.chain.mu.Unlock()
	d.checked = checkedDays{}
	for _, day := range slices.SortedFunc(maps.Keys(seals), time.Time.Compare) {
		// A commit decides about an earlier request, and can complete a later one.
		affected := timeRange{day.Add(-attribution.CommitAfter), day.Add(oneDay + attribution.CommitBefore)}
		date := day.Format(time.DateOnly)
		_, head := heads.of(date)
		state := fmt.Sprintln(seals[day], rows[day], head.Digest)
		for _, g := range attribution.OpenGaps(change.SignedGaps(d.gaps), affected.from, affected.to.Add(attribution.CommitAfter)) {
			state += fmt.Sprintln(g.From.UnixMicro(), g.End().UnixMicro())
		}
		fingerprint := digestOf([]byte(state))[:12]
		if affected.to.Before(before) {
			d.checked[date] = fingerprint
		}
		if known[date] != fingerprint && day.Before(before) {
			changed = append(changed, timeRange{affected.from, earliest(affected.to, before)})
		}
	}
	return changed, nil
}

// splitByDay returns the parts of a range that lie in days with seals or change rows, oldest first.
func (a *Archive) splitByDay(ctx context.Context, r timeRange) (parts []timeRange, err error) {
	days, end := map[time.Time]int{}, r.to.Truncate(oneDay).Add(oneDay) // a seal is filed with the last row of its batch
	for _, source := range []string{sealSource, change.Source} {
		if err := a.count(ctx, r.from, end, source, "", "1d", days); err != nil {
			return nil, err
		}
	}
	for _, day := range slices.SortedFunc(maps.Keys(days), time.Time.Compare) {
		parts = append(parts, timeRange{latest(day, r.from), earliest(day.Add(oneDay), r.to)})
	}
	return parts, nil
}

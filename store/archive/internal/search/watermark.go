package search

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"slices"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
)

// Watermarks returns what the probes prove about the time from from on, by the rows that a trusted key has signed.
func (a *Archive) Watermarks(ctx context.Context, from time.Time, trusts func(ed25519.PublicKey) bool) (coverage.Watermarks, error) {
	runs, err := a.ProbeRuns(ctx, from, trusts)
	return coverage.NewWatermarks(runs, from), err
}

// Bounds of a query for watermarks.
const (
	minWatermarkPage, maxWatermarkPage = 64, 8192
	maxExcludedKeys                    = 32
)

// ProbeRuns returns the signed runs back to the period that starts at or before from. It reads the newest rows, and
// continues at the start of the period that they prove, so its cost follows the number of holes. Around a hole it reads
// every row: the fragments that 0.5.0 signed may close it.
func (a *Archive) ProbeRuns(ctx context.Context, from time.Time, trusts func(ed25519.PublicKey) bool) ([]coverage.Run, error) {
	reader := watermarkReader{cluster: a.cluster, trusts: trusts}
	var before time.Time
	for size := minWatermarkPage; ; size = min(4*size, maxWatermarkPage) {
		page, err := a.newestWatermarks(ctx, before, reader.untrusted, size)
		if err != nil {
			return nil, err
		}
		reader.add(page)
		if len(page) < size {
			return reader.runs, nil
		}
		reached := page[len(page)-1].at
		next := reached.Add(time.Nanosecond) // more rows may have that time
		if next.Equal(before) && size == maxWatermarkPage {
			next = reached
		}
		for _, p := range reader.periods {
			if p.Until.Before(reached) {
				continue
			}
			if !p.From.After(from) {
				return reader.runs, nil
			}
			if start := p.From.Add(format.WatermarkLead); start.Before(next) {
				next, size = start, minWatermarkPage
			}
		}
		before = next
	}
}

// newestWatermarks returns up to limit rows from before a time, newest first.
func (a *Archive) newestWatermarks(ctx context.Context, before time.Time, excludedKeys []string, limit int) (page []*filed, err error) {
	filter := ""
	for _, key := range excludedKeys {
		filter += "!" + vlogs.Exactly(format.FieldKey, key) + " "
	}
	err = a.EachWindow(ctx, time.Time{}, before, func(from, to time.Time) error {
		if len(page) >= limit {
			return nil
		}
		rows, err := a.collect(ctx, a.within(from, to, format.WatermarkSource)+filter+"| sort by (_time) desc | limit "+strconv.Itoa(limit-len(page)))
		page = append(page, rows...)
		return err
	})
	return page, err
}

// A watermarkReader checks only the signatures of rows that add to the periods that it knows.
type watermarkReader struct {
	cluster string
	trusts  func(ed25519.PublicKey) bool

	runs, periods []coverage.Run
	untrusted     []string // keys whose rows need not be read
}

func (w *watermarkReader) add(page []*filed) {
	for _, f := range page {
		r := f.row.Row()
		run, key := format.ParseWatermark(r).Run, format.ClaimedKey(r)
		isKnown := slices.ContainsFunc(w.periods, func(p coverage.Run) bool { return p.Contains(run) })
		switch {
		case isKnown, key == nil:
		case !w.trusts(key):
			if name := base64.StdEncoding.EncodeToString(key); len(w.untrusted) < maxExcludedKeys && !slices.Contains(w.untrusted, name) {
				w.untrusted = append(w.untrusted, name)
			}
		case format.IsSignedWatermark(r, w.cluster):
			w.runs, w.periods = append(w.runs, run), coverage.Periods(append(w.periods, run))
		}
	}
	w.runs = coverage.JoinRuns(w.runs)
	w.periods = coverage.Periods(w.runs)
}

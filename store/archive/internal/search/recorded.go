package search

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/event"
)

// sameTime is how far apart events may have been received that one query asks about.
const sameTime = 10 * time.Second

// RecordedEvents returns the identities of those events that the archive has. Of a replayed one a row of another pipeline will
// do: it has no id of ours, and to insert the event would be to have it twice.
func (a *Archive) RecordedEvents(ctx context.Context, list []event.Event) (map[string]bool, error) {
	slices.SortFunc(list, func(a, b event.Event) int { return format.RowTime(&a).Compare(format.RowTime(&b)) })
	found := map[string]bool{}
	for len(list) > 0 {
		end := 1
		for end < len(list) && format.RowTime(&list[end]).Sub(format.RowTime(&list[end-1])) < sameTime {
			end++
		}
		if err := a.recordedTogether(ctx, list[:end], found); err != nil {
			return nil, err
		}
		list = list[end:]
	}
	return found, nil
}

func (a *Archive) recordedTogether(ctx context.Context, list []event.Event, found map[string]bool) error {
	isReplayed := map[string]bool{}
	for i := range list {
		isReplayed[list[i].Identity()] = list[i].Source == format.ReplaySource
	}
	first, last := format.RowTime(&list[0]), format.RowTime(&list[len(list)-1])
	filter := "(" + Filter(Query{}) + " or " + Filter(Query{KMS: true}) + ")"
	return a.Scan(ctx, first.Add(-time.Microsecond), last.Add(2*time.Microsecond), format.LogSource, filter, func(r format.Row) error {
		if _, err := format.ReadTime(r, format.FieldTime); err != nil {
			return err // not a row
		}
		e, err := format.FromRow(r)
		id := e.Identity() // whoever inserted the row chose its eventID field
		if anyRow, asked := isReplayed[id]; err == nil && asked && (anyRow || r[format.FieldEventID] == id) {
			found[id] = true
		}
		return nil
	})
}

// RowsOfBatch returns the identities of the events that the archive shows of a batch, and "" for its seal.
func (a *Archive) RowsOfBatch(ctx context.Context, e format.Envelope) (map[string]bool, error) {
	present := map[string]bool{}
	rest := " _stream:{log_source=~" + vlogs.Quote(format.LogSource+"|"+format.SealSource) + "} " + vlogs.Exactly(format.FieldBatch, e.Batch) + " | fields " + format.FieldBatch + ", " + format.FieldEventID
	return present, a.EachWindow(ctx, e.First, e.Last.Add(time.Microsecond), func(from, to time.Time) error {
		return a.Rows(ctx, vlogs.TimeFilter(from, to)+rest, func(r format.Row) error {
			present[r[format.FieldEventID]] = true
			return nil
		})
	})
}

// MissingGaps returns those rows that the archive does not show.
func (a *Archive) MissingGaps(ctx context.Context, rows map[string]format.Row) (map[string]format.Row, error) {
	if len(rows) == 0 {
		return nil, nil
	}
	missing, oldest := maps.Clone(rows), vlogs.LastTime
	for _, r := range rows {
		at, _ := format.ReadTime(r, format.FieldTime) // written by gapRows
		oldest = timing.Earliest(oldest, at)
	}
	return missing, a.Scan(ctx, oldest, time.Time{}, format.GapSource, `| uniq by ("`+strings.Join(format.GapKeyFields, `", "`)+`")`, func(r format.Row) error {
		delete(missing, format.GapKey(r))
		return nil
	})
}

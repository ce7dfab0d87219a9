package search

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// CompareChanges compares the change rows of a part of a chunk with the changes that follow from the events whose seal rows
// trusts accepts. It returns a TooLargeError if those would take too much memory.
func (a *Archive) CompareChanges(ctx context.Context, chunk timing.Range, part Part, o ChangeOptions, comparison *change.Comparison, trusts func(seal format.Row) (bool, error)) error {
	// The first row of a request has the request's time and ID, so it concerns no change at another time.
	relevant := "(" + wholeSeconds(chunk) + ` or !(revision:="1" operation:in(mint,revoke)))`
	err := a.Scan(ctx, chunk.From.Add(-attribution.CommitBefore), chunk.To.Add(attribution.CommitAfter), change.Source, relevant, func(r format.Row) error {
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
	part.MaxBytes = cmp.Or(part.MaxBytes, ComparisonBytes)
	held := budget{part: part, byGroup: map[uint64]int{}}
	admit := func(r *attribution.Record, row format.Fields) (bool, error) {
		group := groupOf(r)
		if !part.contains(group) {
			return false, nil
		}
		match.DropUncountedGroups(&r.Event)
		return true, held.charge(group, &r.Event, row)
	}
	q := Query{Start: chunk.From, End: chunk.To, countFirst: true, narrowing: a.withoutLoneNeighbors(chunk)}
	return signed.listAdmitted(ctx, q, o, admit, func(c *attribution.Change) error {
		if !cutOff || !format.DependsOnDayBefore(c, chunk.From.Truncate(timing.Day)) {
			comparison.AddChange(c)
		}
		return nil
	})
}

// withoutLoneNeighbors filters out the requests to mintlog around a chunk that share their audit ID with no write. They affect
// no change in the chunk, and in a flood they outnumber its own rows many times.
func (a *Archive) withoutLoneNeighbors(chunk timing.Range) string {
	wide := Widened(Query{Start: chunk.From, End: chunk.To})
	writes := a.within(wide.Start, wide.End, format.LogSource) + vlogs.Exactly(format.FieldResource, "secrets") + " verb:in(create,update,patch) " + InBatch
	sharesID := vlogs.Quote(format.FieldAuditID) + ":in(" + writes + " | fields " + vlogs.Quote(format.FieldAuditID) + ")"
	return " (" + wholeSeconds(chunk) + " or !" + vlogs.Exactly(format.FieldGroup, event.Group) + " or " + sharesID + ")"
}

// wholeSeconds selects the seconds that a range touches. Some log shippers cut the time of a request's stage to its second.
func wholeSeconds(r timing.Range) string {
	return vlogs.TimeFilter(r.From.Truncate(time.Second), r.To.Add(time.Second-1).Truncate(time.Second))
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

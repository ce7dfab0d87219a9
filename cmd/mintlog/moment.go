package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/timespec"
	"github.com/mintlog/mintlog/store/archive"
)

// A moment is a flag for a point in time, as it was written. Without a zone it is in the machine's.
type moment string

// Set reads what stands behind the flag.
func (m *moment) Set(text string) error {
	if _, err := timespec.Parse(text, time.Now()); err != nil {
		return err
	}
	*m = moment(text)
	return nil
}

// String is what was set.
func (m *moment) String() string { return string(*m) }

// Type is what the flag's help calls it.
func (m *moment) Type() string { return "time" }

// from is the point in time, seen from now; the zero time if nothing was set.
func (m *moment) from(now time.Time) time.Time {
	at, _ := timespec.Parse(string(*m), now)
	return at
}

// utc is a time as messages about logs have it, which flags take back.
func utc(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// bindRange adds the flags of a stretch of time.
func bindRange(flags *pflag.FlagSet, since, until *moment) {
	flags.Var(since, "since", "start of the time range, such as 90m, 30d, 02:00, yesterday, 2026-03-01 or 2026-03-01T12:00:00Z")
	flags.Var(until, "until", "end of the time range, in the same formats as --since; default: now")
}

// between asks for what was received in a stretch of time, seen from now.
func between(since, until moment, now time.Time) (archive.Query, error) {
	q := archive.Query{Start: since.from(now), End: until.from(now)}
	// In "--since 01:00 --until 03:00" at 01:43, the end has not come yet.
	if timespec.IsTimeOfDay(string(until)) && q.End.Before(q.Start) && (timespec.IsTimeOfDay(string(since)) || strings.HasPrefix(string(since), "today")) {
		q.End = q.End.AddDate(0, 0, 1)
	}
	if !q.End.IsZero() && !q.Start.Before(q.End) {
		return q, fmt.Errorf("--since %s must be before --until %s", since, until)
	}
	return q, nil
}

package main

import (
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/store/archive"
)

// A moment is a flag for a point in time.
type moment cli.TimeFlag

func (m *moment) Set(text string) error        { return (*cli.TimeFlag)(m).Set(text) }
func (m *moment) String() string               { return string(*m) }
func (m *moment) Type() string                 { return (*cli.TimeFlag)(m).Type() }
func (m *moment) from(now time.Time) time.Time { return (*cli.TimeFlag)(m).Time(now) }

var bindRange = cli.BindRange

// utc is a time as messages about logs have it, which flags take back.
func utc(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// between asks for what was received in a stretch of time, seen from now.
func between(since, until moment, now time.Time) (q archive.Query, err error) {
	q.Start, q.End, err = cli.Between(cli.TimeFlag(since), cli.TimeFlag(until), now)
	return q, err
}

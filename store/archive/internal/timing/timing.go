package timing

import (
	"cmp"
	"slices"
	"time"
)

// A Range includes from and excludes to. A zero from is an open start.
type Range struct{ From, To time.Time }

// EarliestKnown is Earliest, except that it ignores a zero time.
func EarliestKnown(a, b time.Time) time.Time { return Earliest(cmp.Or(a, b), cmp.Or(b, a)) }

// Earliest returns the earlier time.
func Earliest(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

// Latest returns the later time.
func Latest(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

// Day is a day in UTC, the unit in which VictoriaLogs stores and deletes rows.
const Day = 24 * time.Hour

package vlogs

import (
	"strconv"
	"time"
)

// Quote makes a LogsQL string of any value. LogsQL reads strings as Go does.
func Quote(s string) string { return strconv.Quote(s) }

// Exactly is the filter for the rows in which a field has exactly this value.
func Exactly(field, value string) string { return Quote(field) + ":=" + Quote(value) }

// The widest range of times that the archive is asked for: what its nanoseconds in 64 bits can hold.
var (
	firstTime = time.Date(1970, 1, 1, 0, 0, 0, 0, time.UTC)
	LastTime  = time.Date(2262, 1, 1, 0, 0, 0, 0, time.UTC)
)

// TimeFilter covers what is filed from start on and before end. Rows are filed under whole microseconds.
func TimeFilter(start, end time.Time) string {
	from, to := start.UTC().Truncate(time.Microsecond), end.UTC()
	if start.IsZero() || from.Before(firstTime) {
		from = firstTime
	}
	if end.IsZero() || to.After(LastTime) {
		to = LastTime
	}
	if to.Before(firstTime) {
		to = firstTime
	}
	const layout = "2006-01-02T15:04:05.000000000Z"
	return "_time:[" + from.Format(layout) + ", " + to.Format(layout) + ")"
}

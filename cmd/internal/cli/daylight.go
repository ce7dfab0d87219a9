package cli

import (
	"fmt"
	"slices"
	"time"
)

const offsetLayout = "-07:00"

// FormatTime formats t in a zone, and appends the offset if that zone's clocks show the same time twice.
func FormatTime(t time.Time, zone *time.Location, layout string) string {
	if t = t.In(zone); len(occurrences(wallClock(t), zone)) > 1 {
		layout += offsetLayout
	}
	return t.Format(layout)
}

// wallClock returns what the clocks of t's zone show, as if it were UTC.
func wallClock(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// occurrences returns when a zone's clocks show wall, earliest first: once, twice if they were set back, or never.
func occurrences(wall time.Time, zone *time.Location) (times []time.Time) {
	for _, near := range []time.Time{wall.Add(-day), wall.Add(day)} {
		_, offset := near.In(zone).Zone()
		if at := wall.Add(-time.Duration(offset) * time.Second).In(zone); wallClock(at).Equal(wall) {
			times = append(times, at)
		}
	}
	return slices.CompactFunc(times, time.Time.Equal)
}

// resolve returns the instant of a wall clock time. A skipped time is the instant at which the clocks jumped over it, and
// a date without a clock starts at its first midnight. A repeated time comes with a warning.
func resolve(wall time.Time, zone *time.Location, hasClock bool) (at time.Time, warning string) {
	switch times := occurrences(wall, zone); {
	case len(times) == 0:
		_, jump := wall.Add(-day).In(zone).ZoneBounds()
		return jump, ""
	case len(times) > 1 && hasClock:
		// Scripts written for 0.3.0 rely on time.Date's choice, which depends on the zone.
		at = time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour(), wall.Minute(), wall.Second(), wall.Nanosecond(), zone)
		return at, fmt.Sprintf("occurs twice, because the clocks are set back; using %s. Append the offset %s for the first or %s for the second.",
			at.Format(time.RFC3339), times[0].Format(offsetLayout), times[1].Format(offsetLayout))
	default:
		return times[0], ""
	}
}

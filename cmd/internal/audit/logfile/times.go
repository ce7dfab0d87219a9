package logfile

// Times, as log stores, their consoles and spreadsheets write them.

import (
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

var (
	errNoTime       = errors.New("must be a time with seconds and the year first, or a Unix time")
	errUnknownOrder = errors.New("has a date whose day and month can be confused; export it with the year first, or as JSON")
	errUnknownZone  = errors.New(`has a local time without its zone; export it in UTC (Kibana's dateFormat:tz), and end the column's name with " [UTC]"`)

	// zoneSuffix ends the name of a time column in the Azure portal.
	zoneSuffix = regexp.MustCompile(` \[[A-Za-z][^\]]*\]\s*$`)
	// dateAndClock captures the date, the separator, the clock and the zone.
	dateAndClock = regexp.MustCompile(`^(.+?)(T|,? | @ |_)(\d\d?:[\d:.,]+(?: [AP]M)?) ?(Z|UTC|[-+][\d:]+)?$`)
	dateLayouts  = []string{"2006-1-2", "2006/1/2", "1/2/2006", "2/1/2006", "1-2-2006", "2-1-2006", "2.1.2006", "Jan 2, 2006", "2 Jan 2006", "2-Jan-2006"}
	clockLayouts = []string{"15:04:05", "3:04:05 PM", "15:04:05Z07:00", "15:04:05Z0700", "15:04:05Z07"}
)

// parseTime takes a time without a zone for UTC, unless a browser formatted it or its column names another zone.
func parseTime(text, column string) (time.Time, error) {
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t.UTC(), nil
	}
	const lastYear = 2262 // a later Unix time is a placeholder, and would extend the period of its log
	if t, ok := cli.ParseUnix(text); ok && t.Year() <= lastYear {
		return t.UTC(), nil
	}
	parts := dateAndClock.FindStringSubmatch(strings.ReplaceAll(strings.ToUpper(text), "\u202f", " ")) // browsers put it before AM
	if parts == nil {
		return time.Time{}, errNoTime
	}
	zone, columnZone := parts[4], strings.TrimSpace(zoneSuffix.FindString(column))
	dates, clocks := timeReadings(parts[1], dateLayouts), timeReadings(parts[3]+strings.TrimSuffix(zone, "UTC"), clockLayouts)
	mayBeLocal := strings.ContainsAny(parts[2], ",@") || columnZone != ""
	switch {
	case len(dates) == 0, len(clocks) == 0:
		return time.Time{}, errNoTime
	case !dates[0].Equal(dates[len(dates)-1]):
		return time.Time{}, errUnknownOrder
	case mayBeLocal && zone == "" && !strings.EqualFold(columnZone, "[UTC]"):
		return time.Time{}, errUnknownZone
	}
	midnight := time.Date(0, time.January, 1, 0, 0, 0, 0, time.UTC) // of the day that a clock without a date gets
	return dates[0].Add(clocks[0].Sub(midnight)), nil
}

func timeReadings(text string, layouts []string) (readings []time.Time) {
	for _, layout := range layouts {
		if t, err := time.Parse(layout, text); err == nil {
			readings = append(readings, t)
		}
	}
	return readings
}

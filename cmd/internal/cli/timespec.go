package cli

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// ErrInvalidTime is returned for text that is not a supported spelling.
var ErrInvalidTime = errors.New("must be a time such as 90m, 30d, 02:00, yesterday, 2026-03-01, 2026-03-01 14:30 or 2026-03-01T12:00:00Z")

// ParseTime returns the time that text means at now. Without a zone it is in now's zone. A time of day, or a date without a
// year, is its most recent occurrence. Ambiguous spellings such as 03/02/2026 are rejected.
func ParseTime(text string, now time.Time) (time.Time, error) {
	at, _, err := parseWithWarning(text, now)
	return at, err
}

func parseWithWarning(text string, now time.Time) (at time.Time, warning string, err error) {
	text = strings.Join(strings.Fields(text), " ")
	if ago, ok := parseAgo(text); ok {
		return now.Add(-ago), "", nil
	}
	if at, ok := ParseUnix(text); ok {
		return at, "", nil
	}
	text = strings.ToUpper(text)
	if wall, ok := parseLocal(text, now); ok {
		at, warning = resolve(wall, now.Location(), hasClock.MatchString(text))
		return at, warning, nil
	}
	text, zone, err := cutZone(text, now)
	if err != nil {
		return time.Time{}, "", err
	}
	if wall, ok := parseLocal(text, now.In(zone)); ok {
		at, warning = resolve(wall, zone, true)
		return at, warning, nil
	}
	return time.Time{}, "", ErrInvalidTime
}

// IsTimeOfDay reports whether text is a clock time without a date.
func IsTimeOfDay(text string) bool { return timeOfDay.MatchString(text) }

var (
	timeOfDay    = regexp.MustCompile(`(?i)^\s*\d{1,2}(:\d\d|\s*[ap]m)`)
	hasClock     = regexp.MustCompile(`\d(:|T)\d|\d ?[AP]M`)
	durationTerm = regexp.MustCompile(`^(\d*\.?\d+) ?([a-zµ]+) ?`)
	unixTime     = regexp.MustCompile(`^@?(\d{10})(\d{3}|\d{6}|\d{9})?(?:\.(\d*))?$`)
	zoneOffset   = regexp.MustCompile(` ?(?:UTC|GMT)?([+-])([01]?\d)(?::?([0-5]\d))?(?: [A-Z]{3,5})?( \d{4})?$`)
	zoneName     = regexp.MustCompile(`(\d|\d ?[AP]M) ?(Z|[A-Z]{3,5})( \d{4})?$`)
	weekday      = regexp.MustCompile(`^(MON|TUE|WED|THU|FRI|SAT|SUN)[A-Z]*,? `)
)

const day = 24 * time.Hour

var units = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "ms": time.Millisecond,
	"s": time.Second, "sec": time.Second, "second": time.Second,
	"m": time.Minute, "min": time.Minute, "minute": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hour": time.Hour,
	"d": day, "day": day, "w": 7 * day, "week": 7 * day, "mo": 30 * day, "month": 30 * day, "y": 365 * day, "year": 365 * day,
}

// parseAgo reads 1.5h, 1d12h, -1h, now-1h and "2 hours ago". It rejects 1M, which is a month in some tools and a minute
// in others.
func parseAgo(text string) (time.Duration, bool) {
	if text == "0" || strings.EqualFold(text, "now") {
		return 0, true
	}
	if strings.Contains(text, "M") {
		return 0, false
	}
	text = strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(strings.ToLower(text), "now-"), "-"), " ago")
	for total := 0.0; ; {
		term := durationTerm.FindStringSubmatch(text)
		if term == nil {
			return 0, false
		}
		unit, known := units[term[2]]
		if !known {
			unit, known = units[strings.TrimSuffix(term[2], "s")]
		}
		number, err := strconv.ParseFloat(term[1], 64)
		if total += number * float64(unit); !known || err != nil || total >= 1<<63 {
			return 0, false
		}
		if text = text[len(term[0]):]; text == "" {
			return time.Duration(total), true
		}
	}
}

// ParseUnix reads seconds, milliseconds, microseconds or nanoseconds since 1970.
func ParseUnix(text string) (time.Time, bool) {
	match := unixTime.FindStringSubmatch(text)
	if match == nil {
		return time.Time{}, false
	}
	seconds, _ := strconv.ParseInt(match[1], 10, 64)
	nanoseconds, _ := strconv.ParseInt((match[2] + match[3] + "000000000")[:9], 10, 64)
	return time.Unix(seconds, nanoseconds), true
}

// cutZone removes the zone from text. Abbreviations are ambiguous, so only UTC's and those of now's zone are accepted.
func cutZone(text string, now time.Time) (string, *time.Location, error) {
	if match := zoneOffset.FindStringSubmatch(text); match != nil && strings.ContainsAny(text[:len(text)-len(match[0])], ":TM") {
		hours, _ := strconv.Atoi(match[1] + match[2])
		minutes, _ := strconv.Atoi(match[1] + "0" + match[3])
		return zoneOffset.ReplaceAllString(text, "$4"), time.FixedZone("", hours*3600+minutes*60), nil
	}
	match := zoneName.FindStringSubmatch(text)
	if match == nil {
		return "", nil, ErrInvalidTime
	}
	text = zoneName.ReplaceAllString(text, "$1$3")
	if match[2] == "Z" || match[2] == "UTC" || match[2] == "GMT" {
		return text, time.UTC, nil
	}
	for months := 0; months < 12; months += 3 {
		if name, offset := now.AddDate(0, -months, 0).Zone(); name == match[2] {
			return text, time.FixedZone(name, offset), nil
		}
	}
	if _, ok := parseLocal(text, now); !ok {
		return "", nil, ErrInvalidTime
	}
	return "", nil, fmt.Errorf("the zone %s must be written as an offset, such as +01:00", match[2])
}

var (
	clockLayouts = []string{"15:04:05", "15:04", "3PM", "3 PM", "3:04PM", "3:04 PM", "3:04:05PM", "3:04:05 PM"}
	dateLayouts  = []string{
		"2006-1-2", "2006/1/2", "20060102", "2.1.2006", "2/Jan/2006", "2 Jan 2006", "2 January 2006",
		"Jan 2 2006", "Jan 2, 2006", "January 2 2006", "January 2, 2006", "Jan 2", "January 2", "2 Jan", "2 January",
	}
)

// parseLocal reads upper-case text without a zone, and returns the wall clock as if it were UTC.
func parseLocal(text string, now time.Time) (time.Time, bool) {
	now = wallClock(now)
	text = weekday.ReplaceAllString(text, "")
	text = strings.NewReplacer("TODAY", now.Format(time.DateOnly), "YESTERDAY", now.AddDate(0, 0, -1).Format(time.DateOnly)).Replace(text)
	for _, layout := range clockLayouts {
		if clock, err := time.Parse(layout, text); err == nil {
			at := onDay(now, clock)
			if at.After(now) {
				at = onDay(now.AddDate(0, 0, -1), clock)
			}
			return at, true
		}
	}
	for _, layout := range layoutsWithDate() {
		at, err := time.ParseInLocation(layout, text, now.Location())
		if err != nil {
			continue
		}
		for year := now.Year(); !strings.Contains(layout, "2006"); year-- {
			if at, err := time.ParseInLocation("2006 "+layout, fmt.Sprint(year, " ", text), now.Location()); err == nil && !at.After(now) {
				return at, true
			}
		}
		return at, true
	}
	return time.Time{}, false
}

func onDay(date, clock time.Time) time.Time {
	return time.Date(date.Year(), date.Month(), date.Day(), clock.Hour(), clock.Minute(), clock.Second(), clock.Nanosecond(), date.Location())
}

func layoutsWithDate() []string {
	layouts := []string{"2006-01", "20060102T150405", "2006-01-02T15-04-05", "Jan 2 15:04:05 2006", "Jan 2 3:04:05 PM 2006"}
	for _, date := range dateLayouts {
		layouts = append(layouts, date)
		for _, separator := range []string{" ", "T", ", ", " @ ", ":"} {
			for _, clock := range clockLayouts {
				layouts = append(layouts, date+separator+clock)
			}
		}
	}
	return layouts
}

// UTC is a time as messages about logs have it, which flags take back.
func UTC(t time.Time) string { return t.UTC().Format(time.RFC3339) }

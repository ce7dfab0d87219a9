package adopt

import (
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

const day = 24 * time.Hour

// longestPause returns the most time between two days on which a schedule runs. It returns 0 if the schedule is invalid,
// which kube-apiserver reports, or if it never runs.
func longestPause(schedule string) (longest time.Duration) {
	if strings.HasSuffix(schedule, " * * *") {
		return day
	}
	parsed, err := cron.ParseStandard(schedule)
	if err != nil {
		return 0
	}
	// Eight years have two leap days. The start is fixed, so that a schedule always has the same result.
	start := time.Date(2024, time.January, 1, 0, 0, 0, 0, time.UTC)
	end := start.AddDate(8, 0, 0)
	for run := parsed.Next(start); !run.IsZero() && run.Before(end); {
		today := run.Truncate(day)
		next := parsed.Next(run)
		if next.Truncate(day).Equal(today) {
			next = parsed.Next(today.Add(day - time.Second))
		}
		if next.IsZero() {
			break
		}
		longest, run = max(longest, next.Truncate(day).Sub(today)), next
	}
	return longest
}

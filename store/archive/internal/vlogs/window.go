package vlogs

import (
	"context"
	"errors"
	"regexp"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/timing"
)

// These replace the open ends of a range that has to be split, if VictoriaLogs does not report its retention.
var oldestWindow = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)

const defaultFutureRetention = 2 * timing.Day

var maxRangePattern = regexp.MustCompile(`-search\.maxQueryTimeRange=([0-9hms.]+)`)

// maxRangeOf returns the limit that VictoriaLogs names when it rejects a query's time range, and 0 for any other error.
func maxRangeOf(err error) time.Duration {
	var status *StatusError
	if !errors.As(err, &status) {
		return 0
	}
	match := maxRangePattern.FindStringSubmatch(status.text)
	if match == nil {
		return 0
	}
	limit, _ := time.ParseDuration(match[1])
	return limit.Truncate(time.Second)
}

// EachWindow calls query for the range [start, end), where a zero time is an open end. If VictoriaLogs rejects the range
// as too long, it calls query for consecutive windows that fit, newest first.
func (a *Client) EachWindow(ctx context.Context, start, end time.Time, query func(from, to time.Time) error) error {
	err := query(start, end)
	limit := maxRangeOf(err)
	if limit == 0 {
		return err
	}
	kept, _ := a.ReadRetention(ctx) // unknown in a cluster and behind some proxies
	now := time.Now()
	if start = timing.Latest(start, oldestWindow); kept.Past > 0 {
		start = timing.Latest(start, now.Add(-kept.Past-2*timing.Day))
	}
	if newest := now.Add(max(kept.Future, defaultFutureRetention) + timing.Day); end.IsZero() || end.After(newest) {
		end = newest
	}
	for end.After(start) {
		from := timing.Latest(start, end.Add(-time.Nanosecond).Truncate(limit))
		if err := query(from, end); err != nil {
			return err
		}
		end = from
	}
	return nil
}

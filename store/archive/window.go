package archive

import (
	"context"
	"errors"
	"regexp"
	"time"
)

const oneDay = 24 * time.Hour

// These replace the open ends of a range that has to be split, if VictoriaLogs does not report its retention.
var oldestWindow = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)

const defaultFutureRetention = 2 * oneDay

var maxRangePattern = regexp.MustCompile(`-search\.maxQueryTimeRange=([0-9hms.]+)`)

// maxRangeOf returns the limit that VictoriaLogs names when it rejects a query's time range, and 0 for any other error.
func maxRangeOf(err error) time.Duration {
	var status *statusError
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

// eachWindow calls query for the range [start, end), where a zero time is an open end. If VictoriaLogs rejects the range
// as too long, it calls query for consecutive windows that fit, newest first.
func (a *Archive) eachWindow(ctx context.Context, start, end time.Time, query func(from, to time.Time) error) error {
	err := query(start, end)
	limit := maxRangeOf(err)
	if limit == 0 {
		return err
	}
	kept, _ := a.retention(ctx) // unknown in a cluster and behind some proxies
	now := time.Now()
	if start = latest(start, oldestWindow); kept.past > 0 {
		start = latest(start, now.Add(-kept.past-2*oneDay))
	}
	if newest := now.Add(max(kept.future, defaultFutureRetention) + oneDay); end.IsZero() || end.After(newest) {
		end = newest
	}
	for end.After(start) {
		from := latest(start, end.Add(-time.Nanosecond).Truncate(limit))
		if err := query(from, end); err != nil {
			return err
		}
		end = from
	}
	return nil
}

// scan streams this cluster's rows of one log source in [start, end) that pass the rest of a LogsQL query. Pipes in that
// rest apply to each window separately.
func (a *Archive) scan(ctx context.Context, start, end time.Time, source, rest string, handle func(row) error) error {
	return a.eachWindow(ctx, start, end, func(from, to time.Time) error {
		return a.rows(ctx, a.within(from, to, source)+rest, handle)
	})
}

package archive

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"time"
)

// A retention is which times VictoriaLogs takes. Zero durations are unknown or without bound.
type retention struct {
	past, backfill, future time.Duration
}

// takes reports whether a row of a time is taken now. VictoriaLogs counts retention in whole days of UTC.
func (r retention) takes(t, now time.Time) bool {
	const day = 24 * time.Hour
	now = now.UTC()
	if t.Before(firstTime) || !t.Before(lastTime) {
		return false
	}
	if r.hasExpired(t, now) {
		return false
	}
	if r.backfill > 0 && t.Before(now.Add(-r.backfill)) {
		return false
	}
	return r.future == 0 || t.Before(now.Add(r.future).Truncate(day).Add(day))
}

var flags = regexp.MustCompile(`flag\{name="(\w+)", value="([^"]*)"`)

// retention reads from VictoriaLogs' metrics how it was configured. Behind a proxy that does not show them the bounds
// stay unknown.
func (a *Archive) retention(ctx context.Context) (retention, error) {
	answer, err := a.ask(ctx, "read the retention of VictoriaLogs", "/metrics", http.Header{}, nil)
	if err != nil {
		return retention{}, err
	}
	defer answer.Body.Close()
	var r retention
	bounds := map[string]*time.Duration{"retentionPeriod": &r.past, "maxBackfillAge": &r.backfill, "futureRetention": &r.future}
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		return retention{}, fmt.Errorf("read the retention of VictoriaLogs: %w", err)
	}
	for _, flag := range flags.FindAllStringSubmatch(string(text), -1) {
		if flag[1] == "storageNode" && flag[2] != "" {
			return retention{}, nil // vlinsert or vlselect, which show defaults: only the storage nodes enforce a retention
		}
		if bound := bounds[flag[1]]; bound != nil {
			*bound = parseAge(flag[2])
		}
	}
	return r, nil
}

// Retention is how long VictoriaLogs, if it answers queries, keeps what it is given; 0: it does not say.
func (a *Archive) Retention(ctx context.Context) (time.Duration, error) {
	if _, err := a.collect(ctx, "_time:1s | limit 1"); err != nil {
		return 0, err
	}
	bounds, _ := a.retention(ctx) // a proxy may not show it
	return bounds.past, nil
}

var ageTerm = regexp.MustCompile(`^([0-9.]+)(ms|[smhdwMy]|$)`)

// parseAge reads a duration flag of VictoriaLogs, such as 12M or 1d12h. A bare number counts months of 31 days. It
// returns 0, meaning unknown, for anything else.
func parseAge(s string) time.Duration {
	units := map[string]time.Duration{
		"ms": time.Millisecond, "s": time.Second, "m": time.Minute, "h": time.Hour,
		"d": oneDay, "w": 7 * oneDay, "M": 31 * oneDay, "": 31 * oneDay, "y": 365 * oneDay,
	}
	var total float64
	for s != "" {
		term := ageTerm.FindStringSubmatch(s)
		if term == nil {
			return 0
		}
		n, err := strconv.ParseFloat(term[1], 64)
		if total += n * float64(units[term[2]]); err != nil || total > 1<<62 {
			return 0
		}
		s = s[len(term[0]):]
	}
	return time.Duration(total)
}

// hasExpired reports whether VictoriaLogs has deleted the day of a valid time.
func (r retention) hasExpired(t, now time.Time) bool {
	return r.past > 0 && !t.Before(firstTime) && t.Before(now.UTC().Add(-r.past).Truncate(oneDay))
}

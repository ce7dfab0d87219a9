package vlogs

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/timing"
)

// A Retention is which times VictoriaLogs takes. Zero durations are unknown or without bound.
type Retention struct {
	Past, Backfill, Future time.Duration
}

// Takes reports whether a row of a time is taken now. VictoriaLogs counts retention in whole days of UTC.
func (r Retention) Takes(t, now time.Time) bool {
	const day = 24 * time.Hour
	now = now.UTC()
	if t.Before(firstTime) || !t.Before(LastTime) {
		return false
	}
	if r.HasExpired(t, now) {
		return false
	}
	if r.Backfill > 0 && t.Before(now.Add(-r.Backfill)) {
		return false
	}
	return r.Future == 0 || t.Before(now.Add(r.Future).Truncate(day).Add(day))
}

var flags = regexp.MustCompile(`flag\{name="(\w+)", value="([^"]*)"`)

// ReadRetention reads from VictoriaLogs' metrics how it was configured. Behind a proxy that does not show them the bounds
// stay unknown.
func (a *Client) ReadRetention(ctx context.Context) (Retention, error) {
	answer, err := a.ask(ctx, "read the retention of VictoriaLogs", "/metrics", http.Header{}, nil)
	if err != nil {
		return Retention{}, err
	}
	defer answer.Body.Close()
	var r Retention
	bounds := map[string]*time.Duration{"retentionPeriod": &r.Past, "maxBackfillAge": &r.Backfill, "futureRetention": &r.Future}
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		return Retention{}, fmt.Errorf("read the retention of VictoriaLogs: %w", err)
	}
	for _, flag := range flags.FindAllStringSubmatch(string(text), -1) {
		if flag[1] == "storageNode" && flag[2] != "" {
			return Retention{}, nil // vlinsert or vlselect, which show defaults: only the storage nodes enforce a retention
		}
		if bound := bounds[flag[1]]; bound != nil {
			*bound = parseAge(flag[2])
		}
	}
	return r, nil
}

var ageTerm = regexp.MustCompile(`^([0-9.]+)(ms|[smhdwMy]|$)`)

// parseAge reads a duration flag of VictoriaLogs, such as 12M or 1d12h. A bare number counts months of 31 days. It
// returns 0, meaning unknown, for anything else.
func parseAge(s string) time.Duration {
	units := map[string]time.Duration{
		"ms": time.Millisecond, "s": time.Second, "m": time.Minute, "h": time.Hour,
		"d": timing.Day, "w": 7 * timing.Day, "M": 31 * timing.Day, "": 31 * timing.Day, "y": 365 * timing.Day,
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

// HasExpired reports whether VictoriaLogs has deleted the day of a valid time.
func (r Retention) HasExpired(t, now time.Time) bool {
	return r.Past > 0 && !t.Before(firstTime) && t.Before(now.UTC().Add(-r.Past).Truncate(timing.Day))
}

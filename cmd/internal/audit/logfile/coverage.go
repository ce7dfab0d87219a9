package logfile

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/coverage"
)

// A log may be silent for a while. Between these bounds, it is allowed ten times its mean interval between events.
const shortestHole, longestSilence = time.Minute, time.Hour

// idleSilence is how long a kube-apiserver without clients can log nothing under a policy that records Secrets but not
// leases: it renews its own watches every five to ten minutes.
const idleSilence = 11 * time.Minute

// rotatedName matches the names that kube-apiserver and logrotate give a file when they start the next.
var rotatedName = regexp.MustCompile(`-\d{4}-\d\d-\d\dT[\d.-]+\.|\.log[.-]\d`)

// A period is a stretch of time for which files have events.
type period struct {
	first, last         time.Time
	firstPath, lastPath string
	silence             time.Duration // that does not mean that events are missing
	mayBeIdle           bool          // the last file may still be its server's current one
}

func periodOf(r *Result) period {
	mean := longestSilence
	if r.Events > 1 {
		mean = r.Last.Sub(r.First) / time.Duration(r.Events-1)
	}
	mayBeIdle := !r.logsLeases && !rotatedName.MatchString(filepath.Base(r.Path))
	return period{r.First, r.Last, r.Path, r.Path, min(max(10*min(mean, longestSilence), shortestHole), longestSilence), mayBeIdle}
}

// extend adds a period that starts no earlier than those before it.
func extend(periods []period, next period) []period {
	if len(periods) == 0 {
		return []period{next}
	}
	p := &periods[len(periods)-1]
	if next.first.Sub(p.last) > max(p.silence, next.silence) {
		return append(periods, next)
	}
	if next.last.After(p.last) {
		p.last, p.lastPath, p.silence, p.mayBeIdle = next.last, next.lastPath, next.silence, next.mayBeIdle
	}
	return periods
}

// coverageOf returns what the files cannot speak for between two times. Without from, the range is the period of the files;
// otherwise a zero until means now.
func coverageOf(results []*Result, from, until, now time.Time) coverage.Coverage {
	var c coverage.Coverage
	var files []*Result
	for _, r := range results {
		if r.isDamaged() {
			c.Exclude(coverage.Span{Cause: coverage.Unreadable, Detail: fmt.Sprintf("%q cannot be read in full", r.Path)})
		} else if cause, remedy := r.unread(); cause != "" {
			c.Exclude(coverage.Span{Cause: coverage.Unreadable, Detail: fmt.Sprintf("%q %s", r.Path, cause), Remedy: remedy})
		}
		if r.Events > 0 && !r.First.IsZero() {
			files = append(files, r)
		}
	}
	if len(files) == 0 {
		return c
	}
	slices.SortFunc(files, func(a, b *Result) int { return cmp.Or(a.First.Compare(b.First), a.Last.Compare(b.Last)) })
	files = slices.CompactFunc(files, func(a, b *Result) bool { return a.First.Equal(b.First) && a.Last.Equal(b.Last) }) // copies
	var all []period
	for _, r := range files {
		all = extend(all, periodOf(r))
	}
	missing := func(from, until time.Time, detail string) {
		c.Exclude(coverage.Span{Cause: coverage.MissingFile, From: from, Until: until, Detail: detail, Remedy: "Add the files of that period."})
	}
	first, last := all[0], all[len(all)-1]
	if !from.IsZero() && first.first.Sub(from) > first.silence || !until.IsZero() && !until.After(first.first) {
		missing(time.Time{}, first.first, "no file has events before "+cli.UTC(first.first))
	}
	if until.After(now) || until.IsZero() && !from.IsZero() {
		until = now
	}
	if from.After(last.last) || until.Sub(last.last) > last.silence {
		missing(last.last, time.Time{}, "no file has events after "+cli.UTC(last.last))
	}
	for i := 1; i < len(all); i++ {
		missing(all[i-1].last, all[i].first, "no file has events between "+cli.UTC(all[i-1].last)+" and "+cli.UTC(all[i].first))
	}
	for _, log := range serverLogs(files) {
		excludeShorter(&c, log, all)
	}
	return c
}

func (r *Result) isDamaged() bool {
	return r.Err != nil || r.Relevant > 0 || !r.InDirectory && r.NotAnAuditLog() != nil
}

// serverLogs groups files, which are sorted by their start, into the logs of single kube-apiservers: the files of one server
// follow each other, so files that overlap are of different servers. An export of a cloud or log store mixes all servers.
func serverLogs(files []*Result) (logs [][]period) {
	for _, r := range files {
		if slices.Contains([]envelope.Format{envelope.CloudWatch, envelope.AKS, envelope.GKE, Structure, Table}, r.Shape.Format) {
			continue
		}
		best, bestEnd, bestNear := -1, time.Time{}, false
		for i, log := range logs {
			end := log[len(log)-1]
			near := filepath.Dir(end.lastPath) == filepath.Dir(r.Path)
			if end.last.Sub(r.First) < shortestHole && (best < 0 || near && !bestNear || near == bestNear && end.last.After(bestEnd)) {
				best, bestEnd, bestNear = i, end.last, near
			}
		}
		if best < 0 {
			best, logs = len(logs), append(logs, nil)
		}
		logs[best] = extend(logs[best], periodOf(r))
	}
	if len(logs) < 2 {
		return nil
	}
	return logs
}

// excludeShorter records where other files have events and one server's log has none.
func excludeShorter(c *coverage.Coverage, log, all []period) {
	for i := 0; i <= len(log); i++ {
		var before, after period
		var detail string
		if i > 0 {
			before = log[i-1]
			detail = fmt.Sprintf("%q ends at %s, before the logs of other kube-apiservers", before.lastPath, cli.UTC(before.last))
		}
		if i < len(log) {
			after = log[i]
			detail = fmt.Sprintf("%q starts at %s, after the logs of other kube-apiservers", after.firstPath, cli.UTC(after.first))
		}
		silence := max(before.silence, after.silence)
		if i == len(log) && before.mayBeIdle {
			silence = max(silence, idleSilence)
		}
		for _, p := range all {
			from, until := slices.MaxFunc([]time.Time{before.last, p.first}, time.Time.Compare), p.last
			if i < len(log) && after.first.Before(until) {
				until = after.first
			}
			if until.Sub(from) > silence {
				c.Exclude(coverage.Span{Cause: coverage.ShorterLog, From: from, Until: until, Detail: detail, Remedy: "Add that server's other files."})
			}
		}
	}
}

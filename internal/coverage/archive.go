package coverage

import (
	"fmt"
	"time"

	"github.com/mintlog/mintlog/store/gap"
)

const (
	day = 24 * time.Hour
	// shortestRetention is the smallest -retentionPeriod that VictoriaLogs accepts.
	shortestRetention = day
)

// An Archive is what is known about the extent of an archive. Zero values are unknown.
type Archive struct {
	Now       time.Time
	Retention time.Duration
	Oldest    time.Time // of its rows
	Newest    time.Time // it has no sealed rows after this time
	Removed   []Span    // of batches that it lacks, oldest first
	Installed time.Time // when the mintlog-seals ConfigMap was created
	Gaps      []gap.Gap // closed ones are ignored

	Watermarks Watermarks
	Lost       []LostProbes
	Patience   time.Duration // how long probes may take to arrive; with 0, all time after the newest one is not covered
}

// KeptFrom returns the start of the oldest day that a retention keeps. VictoriaLogs deletes whole UTC days.
func KeptFrom(now time.Time, retention time.Duration) time.Time {
	return now.UTC().Add(-retention).Truncate(day)
}

// Start returns the span before the time from which the archive can be complete.
func (a Archive) Start() Span {
	expired := Span{
		Cause: Retention, Until: KeptFrom(a.Now, a.Retention),
		Detail: fmt.Sprintf("VictoriaLogs keeps %g days", a.Retention.Round(day/4).Hours()/24),
		Remedy: "Search older audit logs with mintlog who --log, and raise -retentionPeriod to keep more.",
	}
	if a.Retention == 0 {
		expired.Until = KeptFrom(a.Now, shortestRetention)
		expired.Detail = "VictoriaLogs has no earlier rows and does not report its retention"
		if !a.Oldest.IsZero() && a.Oldest.Before(expired.Until) {
			expired.Until = a.Oldest.UTC().Truncate(day)
		}
	}
	before := Span{Cause: BeforeArchive, Until: a.Installed, Detail: "mintlog was installed later"}
	switch {
	case a.Installed.IsZero() && a.Oldest.IsZero():
		return Span{Cause: BeforeArchive, Detail: "the archive has no rows of this cluster", Remedy: "Check --victorialogs and --cluster."}
	case a.Installed.IsZero(), !a.Oldest.IsZero() && a.Oldest.Before(a.Installed):
		before.Until, before.Detail = a.Oldest, "the archive has no earlier rows"
	}
	if before.Until.After(expired.Until) {
		return before
	}
	return expired
}

// Coverage returns what the archive can speak for between two times of reception. A zero bound is open.
func (a Archive) Coverage(from, until time.Time) Coverage {
	c := Coverage{From: from, Until: until}
	c.Exclude(a.Start())
	holes, _ := a.Unprobed()
	for _, g := range append(holes, a.Gaps...) {
		if g.Open() {
			c.Exclude(OfGap(g))
		}
	}
	for i := 0; i < len(a.Removed); i++ {
		span := a.Removed[i]
		for ; i+1 < len(a.Removed) && a.Removed[i+1].From.Equal(span.Until); i++ { // consecutive days
			span.Until = a.Removed[i+1].Until
		}
		c.Exclude(span)
	}
	return c
}

const behindRemedy = "Try again later; if it persists, run mintlog doctor."

// OfGap returns the times of reception that the requests lost in an open gap can have.
func OfGap(g gap.Gap) Span {
	s := Span{Cause: OpenGap, Detail: fmt.Sprintf("an open gap in %q (%s)", g.Source, Reason(g)), Remedy: "Run mintlog gaps.", Namespace: g.Namespace}
	s.From, s.Until = g.Window()
	if IsHole(g) { // its bounds are times of reception already
		s = holeSpan(g.From, g.Until)
		s.Detail += fromNode(g)
	}
	if IsUnlogged(g) {
		s = unloggedSpan(g)
	}
	if !g.AcceptedAt.IsZero() {
		s.Cause, s.Detail, s.Remedy = AcceptedGap, fmt.Sprintf("an accepted gap in %q (%s; accepted: %s)", g.Source, Reason(g), g.AcceptedReason), ""
	}
	return s
}

// Reason says why a gap exists, and whose events it lacks if that is known.
func Reason(g gap.Gap) string {
	if g.Namespace != "" {
		return g.Reason + ", in namespace " + g.Namespace
	}
	return g.Reason + fromNode(g)
}

func fromNode(g gap.Gap) string {
	if g.Node == "" {
		return ""
	}
	return ", on node " + g.Node
}

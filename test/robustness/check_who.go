package main

import (
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/attribution"
)

// A whoCount says how who accounted for changes.
type whoCount struct {
	FromArchive, FromHistory int // in its output
	NotCovered               int // only inside a span that it reports
}

func (c *whoCount) add(other whoCount) {
	c.FromArchive += other.FromArchive
	c.FromHistory += other.FromHistory
	c.NotCovered += other.NotCovered
}

// checkWho requires each acknowledged change of an account to be in who's output or inside a reported span.
func (r *Record) checkWho(account int, out whoOutput, v *Verdict) {
	for _, a := range r.Answers {
		if a.Account == account && a.done() {
			v.accountFor(r.Accounts[account].Credential, a, out, r.lost(a.Server, a) || r.erased(a))
		}
	}
}

// accountFor counts one change. A span alone excuses nothing, because one can cover a whole day: the change must also be
// one that an injected fault can have destroyed.
func (v *Verdict) accountFor(credential string, a Answer, out whoOutput, destroyed bool) {
	problem := func(report func(string, ...any), text string) {
		report("%s: the acknowledged %s by %s at %s (audit id %s) %s", credential, a.Operation, a.Caller, a.Began.UTC().Format(time.RFC3339Nano), a.AuditID, text)
	}
	var archived, failed bool
	var history *whoRow
	for _, row := range out.rows {
		switch {
		case row.Source == "History":
			if row.OperationID == a.ID {
				history = &row
			}
		case row.AuditID != a.AuditID || row.What != string(a.Operation) || row.Who != a.Caller.Person:
		case row.ActingAs != a.Caller.As && !(destroyed && row.ActingAs == ""): // RequestReceived has no impersonated user
		case row.Effect == attribution.EffectFailed:
			failed = true
		default:
			archived = archived || row.Effect == attribution.EffectDone || row.Effect == attribution.EffectUndone ||
				destroyed && row.Effect == attribution.EffectUnknown
		}
	}
	// A span that lasts until now reports a delay, and the change is still expected.
	inSpan := slices.ContainsFunc(out.spans, func(s span) bool { return !s.until.IsZero() && s.touches(a) })
	switch {
	case history != nil && history.Who != "" && (Caller{history.Who, history.ActingAs}).Effective() != a.Caller.Effective():
		problem(v.wrong, "is attributed to "+history.Who+" by who")
	case archived:
		v.Who.FromArchive++
	case !destroyed:
		problem(v.missing, "has no archived row in who's output, and no fault explains that")
	case history != nil:
		v.Who.FromHistory++
	case failed:
		problem(v.missing, "is called failed by who")
	case inSpan:
		v.Who.NotCovered++
	default:
		problem(v.missing, "is neither in who's output nor in a span that it reports as not covered")
	}
}

const (
	// spanLead is how long before a loss its span may start. Gaps allow five minutes for ingest, and more for slow requests.
	spanLead = 10 * time.Minute
	// spanTrail is how long after a loss its span may end.
	spanTrail = 2 * time.Minute
)

// unexplainedSpans returns the spans that start or end where nothing was lost. kept is the start of the retention.
func unexplainedSpans(spans []span, faults []Suffered, kept time.Time) (lines []string) {
	losses := []span{{until: kept.Add(time.Second)}} // spans are rounded to seconds
	for _, f := range faults {
		loss := span{from: f.Began.Add(-spanLead), until: f.Ended.Add(spanTrail)}
		switch {
		case f.Kind == empty, f.Kind == lose, f.Kind == reinstall:
			loss.from = time.Time{}
		case f.Kind == restoreArchive: // only the day of a lost batch is known
			loss.from = loss.from.Truncate(day).Add(-spanLead)
		case f.Kind == loseAndReplay, f.Kind == changePolicy, f.Kind == fill && f.Of == "log", f.Kind == kill && strings.HasPrefix(f.Of, "kube-apiserver"):
		default:
			continue
		}
		losses = append(losses, loss)
	}
	slices.SortFunc(losses, func(a, b span) int { return a.from.Compare(b.from) })
	for _, s := range spans {
		explained := s.from // up to here
		for _, loss := range losses {
			if loss.contains(explained) {
				explained = loss.until
			}
		}
		if s.until.IsZero() || explained.Before(s.until) || explained.Equal(s.from) {
			lines = append(lines, s.line)
		}
	}
	return lines
}

package coverage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/gap"
)

// A SavedLog is what some audit log files show about the time and the servers that they are from.
type SavedLog struct {
	First, Last time.Time // of its events
	Coverage    Coverage  // between those
	Probes      []SavedProbe
}

// A SavedProbe is a probe that mintlog sent, with its time of reception.
type SavedProbe struct {
	Probe
	At time.Time
}

// IsOfAnotherInstallation reports whether the log has probes of another counter from a time when this one was in use.
func (p Probing) IsOfAnotherInstallation(log SavedLog) bool {
	inUse := time.Unix(p.Series, 0).Add(time.Minute)
	return p.Series != 0 && slices.ContainsFunc(log.Probes, func(s SavedProbe) bool { return s.Series != p.Series && s.At.After(inUse) })
}

// WhyNotFilled says why a saved log may lack events of a gap, or returns "" if it has them all.
func (p Probing) WhyNotFilled(g gap.Gap, log SavedLog) string {
	switch {
	case IsOngoing(g):
		return "it still grows: run mintlog doctor"
	case IsHole(g):
		return p.whyHoleIsNotFilled(g, log)
	case !KindOf(g).ClosedBy.SavedLog:
		return "it is not in one kube-apiserver's log file"
	case g.From.IsZero():
		return "its start is unknown: pass --nothing-before if nothing is missing before --since"
	}
	if reason := log.whyLacks(g.From, g.End()); reason != "" {
		return reason
	}
	return p.whyOfOtherServers(g, log)
}

// whyHoleIsNotFilled goes by the missing probes, because the log of a node that has failed ends before the hole does.
func (p Probing) whyHoleIsNotFilled(hole gap.Gap, log SavedLog) string {
	i := slices.IndexFunc(p.Periods, func(r Run) bool { return r.Until.Equal(hole.From) })
	if i < 0 || i+1 == len(p.Periods) || p.Periods[i].Series != p.Periods[i+1].Series {
		return "nothing shows which probes are missing from it"
	}
	missing := Run{Series: p.Periods[i].Series, First: p.Periods[i].Last + 1, Last: p.Periods[i+1].First - 1}
	needed := missing.Last - missing.First + 1
	if lost, known := lostProbesFrom(p.Lost, hole.From); known && lost.Last == missing.Last {
		needed = lost.Count // the other servers' probes in between have arrived
	}
	numbers, last := log.probesIn(missing)
	if !numbers[missing.First] || !numbers[missing.Last] || int64(len(numbers)) < needed {
		return "the files lack some of its probes"
	}
	if reason := log.whyLacks(hole.From, last); reason != "" || hole.Node == "" {
		return reason
	}
	return p.whyOfOtherServers(hole, log)
}

// probesIn returns the numbers in a run that the log accounts for, and the time of its last probe among them.
func (log SavedLog) probesIn(r Run) (numbers map[int64]bool, last time.Time) {
	numbers = map[int64]bool{}
	for _, s := range log.Probes {
		if s.Series != r.Series {
			continue
		}
		for number := max(s.Number-s.Unanswered, r.First); number <= min(s.Number, r.Last); number++ {
			numbers[number], last = true, later(last, s.At)
		}
	}
	return numbers, last
}

func (log SavedLog) whyLacks(from, until time.Time) string {
	if log.First.After(from) {
		return "the files start after it does: add the rotated ones"
	}
	if log.Last.Before(until) {
		return "the files end before it does"
	}
	if span, isMissing := log.Coverage.Explain(from, until); isMissing {
		return span.Detail
	}
	return ""
}

// whyOfOtherServers checks by its probes that the log is that of the gap's nodes.
func (p Probing) whyOfOtherServers(g gap.Gap, log SavedLog) string {
	var nodes []string
	var isOfTheOnlyServer bool
	for _, s := range log.Probes {
		roster, known := p.rosterOf(s.Series, s.Number)
		if known && (Span{From: g.From, Until: g.End()}).overlaps(s.At.Add(-time.Minute), s.At.Add(time.Minute)) {
			nodes = append(nodes, p.serverNames(s.Series, []int64{s.Number})...)
			isOfTheOnlyServer = isOfTheOnlyServer || len(roster.Servers) < 2
		}
	}
	if isOfTheOnlyServer && !IsHole(g) {
		return ""
	}
	if g.Node == "" {
		return "nothing shows that the files are the log that it is in"
	}
	for node := range strings.SplitSeq(g.Node, ",") {
		if !slices.Contains(nodes, node) {
			return fmt.Sprintf("the files have no probe that was sent to %s at that time", node)
		}
	}
	return ""
}

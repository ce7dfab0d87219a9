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

// WhyNotOurs says why a log may be of another installation, or returns "" if all its probes are from this one's counters.
func WhyNotOurs(log SavedLog, p Probing) string {
	if len(log.Probes) == 0 {
		return "the files have none of mintlog's probes"
	}
	for _, s := range log.Probes {
		if p.Series != 0 && !p.hasUsed(s.Series) {
			return "the files have probes that this installation is not known to have sent"
		}
	}
	return ""
}

func (p Probing) hasUsed(series int64) bool {
	return series == p.Series ||
		slices.ContainsFunc(p.Periods, func(r Run) bool { return r.Series == series }) ||
		slices.ContainsFunc(p.Rosters, func(r Roster) bool { return r.Series == series })
}

// IsProbed reports whether a time lies in a period whose probes have all arrived.
func (p Probing) IsProbed(at time.Time) bool {
	return slices.ContainsFunc(p.Periods, func(r Run) bool {
		return !r.isFragment() && !at.Before(r.From) && !at.After(r.Until)
	})
}

// WhyNotFilled says why a saved log may lack events of a gap, or returns "" if it has them all.
func (p Probing) WhyNotFilled(g gap.Gap, log SavedLog) string {
	switch {
	case IsUnlogged(g):
		return "nothing shows that the audit policy of that time logged every change"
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
	numbers, last := log.probesIn(missing)
	if !p.hasLostProbes(hole, missing, numbers) {
		return "the files lack some of its probes"
	}
	if reason := log.whyLacks(hole.From, last); reason != "" || hole.Node == "" {
		return reason
	}
	return p.whyOfOtherServers(hole, log)
}

// hasLostProbes reports whether the numbers include each probe of a hole that has not arrived. The other servers' probes in
// between have arrived, so they make up for none.
func (p Probing) hasLostProbes(hole gap.Gap, missing Run, numbers map[int64]bool) bool {
	lost, isKnown := lostProbesFrom(p.Lost, hole.From)
	if !isKnown || lost.Last != missing.Last {
		return int64(len(numbers)) == missing.Last-missing.First+1
	}
	for number := missing.First; number <= missing.Last; number++ {
		isLost := lost.isMissing(number - missing.First)
		if len(lost.Missing) == 0 {
			server, _ := p.addressee(missing.Series, number)
			isLost = slices.Contains(lost.Nodes, server.Name())
		}
		if isLost && !numbers[number] {
			return false
		}
	}
	return numbers[missing.First] && numbers[missing.Last] && int64(len(numbers)) >= lost.Count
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
	var around []SavedProbe
	var nodes []string
	for _, s := range log.Probes {
		_, known := p.rosterOf(s.Series, s.Number)
		if known && (Span{From: g.From, Until: g.End()}).overlaps(s.At.Add(-time.Minute), s.At.Add(time.Minute)) {
			around, nodes = append(around, s), append(nodes, p.serverNames(s.Series, []int64{s.Number})...)
		}
	}
	if len(around) > 0 && !IsHole(g) && p.hasOnlyServer(g.Node) {
		return ""
	}
	if g.Node == "" {
		return "nothing shows that the files are the log that it is in"
	}
	for node := range strings.SplitSeq(g.Node, ",") {
		if !slices.Contains(nodes, node) {
			return fmt.Sprintf("the files have no probe that was sent to %s at that time", node)
		}
		if !IsHole(g) && p.skipsRound(g, node, around) {
			return fmt.Sprintf("for a part of it the files have only other nodes' probes: pass all files of %s, and no others", node)
		}
	}
	return ""
}

// hasOnlyServer reports whether the cluster is known to have had only one kube-apiserver at a time, which can be on a node. One
// roster does not show that, because it leaves out a server that is down.
func (p Probing) hasOnlyServer(node string) bool {
	return !slices.ContainsFunc(p.Rosters, func(r Roster) bool {
		isElsewhere := node != "" && r.Sole.Node != "" && r.Sole.Node != node
		return len(r.Servers) > 1 || isElsewhere
	})
}

// skipsRound reports whether a round within a gap appears only in the logs of other servers than a node's. Their events would
// hide that a file of that node is missing.
func (p Probing) skipsRound(g gap.Gap, node string, probes []SavedProbe) bool {
	isLogged := map[[2]int64]bool{}
	for _, s := range probes {
		for number := s.Number - min(s.Unanswered, maxMissingBits); number <= s.Number; number++ {
			isLogged[[2]int64{s.Series, number}] = true
		}
	}
	for _, s := range probes {
		roster, _ := p.rosterOf(s.Series, s.Number)
		position := slices.IndexFunc(roster.Servers, func(server Server) bool { return server.Name() == node })
		_, isAddressed := p.addressee(s.Series, s.Number)
		if position < 0 || !isAddressed || s.At.Before(g.From) || s.At.After(g.End()) {
			continue
		}
		opening := s.Number - (s.Number-roster.First)%roster.roundLength()
		if !isLogged[[2]int64{s.Series, opening + int64(position)}] {
			return true
		}
	}
	return false
}

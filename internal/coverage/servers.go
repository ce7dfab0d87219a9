package coverage

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// A Server is a kube-apiserver that gets probes at an address of its own.
type Server struct {
	Address string `json:"address"`
	Node    string `json:"node,omitempty"` // empty if no node has the address
}

// Name is the node, or the address if that is not known.
func (s Server) Name() string { return cmp.Or(s.Node, s.Address) }

// A Roster says where the probes from a number on were sent: in each round one to each server, and then one to the Service.
type Roster struct {
	Series  int64    `json:"series"`
	First   int64    `json:"first"`
	Servers []Server `json:"servers,omitempty"`
	// Sole is the server behind the Service, if it is the only one. It gets no probe of its own.
	Sole Server `json:"sole,omitzero"`
}

func (r Roster) roundLength() int64 { return int64(len(r.Servers)) + 1 }

// An OwedProbe has a number, but has not been sent.
type OwedProbe struct {
	Address string `json:"address"`
	Probe   Probe  `json:"probe"`
}

// Bounds of the lists in Probing.
const maxRosters, maxLostProbes = 32, 64

// NextNumber is the number of the next probe.
func (p Probing) NextNumber() int64 { return p.Sent + p.Unanswered + 1 }

// RosterOf returns the roster of a probe of the current series.
func (p Probing) RosterOf(number int64) (Roster, bool) { return p.rosterOf(p.Series, number) }

func (p Probing) rosterOf(series, number int64) (Roster, bool) {
	for _, r := range slices.Backward(p.Rosters) {
		if r.Series == series && r.First <= number {
			return r, true
		}
	}
	return Roster{}, false
}

// BeginRound records the servers of the round that starts with the next probe.
func (p *Probing) BeginRound(servers []Server) { p.beginRound(servers, Server{}) }

// BeginRoundOfOne is BeginRound for a cluster whose only server is probed through the Service.
func (p *Probing) BeginRoundOfOne(sole Server) { p.beginRound(nil, sole) }

func (p *Probing) beginRound(servers []Server, sole Server) {
	next, rosters := p.NextNumber(), slices.Clone(p.Rosters)
	sameAddress := func(a, b Server) bool { return a.Address == b.Address }
	if len(rosters) > 0 {
		last := &rosters[len(rosters)-1]
		continues := last.Series == p.Series && last.First <= next && (next-last.First)%last.roundLength() == 0
		if continues && slices.EqualFunc(last.Servers, servers, sameAddress) && sameAddress(last.Sole, sole) {
			last.Servers, last.Sole, p.Rosters = servers, sole, rosters // a node may have become known
			return
		}
	}
	rosters = append(rosters, Roster{Series: p.Series, First: next, Servers: servers, Sole: sole})
	p.Rosters = rosters[max(len(rosters)-maxRosters, 0):]
}

// addressee returns the server that has logged a probe, unless the Service has chosen it.
func (p Probing) addressee(series, number int64) (Server, bool) {
	r, _ := p.rosterOf(series, number)
	if position := (number - r.First) % r.roundLength(); position < int64(len(r.Servers)) {
		return r.Servers[position], true
	}
	return r.Sole, r.Sole != Server{}
}

// serverNames returns the sorted names of the servers to which some probes were addressed.
func (p Probing) serverNames(series int64, numbers []int64) (names []string) {
	for _, number := range numbers {
		if server, isKnown := p.addressee(series, number); isKnown {
			names = append(names, server.Name())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// LostProbes describe a hole in which the probes of only some servers are missing.
type LostProbes struct {
	From  time.Time `json:"from"` // the start of the hole
	Last  int64     `json:"last"` // the number of the last missing probe
	Count int64     `json:"count"`
	Nodes []string  `json:"nodes"`
	// Missing has a bit for each number of the hole, which is set if that probe has not arrived. It is empty for a hole of more
	// than maxMissingBits numbers, and from a projector before 0.8.0.
	Missing []byte `json:"missing,omitempty"`
}

// maxMissingBits lasts for more than a day with three kube-apiservers, and keeps the ConfigMap small.
const maxMissingBits = 12 << 10

// markMissing sets the bits from first to last, which count from the start of the hole.
func (l *LostProbes) markMissing(first, last int64) {
	for bit := first; bit <= min(last, maxMissingBits); bit++ {
		for int64(len(l.Missing)) <= bit/8 {
			l.Missing = append(l.Missing, 0)
		}
		l.Missing[bit/8] |= 1 << (bit % 8)
	}
}

func (l LostProbes) isMissing(bit int64) bool {
	return bit/8 < int64(len(l.Missing)) && l.Missing[bit/8]&(1<<(bit%8)) != 0
}

// noteLostProbes finds out whose probes are missing from each hole. It keeps what it knew about a hole whose fragments are gone.
func (p *Probing) noteLostProbes(runs []Run) {
	var all []LostProbes
	joined := JoinRuns(slices.Concat(p.Periods, runs))
	for i, r := range joined {
		if r.isFragment() {
			continue
		}
		if lost := p.lostAfter(r, joined[i+1:]); len(lost.Nodes) > 0 {
			all = append(all, lost)
		} else if earlier, known := lostProbesFrom(p.Lost, r.Until); known {
			all = append(all, earlier)
		}
	}
	p.Lost = all[max(len(all)-maxLostProbes, 0):]
}

// lostAfter describes the probes that are missing between a period and the next one among the later runs.
func (p Probing) lostAfter(period Run, later []Run) LostProbes {
	lost, reached := LostProbes{From: period.Until}, period.Last
	var telling []int64
	for _, r := range later {
		if r.Series != period.Series {
			break
		}
		missing := r.First - reached - 1
		lost.Last, lost.Count = r.First-1, lost.Count+missing
		lost.markMissing(reached-period.Last, lost.Last-period.Last-1)
		// If a whole round is missing, the cause may lie anywhere between the logs and the archive.
		if roster, _ := p.rosterOf(r.Series, reached+1); missing < roster.roundLength() {
			for number := reached + 1; number < r.First; number++ {
				telling = append(telling, number)
			}
		}
		if reached = r.Last; !r.isFragment() {
			break
		}
	}
	if lost.Last-period.Last > maxMissingBits {
		lost.Missing = nil
	}
	lost.Nodes = p.serverNames(period.Series, telling)
	return lost
}

func lostProbesFrom(all []LostProbes, from time.Time) (LostProbes, bool) {
	i := slices.IndexFunc(all, func(lost LostProbes) bool { return lost.From.Equal(from) })
	if i < 0 {
		return LostProbes{}, false
	}
	return all[i], true
}

// nodesOfHole returns the Node of the gap that a hole is.
func nodesOfHole(all []LostProbes, hole Span) string {
	lost, _ := lostProbesFrom(all, hole.From)
	return strings.Join(lost.Nodes, ",")
}

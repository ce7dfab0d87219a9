package prober

import (
	"context"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
)

// A pause without probes is covered by the next round, which shows that each log was read from where ingest had stopped. That
// round cannot speak for a kube-apiserver that has gone meanwhile. So after a pause, each earlier server is owed a probe.
// Its number is reserved, and the pause is a hole until that server is back and the probe has arrived.

const (
	// pauseRounds is how many intervals make a pause. The failure of a node delays the other projector by less.
	pauseRounds = 3
	// shortestInterval is how often Advance is called.
	shortestInterval = 5 * time.Second
	maxOwed          = 32
)

// reserveAfterPause reserves a probe for each server that answered the last round, if that was long ago.
func reserveAfterPause(state *coverage.Probing, listed []string, now time.Time) {
	isPause := now.Sub(state.SentAt) > pauseRounds*max(state.Interval, shortestInterval)
	mayList := state.Addresses > 0
	if !isPause || !mayList {
		return
	}
	last, _ := state.RosterOf(state.NextNumber())
	servers := slices.DeleteFunc(slices.Clone(last.Servers), func(s coverage.Server) bool {
		_, wasSilent := state.UnansweredSince[s.Address]
		return wasSilent
	})
	if last.Sole.Address != "" && !slices.Contains(listed, last.Sole.Address) { // otherwise the next round speaks for it
		servers = append(servers, last.Sole)
	}
	if len(servers) == 0 {
		return
	}
	state.BeginRound(servers)
	owed := slices.Clone(state.Owed)
	for _, s := range servers {
		probe := coverage.Probe{Series: state.Series, Number: state.NextNumber(), Unanswered: state.Unanswered}
		owed = append(owed, coverage.OwedProbe{Address: s.Address, Probe: probe})
		state.Sent, state.Unanswered = probe.Number, 0
	}
	state.Owed = owed[max(len(owed)-maxOwed, 0):]
}

// sendOwed sends the reserved probes of the servers that are listed, and keeps the others.
func (p *Prober) sendOwed(ctx context.Context, state *coverage.Probing, listed []string) {
	state.Owed = slices.DeleteFunc(slices.Clone(state.Owed), func(owed coverage.OwedProbe) bool {
		return slices.Contains(listed, owed.Address) && p.send(ctx, owed.Address, owed.Probe) == nil
	})
}

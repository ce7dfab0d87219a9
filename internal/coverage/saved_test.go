package coverage

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/gap"
)

// saved returns the logs of some nodes, which start when mintlog was installed.
func (c *controlPlane) saved(nodes ...string) SavedLog {
	log := SavedLog{First: c.RequiredFrom}
	for _, node := range nodes {
		for _, s := range c.logs[node] {
			log.Probes, log.Last = append(log.Probes, s), later(log.Last, s.At)
		}
	}
	return log
}

func TestSavedLogOfAHole(t *testing.T) {
	for seed := range uint64(300) {
		random, c := rand.New(rand.NewPCG(seed, 0)), newControlPlane()
		lost, survivors := c.loseALog(random)
		hole, log := c.WithHoles(nil, c.now)[0], c.saved(lost)
		require.Empty(t, c.WhyNotFilled(hole, log), "seed %d", seed)
		require.Empty(t, c.WhyNotFilled(hole, c.saved(lost, survivors[0])), "seed %d, with another node's log", seed)
		require.NotEmpty(t, c.WhyNotFilled(hole, c.saved(survivors...)), "seed %d, only the other nodes' logs", seed)

		first := slices.IndexFunc(log.Probes, func(s SavedProbe) bool { return s.At.After(hole.From) })
		cut, late, interrupted := log, log, log
		i := first + random.IntN(len(log.Probes)-first)
		cut.Probes = slices.Delete(slices.Clone(log.Probes), i, i+1)
		late.First = hole.From.Add(time.Second)
		interrupted.Coverage.Missing = []Span{{From: log.Last.Add(-2 * time.Second), Until: log.Last.Add(-time.Second), Detail: "a file is missing"}}
		foreign := log
		foreign.Probes = slices.Clone(log.Probes)
		for i := range foreign.Probes {
			foreign.Probes[i].Series++
		}
		for name, partial := range map[string]SavedLog{"lacks a probe": cut, "starts late": late, "lacks a file": interrupted, "is of another series": foreign} {
			require.NotEmpty(t, c.WhyNotFilled(hole, partial), "seed %d, a log that %s", seed, name)
		}
		cut.Probes, cut.Last = append(cut.Probes, c.saved(survivors...).Probes...), c.now
		require.NotEmpty(t, c.WhyNotFilled(hole, cut), "seed %d, a log that lacks a probe, with the other nodes' logs", seed)

		closed := hole
		closed.ClosedAt = c.now
		require.Empty(t, Outstanding(c.WithHoles([]gap.Gap{closed}, c.now)), "seed %d", seed)
		closed.Until = closed.Until.Add(-time.Second)
		require.Len(t, Outstanding(c.WithHoles([]gap.Gap{closed}, c.now)), 1, "seed %d, a shorter hole was closed", seed)
	}
}

func TestSavedLog(t *testing.T) {
	nodes := []string{"cp-0", "cp-1"}
	several, single := newControlPlane(), newControlPlane()
	for range 10 {
		several.round(nodes, "cp-0")
		single.round(nil, "cp-0")
	}
	began := several.RequiredFrom
	rotatedAway := gap.Gap{Source: "file:audit.log", Node: "cp-1", From: began.Add(time.Minute), Until: began.Add(3 * time.Minute)}
	for name, c := range map[string]struct {
		installation *controlPlane
		node         string
		change       func(*gap.Gap)
		want         string
	}{
		"of the gap's node":                 {several, "cp-1", func(*gap.Gap) {}, ""},
		"of the only node":                  {single, "cp-0", func(g *gap.Gap) { g.Node = "" }, ""},
		"of another node":                   {several, "cp-0", func(*gap.Gap) {}, "no probe that was sent to cp-1"},
		"of one of the gap's nodes":         {several, "cp-1", func(g *gap.Gap) { g.Node = "cp-1,cp-0" }, "no probe that was sent to cp-0"},
		"for a gap without a node":          {several, "cp-1", func(g *gap.Gap) { g.Node = "" }, "nothing shows"},
		"that ends too early":               {several, "cp-1", func(g *gap.Gap) { g.Until = began.Add(time.Hour) }, "end before"},
		"for a gap without a start":         {several, "cp-1", func(g *gap.Gap) { g.From = time.Time{} }, "--nothing-before"},
		"for a gap of the projector":        {several, "cp-1", func(g *gap.Gap) { g.Source = gap.Projector }, "not in one kube-apiserver's log"},
		"for the time since the last probe": {several, "cp-1", func(g *gap.Gap) { *g = UnknownProbes(now) }, "still grows"},
	} {
		t.Run(name, func(t *testing.T) {
			g := rotatedAway
			c.change(&g)
			reason := c.installation.WhyNotFilled(g, c.installation.saved(c.node))
			assert.Contains(t, reason, c.want)
			assert.Equal(t, c.want == "", reason == "", reason)
		})
	}

	t.Run("of one node does not fill a hole in all logs", func(t *testing.T) {
		c := newControlPlane()
		c.round(nodes, "cp-0")
		c.round(nodes, "cp-0", nodes...)
		c.round(nodes, "cp-0")
		hole := c.WithHoles(nil, c.now.Add(90*time.Second))[0]
		assert.NotEmpty(t, c.WhyNotFilled(hole, c.saved("cp-0")))
		assert.Empty(t, c.WhyNotFilled(hole, c.saved(nodes...)))
	})

	t.Run("of the other node does not fill the gap of a node that rebooted", func(t *testing.T) {
		c := newControlPlane()
		for _, listed := range [][]string{nodes, nodes, nil, nil, nodes, nodes} {
			c.round(listed, "cp-0")
		}
		damaged := gap.Gap{Source: "file:audit.log", Node: "cp-1", From: began.Add(70 * time.Second), Until: began.Add(130 * time.Second)}
		assert.NotEmpty(t, c.WhyNotFilled(damaged, c.saved("cp-0")))
		assert.Empty(t, c.WhyNotFilled(damaged, c.saved("cp-1")))
	})

	t.Run("of the only node fills no gap of another", func(t *testing.T) {
		for node, fills := range map[string]bool{"cp-1": true, "": true, "cp-0": false} {
			named := single.Probing
			named.Rosters = []Roster{{Series: named.Series, First: 1, Sole: Server{Address: "10.0.0.1:6443", Node: node}}}
			assert.Equal(t, fills, named.WhyNotFilled(rotatedAway, single.saved("cp-0")) == "", "on node %q", node)
		}
	})

	t.Run("of another node does not stand in for a missing file", func(t *testing.T) {
		for round, fills := range map[int]bool{0: true, 3: false, 7: true} {
			log := several.saved(nodes...)
			assert.Empty(t, several.WhyNotFilled(rotatedAway, log))
			log.Probes = slices.DeleteFunc(log.Probes, func(s SavedProbe) bool { return s == several.logs["cp-1"][round] })
			assert.Equal(t, fills, several.WhyNotFilled(rotatedAway, log) == "", "without round %d", round)
		}
	})

	t.Run("must have the lost node's probes for a hole that 0.7.0 described", func(t *testing.T) {
		c := newControlPlane()
		c.round(nodes, "cp-0")
		for range 10 {
			c.round(nodes, "cp-0", "cp-1")
		}
		c.round(nodes, "cp-0")
		c.Lost[0].Missing = nil
		hole := c.WithHoles(nil, c.now)[0]
		assert.Empty(t, c.WhyNotFilled(hole, c.saved("cp-1")))
		c.logs["cp-1"] = slices.Delete(c.logs["cp-1"], 4, 5)
		assert.NotEmpty(t, c.WhyNotFilled(hole, c.saved(nodes...)))
	})

	t.Run("must have the ends of a hole that 0.7.0 described, and all of an outdated one", func(t *testing.T) {
		c := newControlPlane()
		c.round(nodes, "cp-0")
		for range 4 {
			c.round(nodes, "cp-1", "cp-1")
		}
		c.round(nodes, "cp-0")
		hole := c.WithHoles(nil, c.now.Add(time.Minute))[0]
		c.Lost[0].Last--
		assert.NotEmpty(t, c.WhyNotFilled(hole, c.saved("cp-1")))
		assert.Empty(t, c.WhyNotFilled(hole, c.saved(nodes...)))
		c.Lost[0].Last, c.Lost[0].Missing = c.Lost[0].Last+1, nil
		c.logs["cp-1"] = slices.DeleteFunc(c.logs["cp-1"], func(s SavedProbe) bool { return s.Number == c.Lost[0].Last })
		assert.NotEmpty(t, c.WhyNotFilled(hole, c.saved(nodes...)))
	})

	t.Run("needs no probe of a round in which its node was not listed", func(t *testing.T) {
		c, all := newControlPlane(), []string{"cp-0", "cp-1", "cp-2"}
		for _, listed := range [][]string{all, all, nodes, nodes, all, all} {
			c.round(listed, "cp-1")
		}
		damaged := gap.Gap{Source: "file:audit.log", Node: "cp-2", From: began.Add(20 * time.Second), Until: began.Add(130 * time.Second)}
		assert.Empty(t, c.WhyNotFilled(damaged, c.saved("cp-0", "cp-2")))
	})

	t.Run("is ours only by its probes", func(t *testing.T) {
		log, later := several.saved("cp-1"), several.now.Unix()
		assert.Empty(t, WhyNotOurs(log, several.Probing))
		assert.Empty(t, WhyNotOurs(log, Probing{Series: later, Periods: several.Periods}), "the counter was replaced")
		assert.Empty(t, WhyNotOurs(log, Probing{Series: later, Rosters: several.Rosters}), "before a probe had arrived")
		assert.NotEmpty(t, WhyNotOurs(log, Probing{Series: later}), "it is older than this installation")
		assert.NotEmpty(t, WhyNotOurs(SavedLog{}, several.Probing))
	})

	t.Run("of one node settles no hole of another", func(t *testing.T) {
		c := newControlPlane()
		lost, survivors := c.loseALog(rand.New(rand.NewPCG(0, 0)))
		replayed := gap.Gap{Source: "file:audit.log", Node: survivors[0], From: began, Until: c.now, ClosedAt: c.now}
		assert.Len(t, Outstanding(c.WithHoles([]gap.Gap{replayed}, c.now)), 1)
		replayed.Node = lost
		assert.Empty(t, Outstanding(c.WithHoles([]gap.Gap{replayed}, c.now)))
	})

	t.Run("of another installation is recognized", func(t *testing.T) {
		log := several.saved("cp-1")
		assert.False(t, several.IsOfAnotherInstallation(log))
		assert.True(t, Probing{Series: several.Series - 1}.IsOfAnotherInstallation(log))
		assert.False(t, Probing{Series: several.now.Unix()}.IsOfAnotherInstallation(log), "the counter was replaced later")
		assert.False(t, Probing{}.IsOfAnotherInstallation(log), "the ConfigMap was not read")
	})
}

package coverage

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A controlPlane writes the probes of a Probing into the logs of its nodes.
type controlPlane struct {
	Probing
	now     time.Time
	arrived []Run
	logs    map[string][]SavedProbe // by node
}

func newControlPlane() *controlPlane {
	began := march(20, 0)
	return &controlPlane{Probing: Probing{Series: began.Unix(), RequiredFrom: began, CopiedFrom: began}, now: began, logs: map[string][]SavedProbe{}}
}

// round sends a round in which the Service leads to one of the nodes. The probes of the unread nodes do not arrive.
func (c *controlPlane) round(nodes []string, behindService string, unread ...string) {
	var servers []Server
	for _, node := range nodes {
		servers = append(servers, Server{Address: node + ":6443", Node: node})
	}
	c.BeginRound(servers)
	c.now = c.now.Add(30 * time.Second)
	for i, node := range append(slices.Clone(nodes), behindService) {
		c.Sent++
		probe := Probe{Series: c.Series, Number: c.Sent, Opens: i == 0, Closes: i == len(nodes)}
		if c.logs[node] = append(c.logs[node], SavedProbe{probe, c.now}); !slices.Contains(unread, node) {
			c.arrived = JoinRuns(append(c.arrived, probe.Run(c.now)))
		}
	}
	c.NoteArrivals(c.arrived)
}

// loseALog has a random node's log unread for some rounds, and then replaces the node.
func (c *controlPlane) loseALog(random *rand.Rand) (lost string, survivors []string) {
	var nodes []string
	for i := range 2 + random.IntN(4) {
		nodes = append(nodes, fmt.Sprint("cp-", i))
	}
	pick := func() string { return nodes[random.IntN(len(nodes))] }
	for range 1 + random.IntN(3) {
		c.round(nodes, pick())
	}
	lost = pick()
	for range 2 + random.IntN(5) {
		c.round(nodes, pick(), lost)
	}
	survivors = slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return node == lost })
	nodes = append(slices.Clone(survivors), "replacement")
	for range 5 {
		c.round(nodes, pick())
	}
	return lost, survivors
}

func TestNodeOfALostLog(t *testing.T) {
	t.Run("is named, also after the stream has lost the fragments", func(t *testing.T) {
		for seed := range uint64(300) {
			c := newControlPlane()
			lost, _ := c.loseALog(rand.New(rand.NewPCG(seed, 0)))
			for range 2 {
				holes := c.WithHoles(nil, c.now)
				require.Len(t, holes, 1, "seed %d", seed)
				require.Equal(t, lost, holes[0].Node, "seed %d", seed)
				require.Contains(t, OfGap(holes[0]).String(), ", on node "+lost)
				c.NoteArrivals(Periods(c.arrived))
			}
		}
	})

	nodes := []string{"cp-0", "cp-1"}
	t.Run("is named while its log is late, and forgotten when it arrives", func(t *testing.T) {
		c := newControlPlane()
		c.round(nodes, "cp-0")
		for range 5 {
			c.round(nodes, "cp-0", "cp-1")
		}
		assert.Equal(t, "cp-1", c.WithHoles(nil, c.now)[0].Node)
		for _, late := range c.logs["cp-1"] {
			c.arrived = append(c.arrived, late.Run(late.At))
		}
		c.NoteArrivals(c.arrived)
		assert.Empty(t, c.Lost)
	})
	t.Run("is noted once for a hole with many fragments", func(t *testing.T) {
		c := newControlPlane()
		c.round(nodes, "cp-0")
		for range 5 {
			c.round(nodes, "cp-0", "cp-1")
		}
		assert.Len(t, c.Lost, 1)
	})
	t.Run("follows from the roster that begins with its probe", func(t *testing.T) {
		c := newControlPlane()
		c.round(nodes, "cp-0")
		c.round([]string{"cp-2", "cp-0"}, "cp-0", "cp-2")
		assert.Equal(t, []string{"cp-2"}, c.Lost[0].Nodes)
	})
	t.Run("is not taken from another counter", func(t *testing.T) {
		c := newControlPlane()
		c.round(nodes, "cp-0")
		assert.Zero(t, c.lostAfter(c.Periods[0], []Run{{Series: c.Series + 1, First: 5, Last: 5}}).Count)
	})
	t.Run("is not guessed if no probe got through", func(t *testing.T) {
		c := newControlPlane()
		c.round(nodes, "cp-0")
		c.round(nodes, "cp-0", nodes...)
		c.round(nodes, "cp-0")
		holes := c.WithHoles(nil, c.now.Add(90*time.Second))
		require.Len(t, holes, 1)
		assert.Empty(t, holes[0].Node)
		assert.Len(t, c.Rosters, 1)
	})
}

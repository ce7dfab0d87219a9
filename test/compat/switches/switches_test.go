// Package switches runs the switch of earlier releases and the current one on the same generated Secrets and workloads.
// It imports none of the product's rules: what a client logs in with comes from the client's own parser.
package switches

import (
	"flag"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/release"
	"github.com/mintlog/mintlog/test/framework/suite"
)

var (
	seed         = flag.Uint64("seed", 1, "seed of the combinations")
	combinations = flag.Int("combinations", 20, "number of random combinations of traits")
)

// A switch mostly waits for its next poll.
func TestMain(m *testing.M) { suite.Main(m, 6) }

// A difference is a way in which the current switch serves a script worse than an earlier one.
type difference string

const (
	fails           difference = "fails"
	locksOut        difference = "locks a running client out"
	leavesBehind    difference = "leaves a client on the old login"
	keepsOldLogin   difference = "does not revoke the old login"
	changesOtherKey difference = "changes an unrelated key"
)

// compare returns the differences. A release that locked a client out, or left one to be locked out by the next switch, is
// no reason to finish.
func compare(earlier, current outcome) []difference {
	var differences []difference
	if len(current.changedKeys) > 0 {
		differences = append(differences, changesOtherKey)
	}
	if len(earlier.lockedOut) == 0 && len(current.lockedOut) > 0 {
		differences = append(differences, locksOut)
	}
	if !earlier.succeeded() {
		return differences
	}
	switch {
	case current.exitCode != 0:
		differences = append(differences, fails)
	case len(current.leftBehind) > 0:
		differences = append(differences, leavesBehind)
	case earlier.revoked && !current.revoked:
		differences = append(differences, keepsOldLogin)
	}
	return differences
}

func TestSwitchAgreesWithEarlierReleases(t *testing.T) {
	need.Extended(t)
	current := need.Program(t, "kubectl-credentials")
	earlier := map[string]string{}
	for _, r := range release.Since("0.5.0") {
		earlier[r.Version] = r.Program(t, "kubectl-credentials")
	}
	cluster := openCluster(t)
	scenarios := append(basicScenarios(), drawScenarios(*seed, *combinations)...)

	var ran, binding atomic.Int64
	used := make([]atomic.Bool, len(exceptions))
	t.Cleanup(func() {
		t.Logf("seed %d: an earlier release succeeded in %d of %d comparisons", *seed, binding.Load(), int(ran.Load())*len(earlier))
		if int(ran.Load()) < len(scenarios) { // -run selected some, or one could not be set up
			return
		}
		assert.Greater(t, binding.Load(), ran.Load()/2, "the earlier releases succeeded too rarely for a comparison")
		for i, e := range exceptions {
			assert.True(t, used[i].Load(), "this exception excuses nothing: %+v", e)
		}
	})

	for _, s := range scenarios {
		t.Run(s.name(), func(t *testing.T) {
			t.Parallel()
			want, got := runAll(t, cluster, s, earlier, current)
			ran.Add(1)
			for version, released := range want {
				if released.succeeded() {
					binding.Add(1)
				}
				for _, d := range compare(released, got) {
					i := slices.IndexFunc(exceptions, func(e exception) bool { return e.excuses(s, version, d) })
					if i < 0 {
						t.Errorf("compared with %s, the current switch %s\n%s: %s\ncurrent: %s", version, d, version, released, got)
						continue
					}
					used[i].Store(true)
				}
			}
		})
	}
}

// runAll gives each program its own copy of the scenario.
func runAll(t *testing.T, c *cluster, s scenario, earlier map[string]string, current string) (map[string]outcome, outcome) {
	var mutex sync.Mutex
	var runs sync.WaitGroup
	released := map[string]outcome{}
	for version, program := range earlier {
		runs.Go(func() {
			result, err := c.run(t.Context(), s, program)
			assert.NoError(t, err, version)
			t.Logf("%s: %s", version, result.summary())
			mutex.Lock()
			defer mutex.Unlock()
			released[version] = result
		})
	}
	result, err := c.run(t.Context(), s, current)
	assert.NoError(t, err, "current")
	t.Logf("current: %s", result.summary())
	runs.Wait()
	if t.Failed() {
		t.FailNow()
	}
	return released, result
}

// An outcome is the state after one run.
type outcome struct {
	exitCode    int
	output      string
	revoked     bool     // the engine refuses the old password
	lockedOut   []string // running containers whose login the engine refuses
	leftBehind  []string // containers that would not get the new login if they started now
	changedKeys []string // keys that hold no part of the login
}

func (o outcome) succeeded() bool {
	return o.exitCode == 0 && len(o.lockedOut) == 0 && len(o.leftBehind) == 0
}

func (o outcome) summary() string {
	return fmt.Sprintf("exit %d, revoked %t, locked out %v, left behind %v, changed %v", o.exitCode, o.revoked, o.lockedOut, o.leftBehind, o.changedKeys)
}

func (o outcome) String() string { return o.summary() + "\n" + o.output }

package plugin

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

// atRequest returns a hook that calls interrupt after the nth write or read of a Secret. A switch makes its other reads between
// two reads of the target Secret, and discards them if that has changed.
func atRequest(n int, interrupt func(kill func())) hook {
	var seen atomic.Int64
	return func(_ int, r *http.Request, kill func()) {
		counts := isWrite(r) || strings.Contains(r.URL.Path, "/secrets/")
		if counts && seen.Add(1) == int64(n) {
			interrupt(kill)
		}
	}
}

// forEachRequest calls try with n = 1, 2, 3 and so on, until a switch ends before the nth request that atRequest counts.
func forEachRequest(t *testing.T, try func(t *testing.T, n int) (reached bool)) {
	const shards, minRequests = 4, 25
	for shard := 1; shard <= shards; shard++ {
		t.Run(fmt.Sprint("shard", shard), func(t *testing.T) {
			t.Parallel()
			n := shard
			for try(t, n) && !t.Failed() {
				n += shards
			}
			t.Log("stopped at request", n)
			assert.Greater(t, n, minRequests)
		})
	}
}

func TestSwitchResumesAfterSIGKILLAtEachRequest(t *testing.T) {
	t.Parallel()
	forEachRequest(t, func(t *testing.T, at int) bool {
		a := newApplication(t)
		old := a.target()
		first := a.run(atRequest(at, func(kill func()) { kill() }))
		assert.Contains(t, []int{-1, 0}, first.code, first.output)
		assert.Empty(t, a.lockedOut())
		if first.writes == 0 {
			a.run(nil).require(t, 0, "is idle")
		} else {
			a.run(nil, "--if-older=30d").require(t, 0, "")
		}
		a.assertSwitched(old)
		assert.Equal(t, "green", a.target().username)
		assert.EqualValues(t, 2, a.deployment().Generation, "the workload restarts exactly once")
		return first.code == -1
	})
}

func TestSwitchStalledAtEachRequestDoesNotHarmLaterRuns(t *testing.T) {
	t.Parallel()
	forEachRequest(t, func(t *testing.T, at int) (reached bool) {
		a := newApplication(t)
		old := a.target()
		stalled := a.run(atRequest(at, func(func()) {
			reached = true
			// Move to the login that the stalled run is about to mint or to revoke.
			for from := a.target().username; a.target().username == from && !t.Failed(); {
				r := a.run(nil)
				assert.Zero(t, r.code, r.output)
			}
		}))
		assert.Contains(t, []int{0, 5}, stalled.code, stalled.output)
		a.assertSwitched(old)
		return reached
	})
}

func TestSwitchThatLostItsClaimDoesNotWriteTheSecret(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	old, minted := a.target(), false
	var once sync.Once
	a.run(func(_ int, r *http.Request, _ func()) {
		// Just before the first run writes its password, a second run replaces it and dies.
		if minted = minted || isMint(r); minted && strings.Contains(r.URL.Path, "/secrets/") {
			once.Do(func() {
				a.run(func(_ int, r *http.Request, kill func()) {
					if isMint(r) {
						kill()
					}
				})
			})
		}
	}).require(t, 5, "concurrently")
	assert.True(t, old == a.target())
	a.run(nil).require(t, 0, "resuming")
	a.assertSwitched(old)
}

func TestSimultaneousSwitches(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	for range 5 {
		old := a.target()
		var runs sync.WaitGroup
		var codes [2]int
		for i := range codes {
			runs.Go(func() {
				r := a.run(nil)
				codes[i] = r.code
				assert.Contains(t, []int{0, 5}, r.code, r.output)
			})
		}
		runs.Wait()
		assert.Contains(t, codes, 0)
		a.assertSwitched(old)
	}
}

package verify

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
)

const (
	// smallHeap is the size up to which the heap may grow as it does by default.
	smallHeap = 96 << 20
	// tuneEvery is the number of events between two adjustments.
	tuneEvery = 10_000
)

// gcPercent leaves a large heap little headroom, because it is mostly compressed Secrets and events, which are cheap to mark.
func gcPercent(accounts, liveBytes int) int {
	const manyAccounts = 50_000
	least := 25
	if accounts > manyAccounts {
		least = 10
	}
	toSmallHeap := (smallHeap - liveBytes) / max(liveBytes/100, 1)
	return min(max(toSmallHeap, least), 100)
}

// A gcTuner lowers the process's GC percentage as the heap grows. A nil one does nothing.
type gcTuner struct{ accounts, events, original int }

// startGCTuner returns nil if GOGC is set.
func startGCTuner(accounts int) *gcTuner {
	if os.Getenv("GOGC") != "" {
		return nil
	}
	t := &gcTuner{accounts: accounts}
	t.original = t.adjust()
	return t
}

func (t *gcTuner) adjust() (previous int) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return debug.SetGCPercent(gcPercent(t.accounts, int(live[0].Value.Uint64())))
}

func (t *gcTuner) countEvent() {
	if t == nil {
		return
	}
	if t.events++; t.events%tuneEvery == 0 {
		t.adjust()
	}
}

func (t *gcTuner) stop() {
	if t != nil {
		debug.SetGCPercent(t.original)
	}
}

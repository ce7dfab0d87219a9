package serve

import (
	"os"
	"runtime/debug"
)

// heapGrowthPercent is half of Go's default. Under a flood, most of the heap is the stream's block caches, which a collection
// frees without having to scan them.
const heapGrowthPercent = 50

// collectGarbageSooner lowers the peak memory of a process that embeds the stream. It respects GOGC.
func collectGarbageSooner() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(heapGrowthPercent)
	}
}

package serve

import (
	"os"
	goruntime "runtime"
)

// minThreads exceeds the number of goroutines that a flood of requests keeps busy in ingest, the stream and the archiver.
const minThreads = 8

// raiseThreads lets the kernel, which favors threads that mostly sleep, schedule the components of one process. Go's run
// queue has no priorities: with few threads, each step of an attribution waits behind all the work of a flood.
// It respects GOMAXPROCS, and a CPU limit, which more threads would only exhaust sooner.
func raiseThreads(cores int) {
	threads := goruntime.GOMAXPROCS(0)
	if limited := threads < cores || os.Getenv("GOMAXPROCS") != ""; !limited && threads < minThreads {
		goruntime.GOMAXPROCS(minThreads)
	}
}

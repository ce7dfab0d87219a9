package file

import (
	"context"
	"math/rand/v2"
	"time"
)

// What is found is published at the log's end, or when so many events are together, or lines of so many bytes with such,
// or so much has been read.
const (
	batchEvents = 4096
	batchLines  = 8 << 20
	batchBytes  = 16 << 20
	// attemptTimeout is for how long one attempt to store something may take. Between two the files are looked at.
	attemptTimeout = 30 * time.Second
	// firstRetry and lastRetry are the shortest and longest wait between two.
	firstRetry = 10 * time.Millisecond
	lastRetry  = time.Second // strict mode refuses changes until the next attempt
)

func (f *follower) batchIsFull() bool {
	return len(f.batch) >= batchEvents || f.batchLines >= batchLines || f.ahead >= batchBytes
}

// publish publishes what was found. It reports false when ctx ended first.
func (f *follower) publish(ctx context.Context) bool {
	f.scoutAhead(ctx)
	if len(f.batch) > 0 && !f.persist(ctx, "Events cannot be published", "Events are published again", func(ctx context.Context) error {
		return f.tailer.options.Publisher.Publish(ctx, f.batch)
	}) {
		return false
	}
	f.counters.published.Add(float64(len(f.batch)))
	clear(f.batch)
	f.batch, f.batchLines = f.batch[:0], 0
	return true
}

// persist does what stores something, again and again until it is stored. It reports false when ctx ended first. Files that
// come meanwhile are opened before they can go.
func (f *follower) persist(ctx context.Context, failure, end string, do func(context.Context) error) bool {
	failing := false
	for delay := firstRetry; ; delay = min(2*delay, lastRetry) {
		attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
		err := do(attempt)
		cancel()
		if err == nil {
			if failing {
				f.log.Info(end)
			}
			return true
		}
		if ctx.Err() != nil {
			return false
		}
		f.count(f.tailer.metrics.publishFailures, 1)
		if !failing {
			f.log.Error(failure+"; holding the position and retrying", "error", err)
			failing = true
		}
		if err := f.look(); err != nil {
			f.changed.Store(true)
		}
		f.measureStalled()
		sleep(ctx, delay/2+rand.N(delay))
	}
}

// measureStalled keeps the lag growing while nothing can be published. The position is that of the first event that
// waits, so that it exists even if nothing has been published since the start.
func (f *follower) measureStalled() {
	f.measure()
	if len(f.batch) > 0 {
		f.tailer.metrics.position.WithLabelValues(f.name).Set(float64(f.batch[0].StageTimestamp.UnixMilli()) / 1e3)
	}
}

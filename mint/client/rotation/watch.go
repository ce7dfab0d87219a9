package rotation

import (
	"context"
	"sync"
	"time"

	"github.com/mintlog/mintlog/internal/switching"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/usage"
)

// The pauses between two samples.
const (
	// shortPause sees most connections that last for one request. It grows with the duration of a sample, so that the database
	// is mostly left alone.
	shortPause = 5 * time.Millisecond
	// busyPause is enough while a lasting connection keeps the login anyway.
	busyPause   = 100 * time.Millisecond
	failedPause = time.Second
)

// sampleDuration is how long an engine may keep looking for one sample. The next one then follows without a pause.
const sampleDuration = 100 * time.Millisecond

// A watcher samples the connections of a password that is about to end, and those of the login that replaces it.
type watcher struct {
	password passwordKey
	engine   switching.Engine
	query    switching.SessionQuery
	stop     func()

	mutex sync.Mutex
	log   *usage.Log
}

// start takes the first sample. If the engine can, further ones follow until stop is called.
func (w *watcher) start(ctx context.Context) {
	pause := w.sample(ctx)
	if !w.engine.Abilities().Watch {
		w.stop = func() {}
		return
	}
	w.query.Duration = sampleDuration
	running, cancel := context.WithCancel(ctx)
	var sampling sync.WaitGroup
	sampling.Go(func() {
		for running.Err() == nil && sleep(running, pause) == nil {
			pause = w.sample(ctx) // an interrupted query would leave its session behind
		}
	})
	w.stop = func() {
		cancel()
		sampling.Wait()
		w.engine.Disconnect()
	}
}

// sample returns the pause before the next one.
func (w *watcher) sample(ctx context.Context) (pause time.Duration) {
	query := w.query
	w.with(func(log *usage.Log) { query.Identify = log.RolloutEnded() })
	start := time.Now()
	sample, err := w.engine.Sessions(ctx, query)
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if err != nil {
		w.log.Fail(err)
		return failedPause
	}
	w.log.Add(time.Now(), sample)
	if w.log.HasLastingConnection() {
		return busyPause
	}
	if sample.Looks > 1 {
		return 0
	}
	return min(max(shortPause, 2*time.Since(start)), busyPause)
}

func (w *watcher) with(use func(*usage.Log)) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	use(w.log)
}

func sleep(ctx context.Context, duration time.Duration) error {
	select {
	case <-time.After(duration):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

package writer

// A probe counts only once the events before it are sealed. Under a flood the archiver is always behind, so each probe waits
// for the events that preceded it, without a time limit and beside the waits of later probes.

import (
	"context"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/stream"
)

// maxProbeWaits bounds the requests to the stream during an outage. Further probes share the next wait.
const maxProbeWaits = 8

// awaitedConsumers have the events that can change a password.
var awaitedConsumers = []stream.Consumer{stream.ArchiverEvents, stream.ArchiverUnanswered, stream.ArchiverIntents}

// clearArrivals moves probes from arrived to cleared, until ctx is done.
func (w *watermarker) clearArrivals(ctx context.Context) {
	var waits errgroup.Group
	waits.SetLimit(maxProbeWaits)
	for ctx.Err() == nil {
		timing.Sleep(ctx, watermarkPoll)
		w.mu.Lock()
		probes := w.arrived
		w.arrived = nil
		w.mu.Unlock()
		if len(probes) == 0 {
			continue
		}
		waits.Go(func() error {
			w.clear(ctx, probes)
			return nil
		})
	}
	_ = waits.Wait() // no wait returns an error
}

// clear passes probes on once the events that the stream has now are sealed. If ctx ends first, they return to arrived.
func (w *watermarker) clear(ctx context.Context, probes []*stream.Message) {
	waiting, done := context.WithCancel(ctx)
	defer done()
	var deliveries []*stream.Delivery
	for _, m := range probes {
		deliveries = append(deliveries, &m.Delivery)
	}
	go keep(waiting, deliveries...)

	var consumers sync.WaitGroup
	for _, consumer := range awaitedConsumers {
		consumers.Go(func() { w.awaitSealed(ctx, consumer) })
	}
	consumers.Wait()

	w.mu.Lock()
	defer w.mu.Unlock()
	if ctx.Err() != nil {
		w.arrived = append(w.arrived, probes...)
		return
	}
	w.cleared = append(w.cleared, probes...)
}

// awaitSealed retries every error until ctx is done.
func (w *watermarker) awaitSealed(ctx context.Context, consumer stream.Consumer) {
	waiting, done := context.WithCancel(ctx)
	defer done()
	w.Repeat(waiting, "watermarks", func() error {
		err := w.options.Stream.AwaitHandled(waiting, consumer, watermarkPoll)
		if err == nil {
			done()
		}
		return err
	})
}

package stream

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/internal/coverage"
)

// checkInterval is how often streams and consumers are looked after.
const checkInterval = 15 * time.Second

// progress is how far a consumer had come.
type progress struct {
	delivered uint64 // last sequence handed out, redeliveries included
	waiting   bool   // messages were there to be handed out, and somebody asked for them
	archived  *mark  // nil of a consumer that is not the archiver's, or of a stream that discards nothing
	nextBatch uint64 // where to look for requested gaps
}

// watch looks after streams and consumers until ctx is done: what is lost is created again even if nobody consumes,
// since the stream of events keeps messages for existing consumers only, and a consumer that hands out nothing though
// messages wait and are asked for is reset.
func (s *Stream) watch(ctx context.Context) {
	s.done.Go(func() { s.watchBacklog(ctx) })
	last := map[Consumer]progress{}
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for {
		s.checkAll(ctx, last)
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if s.embedded != nil {
			if err := s.embedded.revive(); err != nil {
				s.log.Error("cannot restart the embedded server", "error", err)
			}
		}
		if err := s.ensure(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("cannot reconcile the streams", "error", err)
		}
	}
}

// checkAll checks every consumer and updates the gauges.
func (s *Stream) checkAll(ctx context.Context, last map[Consumer]progress) {
	for consumer := range readings {
		if err := s.check(ctx, consumer, last); err != nil && ctx.Err() == nil {
			s.log.Warn("cannot check a consumer", "consumer", string(consumer), "error", err)
		}
	}
	if err := s.measure(ctx); err != nil && ctx.Err() == nil {
		s.log.Warn("cannot measure the streams", "error", err)
	}
}

func (s *Stream) check(ctx context.Context, consumer Consumer, last map[Consumer]progress) error {
	c, err := s.lookUpConsumer(ctx, consumer)
	if err != nil {
		return fmt.Errorf("look up: %w", err)
	}
	info := c.CachedInfo()
	s.metrics.pending.WithLabelValues(string(consumer)).Set(float64(info.NumPending) + float64(info.NumAckPending))
	if lag, err := s.lag(ctx, info); err != nil {
		s.log.Warn("cannot measure consumer lag", "consumer", string(consumer), "error", err)
	} else {
		s.metrics.lag.WithLabelValues(string(consumer)).Set(lag.Seconds())
		s.acknowledged.Store(consumer, time.Now().Add(-lag))
	}
	before := last[consumer]
	archived, err := s.discarded(ctx, consumer, before.archived)
	if err != nil {
		s.log.Warn("cannot check for events discarded before archiving", "consumer", string(consumer), "error", err)
	}
	now := progress{
		archived:  archived,
		delivered: info.Delivered.Consumer,
		waiting:   info.NumPending > 0 && info.NumWaiting > 0 && info.NumAckPending < readings[consumer].inHand,
	}
	if consumer == ArchiverBatches && !s.isPrivate() {
		if now.nextBatch, err = s.recordRequestedGaps(ctx, before.nextBatch); err != nil {
			s.log.Warn("cannot record the archiver's gaps", "error", err)
		}
	}
	last[consumer] = now
	if !now.waiting || !before.waiting || now.delivered != before.delivered {
		return nil
	}
	s.metrics.stalled.WithLabelValues(string(consumer)).Inc()
	s.log.Error("resetting a stalled consumer", "consumer", string(consumer), "pending", info.NumPending)
	return s.reset(ctx, consumer)
}

// lag is how long the oldest message that the consumer has not acknowledged has been in the stream, by this machine's
// clock and the server's.
func (s *Stream) lag(ctx context.Context, info *jetstream.ConsumerInfo) (time.Duration, error) {
	oldest, err := s.oldestWaiting(ctx, info)
	if oldest == nil {
		return 0, err
	}
	return max(0, time.Since(oldest.Time)), nil
}

// measure says how full the streams are that discard nothing, and how many gaps are open.
func (s *Stream) measure(ctx context.Context) error {
	for name := range s.metrics.bytes {
		stream, err := s.js.Stream(ctx, name)
		if err != nil {
			return fmt.Errorf("look up stream %s: %w", name, err)
		}
		info := stream.CachedInfo()
		s.metrics.bytes[name].Set(float64(info.State.Bytes))
		s.metrics.maxBytes[name].Set(float64(info.Config.MaxBytes))
	}
	gaps, err := s.Gaps(ctx)
	if err != nil {
		return err
	}
	s.metrics.gapsOpen.Set(float64(len(coverage.Assess(gaps, coverage.Probing{}, time.Now()).Unintended())))
	return nil
}

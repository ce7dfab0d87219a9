package stream

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
)

// archiverReads are the gap sources of the archiver's consumers whose streams discard messages. The stream of
// events discards nothing.
var archiverReads = map[Consumer]string{
	ArchiverUnanswered: coverage.UnansweredSource, ArchiverIntents: coverage.ReceptionsSource, ArchiverAttempts: coverage.AttemptsSource,
}

// A mark is the position of a stream and of the archiver's consumer at a check.
type mark struct {
	consumer *jetstream.ConsumerInfo
	passed   uint64    // every message up to this sequence has been delivered or discarded
	since    time.Time // every message that can still be lost was stored after this time

	// The stream's last sequence at nextSince, which replaces since once the archiver has got that far.
	next      uint64
	nextSince time.Time
}

// lostSince counts the messages that were discarded unarchived between two marks. The stream has nothing up to gone.
//
// The archiver keeps what it has fetched until that is sealed, so it needs one delivery for each sequence. Any shortfall
// was discarded, whether from the start of the stream or from the middle by a namespace's limit.
func (m *mark) lostSince(before *mark, gone uint64) (lost uint64) {
	was, is := before.consumer, m.consumer
	if m.passed < before.passed || is.Delivered.Consumer < was.Delivered.Consumer {
		return 0 // the stream or the consumer was reset, and the numbers are not comparable
	}
	sequences, deliveries := m.passed-before.passed, is.Delivered.Consumer-was.Delivered.Consumer
	lost = sequences - min(sequences, deliveries)
	// An archiver that has stopped fetching may be dead, so its unacknowledged messages are lost with the stream's copy.
	if fetched := min(gone, was.Delivered.Stream); deliveries == 0 && fetched > was.AckFloor.Stream {
		lost += min(fetched-was.AckFloor.Stream, uint64(was.NumAckPending))
	}
	return lost
}

// discarded counts and records what a stream has discarded unarchived since the last check, which is nil at first. After
// an error, the next check finds the loss again.
func (s *Stream) discarded(ctx context.Context, consumer Consumer, before *mark) (*mark, error) {
	source, discards := archiverReads[consumer]
	if !discards {
		return nil, nil
	}
	// The stream is read first, so that the consumer's counters include every delivery of a message that is gone.
	checked := time.Now()
	stream, err := s.lookUpStream(ctx, streamNames[readings[consumer].of])
	if err != nil {
		return before, fmt.Errorf("look up the stream: %w", err)
	}
	reader, err := s.lookUpConsumer(ctx, consumer)
	if err != nil {
		return before, fmt.Errorf("look up the consumer: %w", err)
	}
	state, info := stream.CachedInfo().State, reader.CachedInfo()
	if before == nil {
		since, err := s.lastSealed(ctx)
		if err != nil {
			return nil, err
		}
		before = &mark{consumer: info, passed: info.Delivered.Stream, since: since, nextSince: since}
	}
	gone := max(state.FirstSeq, 1) - 1 // FirstSeq is 0 if the stream never had a message
	now := *before
	now.consumer, now.passed = info, max(info.Delivered.Stream, gone)
	if lost := now.lostSince(before, gone); lost > 0 {
		g := gap.Gap{
			Source: source, Reason: "the stream discarded them before they were archived",
			From: before.since.Add(-ingestDelay), FoundAt: time.Now(),
		}
		if info.Delivered.Stream <= gone && state.Msgs > 0 && state.FirstTime.After(g.From) {
			g.Until = state.FirstTime
		}
		losses, err := byNamespace(ctx, g, stream, before.consumer.AckFloor.Stream)
		if err != nil {
			return before, fmt.Errorf("find the namespaces that lost events: %w", err)
		}
		for _, loss := range losses {
			if err := s.recordLoss(ctx, loss); err != nil {
				return before, err
			}
		}
		s.metrics.discarded.WithLabelValues(string(consumer)).Add(float64(lost))
	}
	finished := now.passed
	if info.NumAckPending > 0 {
		finished = info.AckFloor.Stream
	}
	if finished >= state.LastSeq {
		now.next, now.nextSince = state.LastSeq, checked
	}
	if finished >= now.next {
		now.since, now.next, now.nextSince = now.nextSince, state.LastSeq, checked
	}
	return &now, nil
}

// lastSealed returns when the archiver last appended a batch, or when the stream of batches was created.
func (s *Stream) lastSealed(ctx context.Context) (time.Time, error) {
	stream, err := s.js.Stream(ctx, streamNames[batches])
	if err != nil {
		return time.Time{}, fmt.Errorf("look up the batches: %w", err)
	}
	if info := stream.CachedInfo(); info.State.Msgs > 0 {
		return info.State.LastTime, nil
	}
	return stream.CachedInfo().Created, nil
}

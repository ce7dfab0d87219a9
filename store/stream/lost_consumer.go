package stream

import (
	"context"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
)

// lostConsumerSources are the gap sources of the consumers whose deletion loses events: the events stream drops a message
// as soon as no consumer is waiting for it. The other streams keep theirs for a recreated consumer.
var lostConsumerSources = map[Consumer]string{ProjectorEvents: coverage.ProjectorSource, ArchiverEvents: coverage.ArchiverEventsSource}

// ingestDelay is how much older than its arrival in the stream an event is assumed to be at most. It exceeds the time
// for which kube-apiserver retries a webhook batch.
const ingestDelay = 5 * time.Minute

// recordLostConsumer records a gap for the events that a deleted consumer may have missed. It runs before the consumer is
// recreated, so that a crash in between cannot hide the loss. The gap has no start if this process never saw the consumer.
func (s *Stream) recordLostConsumer(ctx context.Context, consumer Consumer) error {
	source, losesEvents := lostConsumerSources[consumer]
	if !losesEvents {
		return nil
	}
	stream, err := s.js.Stream(ctx, streamNames[events])
	if err != nil || stream.CachedInfo().State.LastSeq == 0 { // a new stream, whose consumers are being created
		return err
	}
	now := time.Now()
	lost := gap.Gap{Source: source, Reason: "the NATS consumer " + string(consumer) + " was deleted", Until: now.Add(2 * requestTimeout), FoundAt: now}
	if acknowledged, seen := s.acknowledged.Load(consumer); seen {
		lost.From = acknowledged.(time.Time).Add(-ingestDelay)
	}
	return s.RecordGap(ctx, lost)
}

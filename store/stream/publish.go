package stream

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
)

// ErrFull is returned by Publish when a stream that discards nothing has no room: hold the events back and repeat.
var ErrFull = errors.New("stream is full")

// window is how many messages of one call to Publish are unacknowledged at a time in each stream: more than a server syncs
// in the time of a round trip, and no more than even a slow disk syncs within publishTimeout.
const window = 64

// What clients can cause in any number is published in batches, each synced once: message by message the disk would take
// less than kube-apiserver logs, and everything behind would come late. Of fewer messages a batch costs more than it saves.
const (
	minBatch = 16
	maxBatch = 1000 // the server's limit
	// batchTimeout is for how long a batch is waited for: sent message by message, which follows, it costs many times more.
	batchTimeout = 5 * publishTimeout
)

// maxUnsure is how long an event of which clients can cause any number may be. One that is longer is kept without what
// says nothing of the operation.
const maxUnsure = 4 << 10

// Error codes with which a server says that a message does not fit.
const (
	codeStoreFailed         jetstream.ErrorCode = 10077
	codeInsufficientStorage jetstream.ErrorCode = 10047
	codeResourcesExceeded   jetstream.ErrorCode = 10023
)

// Publish returns nil when every event is durably acknowledged by the stream it belongs to. After an error some may be
// and some may not: repeat the call. An event that its stream took within two minutes is acknowledged and not
// stored again. The streams are published to side by side, so that no number of requests that came to nothing, which
// anybody can cause, delays what histories are made of.
func (s *Stream) Publish(ctx context.Context, list []event.Event) error {
	s.publishing.RLock()
	defer s.publishing.RUnlock()
	if s.conn.IsClosed() {
		return ErrClosed
	}
	parts := map[kind][]*event.Event{}
	var probes []*event.Event // they go last, because their arrival vouches for the events before them
	for i := range list {
		k := route(&list[i])
		if _, isProbe := coverage.ProbeOf(&list[i]); isProbe && k == attempts {
			probes = append(probes, &list[i])
		} else {
			parts[k] = append(parts[k], &list[i])
		}
	}
	failures := make(chan error, len(parts))
	for k, part := range parts {
		go func() { failures <- s.send(ctx, k, part) }()
	}
	var all error
	for range parts {
		all = errors.Join(all, <-failures)
	}
	if all != nil {
		return all
	}
	return s.send(ctx, attempts, probes)
}

// send publishes the events of one stream. A batch is refused if the stream has one of its messages already; what is not
// known to be stored as a batch is sent message by message.
func (s *Stream) send(ctx context.Context, k kind, list []*event.Event) error {
	for some := range slices.Chunk(list, maxBatch) {
		if k != events && len(some) >= minBatch && s.sendBatch(ctx, k, some) == nil {
			s.metrics.published.WithLabelValues(streamNames[k]).Add(float64(len(some)))
			continue
		}
		if err := s.sendEach(ctx, k, some); err != nil {
			return s.failure(k, err)
		}
	}
	return nil
}

// sendBatch publishes events that are stored together or not at all.
func (s *Stream) sendBatch(ctx context.Context, k kind, list []*event.Event) error {
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	id := rand.Text()
	for n, e := range list {
		m, err := message(ctx, k, e)
		if err != nil {
			return err
		}
		m.Header.Set("Nats-Batch-Id", id)
		m.Header.Set("Nats-Batch-Sequence", strconv.Itoa(n+1))
		if n < len(list)-1 {
			if err := s.conn.PublishMsg(m); err != nil {
				return err
			}
			continue
		}
		m.Header.Set("Nats-Batch-Commit", "1")
		answer, err := s.conn.RequestMsgWithContext(ctx, m)
		if err != nil {
			return err
		}
		var stored struct {
			Stream string              `json:"stream"`
			Count  int                 `json:"count"`
			Error  *jetstream.APIError `json:"error"`
		}
		if err := json.Unmarshal(answer.Data, &stored); err != nil {
			return err
		}
		if stored.Error != nil {
			return stored.Error
		}
		if stored.Stream != streamNames[k] || stored.Count != len(list) {
			return fmt.Errorf("%d of %d messages were stored in %s", stored.Count, len(list), stored.Stream)
		}
	}
	return nil
}

// sendEach publishes events one by one. What is not answered in time was lost on its way, as with a server that ends, or
// the disk is slow: it is sent again as long as something is acknowledged, and once more. The error says what happened to
// the first that failed.
func (s *Stream) sendEach(ctx context.Context, k kind, list []*event.Event) error {
	for some := range slices.Chunk(list, window) {
		for silent := 0; len(some) > 0; {
			late, err := s.sendWindow(ctx, k, some)
			if len(late) < len(some) {
				silent = 0
			} else if silent++; silent == 2 {
				err = jetstream.ErrAsyncPublishTimeout
			}
			if err != nil {
				return err
			}
			some = late
		}
	}
	return nil
}

// sendWindow sends events together, waits for the answers to all, and returns those that had none in time.
func (s *Stream) sendWindow(ctx context.Context, k kind, list []*event.Event) (late []*event.Event, first error) {
	var answers []jetstream.PubAckFuture
	for _, e := range list {
		m, err := message(ctx, k, e)
		if err != nil {
			first = err
			break
		}
		answer, err := s.js.PublishMsgAsync(m, jetstream.WithExpectStream(streamNames[k]), jetstream.WithStallWait(publishTimeout))
		if err != nil {
			first = err
			break
		}
		answers = append(answers, answer)
	}
	for i, answer := range answers {
		var err error
		select {
		case <-answer.Ok():
			s.metrics.published.WithLabelValues(streamNames[k]).Inc()
			continue
		case err = <-answer.Err():
		case <-ctx.Done():
			err = ctx.Err()
		}
		if errors.Is(err, jetstream.ErrAsyncPublishTimeout) {
			late = append(late, list[i])
		} else if first == nil {
			first = err
		}
	}
	return late, first
}

// message is what an event is sent as.
func message(ctx context.Context, k kind, e *event.Event) (*nats.Msg, error) {
	payload, err := encodeEvent(k, e)
	if err != nil {
		return nil, fmt.Errorf("encode an event: %w", err)
	}
	return &nats.Msg{Subject: subject(e), Data: payload, Header: nats.Header{nats.MsgIdHdr: {e.Identity() + coverage.ReplayIDSuffix(ctx)}}}, nil
}

// encodeEvent is the event as it is sent.
func encodeEvent(k kind, e *event.Event) ([]byte, error) {
	payload, err := json.Marshal(e)
	if err != nil || k == events || len(payload) <= maxUnsure {
		return payload, err
	}
	short := *e
	short.RequestURI, short.UserAgent = "", ""
	if e.DryRunInURI() {
		short.RequestURI = "?dryRun=All"
	}
	return json.Marshal(&short)
}

// failure counts what went wrong and gives it a type.
func (s *Stream) failure(k kind, err error) error {
	var api *jetstream.APIError
	switch {
	case errors.As(err, &api) && isFull(api):
		s.metrics.full.Inc()
		return fmt.Errorf("publish to %s: %w: %w", streamNames[k], ErrFull, err)
	case errors.Is(err, nats.ErrMaxPayload):
		s.metrics.tooLarge.Inc()
		return fmt.Errorf("publish to %s: %w: %s", streamNames[k], err, wantedPayload)
	case errors.Is(err, jetstream.ErrNoStreamResponse):
		err = fmt.Errorf("%w: mintlog streams must be running", err)
	}
	s.metrics.failed.Inc()
	return fmt.Errorf("publish to %s: %w", streamNames[k], s.explain(err))
}

func isFull(err *jetstream.APIError) bool {
	return err.ErrorCode == codeStoreFailed || err.ErrorCode == codeInsufficientStorage || err.ErrorCode == codeResourcesExceeded
}

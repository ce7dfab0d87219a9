package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
)

// ReadProbes calls handle with each event that was stored since a time and is addressed like a probe in mintlog's namespace,
// oldest first. Any client can cause such an event, so the caller must check its user. No consumer is affected.
func (s *Stream) ReadProbes(ctx context.Context, namespace string, since time.Time, handle func(e *event.Event, stored time.Time)) error {
	refused, err := s.js.Stream(ctx, streamNames[attempts])
	if err != nil {
		return fmt.Errorf("look up the stream of probes: %w", err)
	}
	next, err := firstStoredSince(ctx, refused, since)
	if err != nil {
		return fmt.Errorf("find the first probe: %w", err)
	}
	name := strings.TrimSuffix(coverage.ProbeSecret, event.AccountSecretSuffix)
	ofProbes := jetstream.WithGetMsgSubject(about(attempts, namespace, name, "write"))
	for {
		message, err := refused.GetMsg(ctx, next, ofProbes)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read a probe: %w", err)
		}
		var e event.Event
		if json.Unmarshal(message.Data, &e) == nil { // an unreadable probe counts as lost
			handle(&e, message.Time)
		}
		next = message.Sequence + 1
	}
}

// firstStoredSince bisects a stream that discards only its oldest messages.
func firstStoredSince(ctx context.Context, stream jetstream.Stream, since time.Time) (sequence uint64, err error) {
	state := stream.CachedInfo().State
	low, high := max(state.FirstSeq, 1), state.LastSeq+1
	for low < high {
		middle := low + (high-low)/2
		message, err := stream.GetMsg(ctx, middle)
		switch {
		case errors.Is(err, jetstream.ErrMsgNotFound): // it was discarded meanwhile
			low = middle + 1
		case err != nil:
			return 0, err
		case message.Time.Before(since):
			low = middle + 1
		default:
			high = middle
		}
	}
	return low, nil
}

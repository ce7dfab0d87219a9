package stream

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"
)

// undelivered returns how many messages a consumer has not received yet. NATS acknowledges a publish before it adds the
// message to NumPending, so the stream's state serves as a lower bound.
func undelivered(state jetstream.StreamState, info *jetstream.ConsumerInfo) uint64 {
	mayBeDelivered := max(info.Delivered.Stream+1, state.FirstSeq) - state.FirstSeq
	return max(info.NumPending, state.Msgs-min(mayBeDelivered, state.Msgs))
}

// oldestWaiting returns the first message that a consumer has not acknowledged, or nil.
func (s *Stream) oldestWaiting(ctx context.Context, info *jetstream.ConsumerInfo) (*jetstream.RawStreamMsg, error) {
	stream, err := s.js.Stream(ctx, info.Stream)
	if err != nil {
		return nil, fmt.Errorf("look up the stream: %w", err)
	}
	if info.NumAckPending == 0 && undelivered(stream.CachedInfo().State, info) == 0 {
		return nil, nil
	}
	oldest, err := stream.GetMsg(ctx, info.AckFloor.Stream+1, jetstream.WithGetMsgSubject(">"))
	if errors.Is(err, jetstream.ErrMsgNotFound) { // it was acknowledged or expired meanwhile
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("look up the oldest message: %w", err)
	}
	return oldest, nil
}

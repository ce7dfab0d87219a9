package stream

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const heartbeatKey = "heartbeat" // in the bucket of gaps

// LastHeartbeat is when somebody, in whichever process, was last there to receive audit events; zero if nobody was.
func (s *Stream) LastHeartbeat(ctx context.Context) (time.Time, error) {
	value, _, err := s.gaps.Get(ctx, heartbeatKey)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return time.Time{}, fmt.Errorf("read the heartbeat: %w", err)
	}
	if last, err := s.format1Heartbeat(ctx); err != nil || last.After(beatAt(value)) {
		return last, err
	}
	return beatAt(value), nil
}

// Beat notes that somebody is there now.
func (s *Stream) Beat(ctx context.Context, now time.Time) error {
	if err := s.gaps.change(ctx, heartbeatKey, func(value []byte) ([]byte, error) {
		if beatAt(value).After(now) { // by a process whose clock is ahead
			return nil, nil
		}
		return now.AppendFormat(nil, time.RFC3339Nano), nil
	}); err != nil {
		return fmt.Errorf("record the heartbeat: %w", err)
	}
	return nil
}

// beatAt takes for none what cannot be read: it will be replaced.
func beatAt(value []byte) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, string(value))
	return at
}

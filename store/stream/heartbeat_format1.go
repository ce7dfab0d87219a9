package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// format1HeartbeatKey is where release 0.1.0 stored the heartbeat. It is read on every beat, not converted once, because
// a 0.1.0 receiver keeps writing it during a rolling upgrade and after a rollback.
const format1HeartbeatKey = "attendance"

func (s *Stream) format1Heartbeat(ctx context.Context) (time.Time, error) {
	value, _, err := s.gaps.Get(ctx, format1HeartbeatKey)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return time.Time{}, fmt.Errorf("read the heartbeat: %w", err)
	}
	var attendance struct {
		At time.Time `json:"at"`
	}
	_ = json.Unmarshal(value, &attendance) // absent or unreadable counts as no heartbeat, as in beatAt
	return attendance.At, nil
}

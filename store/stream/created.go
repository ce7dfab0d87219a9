package stream

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// createdKey pins a stream's time of creation in its metadata, so that it does not depend on what a server reports after
// a restart.
const createdKey = "mintlog.created"

func createdAt(info *jetstream.StreamInfo) time.Time {
	if pinned, err := time.Parse(time.RFC3339Nano, info.Config.Metadata[createdKey]); err == nil {
		return pinned
	}
	return info.Created.UTC()
}

// Created returns when the stream that a consumer reads was created. A different time means that it was replaced.
func (s *Stream) Created(ctx context.Context, consumer Consumer) (time.Time, error) {
	name := streamNames[readings[consumer].of]
	stream, err := s.js.Stream(ctx, name)
	if err != nil {
		return time.Time{}, fmt.Errorf("look up stream %s: %w", name, err)
	}
	return createdAt(stream.CachedInfo()), nil
}

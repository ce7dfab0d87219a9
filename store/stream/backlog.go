package stream

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

const (
	// backlogKey is in the bucket of gaps because a replay may read that, but not the archiver's consumers.
	backlogKey      = "backlog"
	backlogInterval = 5 * time.Second
	// backlogMargin allows for events behind the oldest waiting one that were received before it.
	backlogMargin = 5 * time.Minute
)

// normalWait is how long a healthy archiver leaves a message unacknowledged. It acknowledges a batch only after
// VictoriaLogs has written it to disk.
var normalWait = map[Consumer]time.Duration{
	ArchiverEvents: 10 * time.Second, ArchiverUnanswered: 10 * time.Second, ArchiverBatches: 30 * time.Second,
}

// ArchiveBacklog returns the time from which changes may be waiting for an archiver that is behind. It is zero if the
// archiver was keeping up when the process that maintains the streams last checked.
func (s *Stream) ArchiveBacklog(ctx context.Context) (since time.Time, err error) {
	value, _, err := s.gaps.Get(ctx, backlogKey)
	if errors.Is(err, ErrNotFound) {
		return since, nil
	}
	if err == nil {
		err = since.UnmarshalText(value)
	}
	if err != nil {
		return since, fmt.Errorf("read the archiver's backlog: %w", err)
	}
	return since, nil
}

// watchBacklog keeps what ArchiveBacklog returns up to date until ctx is done.
func (s *Stream) watchBacklog(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(backlogInterval):
		}
		if err := s.recordBacklog(ctx, time.Now()); err != nil && ctx.Err() == nil {
			s.log.Debug("cannot record the archiver's backlog", "error", err) // checkAll warns about the same consumers
		}
	}
}

func (s *Stream) recordBacklog(ctx context.Context, now time.Time) error {
	var since time.Time
	for consumer, wait := range normalWait {
		reader, err := s.reader(ctx, consumer)
		if err != nil {
			return err
		}
		oldest, err := s.oldestWaiting(ctx, reader.CachedInfo())
		if err != nil {
			return err
		}
		if oldest == nil || now.Sub(oldest.Time) < wait {
			continue
		}
		if at := receivedAt(oldest).Add(-backlogMargin); since.IsZero() || at.Before(since) {
			since = at
		}
	}
	return s.gaps.change(ctx, backlogKey, func(before []byte) ([]byte, error) {
		if before == nil && since.IsZero() {
			return nil, nil
		}
		return since.UTC().Truncate(time.Minute).MarshalText()
	})
}

// receivedAt returns when the request of an event, or the first request of a batch, was received. It is no later than
// the time at which the message was stored.
func receivedAt(m *jetstream.RawStreamMsg) time.Time {
	var times struct {
		Event time.Time `json:"requestReceivedTimestamp"`
		Batch time.Time `json:"first"`
	}
	firstLine, _, _ := bytes.Cut(m.Data, []byte("\n"))
	_ = json.Unmarshal(firstLine, &times) // without either, the time of storage is all that is known
	for _, at := range []time.Time{times.Event, times.Batch} {
		if !at.IsZero() && at.Before(m.Time) {
			return at
		}
	}
	return m.Time
}

package serve

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
)

// disableArchive tells the alerts that no archiver is expected, and consumes in its place.
func disableArchive(p runtime, s *stream.Stream) []part {
	promauto.With(p.Registry).NewGauge(archiveDisabledMetric).Set(1)
	return unarchived(s)
}

// unarchived takes out of the stream what it keeps for an archive that there is not: the stream would fill up, and stop.
func unarchived(s *stream.Stream) []part {
	var parts []part
	loss := &unarchivedLoss{stream: s}
	for _, consumer := range []stream.Consumer{stream.ArchiverEvents, stream.ArchiverUnanswered, stream.ArchiverIntents, stream.ArchiverAttempts} {
		parts = append(parts, func(ctx context.Context) error {
			return s.Consume(ctx, consumer, func(m *stream.Message) {
				if loss.record(ctx, m.Event.RequestReceivedTimestamp) == nil {
					_ = m.Ack() // it comes again otherwise
				}
			})
		})
	}
	return parts
}

// An unarchivedLoss is the gap that grows in the archive while archiving is disabled.
type unarchivedLoss struct {
	stream *stream.Stream

	mu       sync.Mutex
	recorded gap.Gap
}

// record makes sure that the gap includes an event of that time. The gap reaches a minute to either side, so that most
// events need no write.
func (l *unarchivedLoss) record(ctx context.Context, at time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	isRecorded := !at.Before(l.recorded.From) && !at.After(l.recorded.Until)
	if isRecorded || !event.Plausible(at) {
		return nil
	}
	g := gap.Gap{Source: coverage.DisabledSource, Reason: "--victorialogs was not set", From: at.Add(-time.Minute), Until: at.Add(time.Minute), FoundAt: time.Now()}
	if l.recorded.Source != "" {
		g = l.recorded.Join(g)
	}
	if err := l.store(ctx, g); err != nil {
		return err
	}
	l.recorded = g
	return nil
}

// store keeps the gap closed until there has been an archive, because nothing can be missing from one before. The projector
// needs the closed gap to know that its probes are not meant to be archived. Such a gap is closed at the time it was found.
func (l *unarchivedLoss) store(ctx context.Context, g gap.Gap) error {
	_, _, err := l.stream.LastBatch(ctx)
	if err == nil {
		return l.stream.RecordGap(ctx, g)
	}
	if !errors.Is(err, stream.ErrNotFound) {
		return err
	}
	g.ClosedAt = g.FoundAt
	if err := l.stream.RecordGap(ctx, g); err != nil {
		return err
	}
	return eachUnarchivedGap(ctx, l.stream, func(stored gap.Gap) error { // a gap that grows is opened again
		return l.stream.CloseGap(ctx, stored, stored.FoundAt)
	})
}

// openUnarchivedGaps reports the time before the archive was first enabled as missing from it.
func openUnarchivedGaps(ctx context.Context, s *stream.Stream) error {
	return eachUnarchivedGap(ctx, s, func(g gap.Gap) error {
		if !g.ClosedAt.Equal(g.FoundAt) { // it is open, or a replay has closed it
			return nil
		}
		g.Until, g.ClosedAt = g.End().Add(time.Microsecond), time.Time{} // only a later end opens a stored gap
		return s.RecordGap(ctx, g)
	})
}

func eachUnarchivedGap(ctx context.Context, s *stream.Stream, handle func(gap.Gap) error) error {
	gaps, err := s.Gaps(ctx)
	if err != nil {
		return err
	}
	for _, g := range gaps {
		if g.Source != coverage.DisabledSource {
			continue
		}
		if err := handle(g); err != nil {
			return err
		}
	}
	return nil
}

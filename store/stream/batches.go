package stream

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// maxWaiting is how many batches may wait for VictoriaLogs. At a megabyte each the stream holds more: the newest stays for
// the next to go on from.
const maxWaiting = 200

// A Batch is what the archiver is about to bring into VictoriaLogs, as it comes back until that is done.
type Batch struct {
	Value []byte
	Delivery
}

func (s *Stream) batchesConfig() jetstream.StreamConfig {
	return jetstream.StreamConfig{
		Name: streamNames[batches], Subjects: []string{subjectRoot + string(batches)}, Description: "what goes to VictoriaLogs, in its order",
		Storage: jetstream.FileStorage, Replicas: max(s.options.Replicas, 1), MaxBytes: sideBytes, Discard: jetstream.DiscardOld,
		DenyDelete: true, DenyPurge: true,
	}
}

// LastBatch is the newest batch, and its sequence; ErrNotFound if there was none yet.
func (s *Stream) LastBatch(ctx context.Context) (value []byte, sequence uint64, err error) {
	return s.readBatch(ctx, func(is jetstream.Stream) (*jetstream.RawStreamMsg, error) {
		return is.GetLastMsgForSubject(ctx, subjectRoot+string(batches))
	})
}

// BatchAt is the batch of that sequence; ErrNotFound if the stream has it no more.
func (s *Stream) BatchAt(ctx context.Context, sequence uint64) ([]byte, error) {
	value, _, err := s.readBatch(ctx, func(is jetstream.Stream) (*jetstream.RawStreamMsg, error) { return is.GetMsg(ctx, sequence) })
	return value, err
}

// StoredBatch is the last up to which VictoriaLogs has all; ErrNotFound if there is none, or the stream has it no more.
func (s *Stream) StoredBatch(ctx context.Context) ([]byte, error) {
	reader, err := s.lookUpConsumer(ctx, ArchiverBatches)
	if err != nil {
		return nil, fmt.Errorf("look up which batches are stored: %w", err)
	}
	last := reader.CachedInfo().AckFloor.Stream
	if last == 0 {
		return nil, ErrNotFound
	}
	return s.BatchAt(ctx, last)
}

func (s *Stream) readBatch(ctx context.Context, read func(jetstream.Stream) (*jetstream.RawStreamMsg, error)) (value []byte, sequence uint64, err error) {
	is, err := s.js.Stream(ctx, streamNames[batches])
	if err != nil {
		return nil, 0, fmt.Errorf("look up the batches: %w", err)
	}
	found, err := read(is)
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil, 0, ErrNotFound
	}
	if err != nil {
		return nil, 0, fmt.Errorf("read a batch: %w", err)
	}
	return found.Data, found.Sequence, nil
}

// AppendBatch puts a batch behind the one of that sequence, 0 if there is none, and returns its own. It is ErrConflict if
// another is the last, which may be this one after all, and ErrFull while VictoriaLogs takes none.
func (s *Stream) AppendBatch(ctx context.Context, value []byte, last uint64) (sequence uint64, err error) {
	stream, err := s.js.Stream(ctx, streamNames[batches])
	if err != nil {
		return 0, fmt.Errorf("count pending batches: %w", err)
	}
	reader, err := s.lookUpConsumer(ctx, ArchiverBatches)
	if err != nil {
		return 0, fmt.Errorf("count pending batches: %w", err)
	}
	if is := reader.CachedInfo(); undelivered(stream.CachedInfo().State, is)+uint64(is.NumAckPending) >= maxWaiting {
		return 0, fmt.Errorf("%w: %d batches wait for VictoriaLogs", ErrFull, maxWaiting)
	}
	stored, err := s.js.PublishMsg(ctx, &nats.Msg{Subject: subjectRoot + string(batches), Data: value}, jetstream.WithExpectLastSequence(last))
	if err != nil {
		return 0, fmt.Errorf("append a batch: %w", typed(err))
	}
	return stored.Sequence, nil
}

// Progress returns the sequence up to which a consumer has acknowledged all messages, and how many it has not.
func (s *Stream) Progress(ctx context.Context, consumer Consumer) (acknowledged uint64, waiting int, err error) {
	reader, err := s.lookUpConsumer(ctx, consumer)
	if err != nil {
		return 0, 0, fmt.Errorf("look up the consumer %s: %w", consumer, err)
	}
	info := reader.CachedInfo()
	return info.AckFloor.Stream, int(info.NumPending) + info.NumAckPending, nil
}

// AwaitHandled returns once a consumer has acknowledged the messages that its stream has now.
func (s *Stream) AwaitHandled(ctx context.Context, consumer Consumer, poll time.Duration) error {
	reader, err := s.reader(ctx, consumer)
	if err != nil {
		return err
	}
	info := reader.CachedInfo()
	awaitUntil := func(isReached func() bool) error {
		for !isReached() {
			select {
			case <-time.After(poll):
			case <-ctx.Done():
				return fmt.Errorf("%s is behind: %w", consumer, ctx.Err())
			}
			if info, err = reader.Info(ctx); err != nil {
				return err
			}
		}
		return nil
	}
	// A namespace's limit discards messages from the middle of a stream, so the last sequence can be higher than this one.
	// It has been delivered once the consumer has made as many deliveries as there are messages now.
	last := info.Delivered.Stream + info.NumPending
	deliveries := info.Delivered.Consumer + info.NumPending
	if err := awaitUntil(func() bool { return info.NumPending == 0 || info.Delivered.Consumer >= deliveries }); err != nil {
		return err
	}
	last = max(last, info.Delivered.Stream)
	return awaitUntil(func() bool { return info.AckFloor.Stream >= last || info.NumPending+uint64(info.NumAckPending) == 0 })
}

// NextBatch waits for the next batch that is not in hand, and returns nil if none comes.
func (s *Stream) NextBatch(ctx context.Context, wait time.Duration) (*Batch, error) {
	next, err := s.fetch(ctx, ArchiverBatches, 1, wait)
	if err != nil || len(next) == 0 {
		return nil, err
	}
	return &Batch{Value: next[0].Data(), Delivery: s.delivery(next[0])}, nil
}

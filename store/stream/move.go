package stream

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/store/stream/internal/transfer"
)

// takeOver returns nil once the previous servers have no stream left.
func (s *Stream) takeOver(ctx context.Context) error {
	peers := s.options.Peers
	// A server accepts a peer on its client port only while it hands over. If all do, no client can change the streams.
	var source *nats.Conn
	for _, address := range peers.MoveFrom {
		conn, err := nats.Connect("tls://"+address, nats.Name("mintlog-move"), nats.Secure(peers.TLS), nats.NoReconnect(), nats.Timeout(handshakeSeconds*time.Second))
		if err != nil {
			return fmt.Errorf("%s is not handing over its streams: %w", address, err)
		}
		defer conn.Close()
		source = conn
	}
	previous, err := jetstream.New(source)
	if err != nil {
		return err
	}
	move := transfer.Move{
		Source: previous, Target: s.js, Replicas: max(s.options.Replicas, 1), Log: s.log,
		IdentityKey: createdKey,
		Identity:    func(info *jetstream.StreamInfo) string { return createdAt(info).Format(time.RFC3339Nano) },
	}
	for _, c := range s.streamConfigs() {
		move.Streams = append(move.Streams, c.Name)
	}
	if peers.Index == 0 {
		err = move.Run(ctx)
		if errors.Is(err, transfer.ErrUnrelated) {
			err = fmt.Errorf("%w; delete the volumes of the one that you want to discard", err)
		}
		return err
	}
	remaining, err := move.Remaining(ctx)
	if len(remaining) > 0 {
		return fmt.Errorf("the first server has %d streams left to move", len(remaining))
	}
	return err
}

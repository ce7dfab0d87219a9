package stream

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/nats-io/nats-server/v2/server"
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
		err = s.runMove(ctx, &move)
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

// runMove syncs a single server's disk once, after the copy. With a sync for each message, NATS takes the restore for stalled
// on a slow disk, and aborts it. A cluster's servers do not sync restored messages one by one.
func (s *Stream) runMove(ctx context.Context, move *transfer.Move) error {
	if s.options.Peers.isCluster() {
		return move.Run(ctx)
	}
	remaining, err := move.Remaining(ctx)
	if err != nil {
		return err
	}
	if len(remaining) > 0 {
		if err := s.syncEachWrite(ctx, false); err != nil {
			return err
		}
	}
	move.Persist = func() error { return s.syncEachWrite(ctx, true) }
	return move.Run(ctx)
}

// syncEachWrite restarts the embedded server if its setting differs, and syncs what it has written so far.
func (s *Stream) syncEachWrite(ctx context.Context, enabled bool) error {
	e := s.embedded
	if e.options.SyncAlways == enabled {
		return nil
	}
	reconnected := s.conn.StatusChanged(nats.CONNECTED)
	defer s.conn.RemoveStatusListener(reconnected)
	e.shutDown()
	synced := syncFiles(filepath.Join(e.options.StoreDir, server.JetStreamStoreDir))
	e.options.SyncAlways = enabled && synced == nil // so that the next attempt syncs again
	if err := errors.Join(synced, e.start()); err != nil {
		return err
	}
	select {
	case <-reconnected:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func syncFiles(directory string) error {
	return filepath.WalkDir(directory, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		return errors.Join(file.Sync(), file.Close())
	})
}

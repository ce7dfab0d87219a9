package serve

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// storedBytes is the size of a server's streams on disk.
func (s *peerServer) storedBytes() (size int64) {
	streams := filepath.Join(s.flags.storage.Directory(), "jetstream", "$G")
	_ = filepath.WalkDir(streams, func(_ string, entry fs.DirEntry, err error) error { // files come and go meanwhile
		if err != nil {
			return nil
		}
		if info, err := entry.Info(); err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}

func TestSourceOfAMove(t *testing.T) {
	need.Extended(t)
	t.Parallel()
	const values = 100
	f := newPeerFixture(t)
	single, cluster := f.newServers(1), f.newServers(3)
	single.restart(false, nil)
	projector := f.connect(single, "projector")
	for n := range values {
		key := fmt.Sprint("account", n)
		wait.For(t, func() error {
			_, revision, _ := projector.Evidence().Get(t.Context(), key) // an earlier attempt may have stored it
			_, err := projector.Evidence().Put(t.Context(), key, evidenceValue(key), revision)
			return err
		})
	}
	evidenceBytes := int64(values * len(evidenceValue("")))

	single.restart(true, nil)
	cluster.restart(false, single)
	wait.True(t, func() bool { return single[0].storedBytes() < evidenceBytes/2 })

	for _, s := range cluster {
		assert.Greater(t, s.storedBytes(), evidenceBytes*3/4, "when the source deleted the evidence") // the rest may be buffered
	}
	cluster.awaitReady()
	for _, s := range cluster {
		assert.Zero(t, metrictest.Sum(t, s.runtime.Registry, "mintlog_stream_recreated_total"))
	}
}

func TestStreamServerWithoutPeers(t *testing.T) {
	need.Extended(t)
	t.Parallel()
	f := newPeerFixture(t)
	cluster := f.newServers(3)
	cluster.restart(false, nil)
	cluster.awaitReady()
	connect := func() (*nats.Conn, error) {
		key, err := nats.NkeyOptionFromSeed(f.file("mint", "nkey"))
		require.NoError(t, err)
		return nats.Connect("tls://"+cluster.addresses()[0], key, nats.RootCAs(f.file("mint", "ca.crt")), nats.NoReconnect())
	}
	client, err := connect()
	require.NoError(t, err)
	defer client.Close()

	cluster[1].stop()
	cluster[2].stop()
	wait.True(t, client.IsClosed, "the server keeps its client")
	_, err = connect()
	require.Error(t, err)
	require.Error(t, cluster[0].ready())

	cluster[1:].restart(false, nil)
	wait.For(t, func() error {
		again, err := connect()
		if err == nil {
			again.Close()
		}
		return errors.Join(err, cluster[0].ready())
	})
}

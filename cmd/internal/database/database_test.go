package database

import (
	"context"
	"crypto/rand"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/format"
)

func TestHashes(t *testing.T) {
	for engine, name := range Formats {
		t.Run(name, func(t *testing.T) {
			for range 20 {
				stored, err := format.Unissued(name, format.Parameters{}, rand.Reader, "app")
				require.NoError(t, err)
				hash := string(stored)
				for other := range Formats {
					assert.Equal(t, other == engine, other.IsHash(hash), other)
				}
				assert.False(t, engine.IsHash(hash+"'"))
				assert.False(t, engine.IsHash("'"+hash))
				assert.Equal(t, "near '***' and '***'", Redact("near '"+hash+"' and '"+hash[:30]+"'"))
			}
		})
	}
}

func TestTunnel(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	dial := TunnelDialer(ServeTunnel)
	t.Run("it relays both ways, after the dial's context has ended", func(t *testing.T) {
		dialing, cancel := context.WithCancel(t.Context())
		client, err := dial(dialing, listener.Addr().String())
		cancel()
		require.NoError(t, err)
		server, err := listener.Accept()
		require.NoError(t, err)
		go func() {
			_, _ = io.CopyN(server, server, 4) // the client checks the echo
			_ = server.Close()
		}()
		_, err = client.Write([]byte("ping"))
		require.NoError(t, err)
		echo, err := io.ReadAll(client)
		require.NoError(t, err)
		assert.Equal(t, "ping", string(echo))
	})
	t.Run("a failed connection fails the dial", func(t *testing.T) {
		require.NoError(t, listener.Close())
		_, err := dial(t.Context(), "127.0.0.1:99999")
		assert.ErrorContains(t, err, "invalid port")
	})
}

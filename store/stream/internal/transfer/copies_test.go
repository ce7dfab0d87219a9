package transfer

import (
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// serverWith starts a server that has the stream A, unless held is the zero value.
func serverWith(t *testing.T, held ownCopy) *server.Server {
	s, err := server.NewServer(&server.Options{DontListen: true, NoSigs: true, JetStream: true, StoreDir: t.TempDir()})
	require.NoError(t, err)
	s.Start()
	t.Cleanup(s.WaitForShutdown)
	t.Cleanup(s.Shutdown)
	require.True(t, s.ReadyForConnections(time.Minute))
	if held == (ownCopy{}) {
		return s
	}
	js := connectTo(t, s)
	stream, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "A", FirstSeq: held.LastSequence - held.Messages + 1})
	require.NoError(t, err)
	for range held.Messages {
		_, err := js.Publish(t.Context(), "A", nil)
		require.NoError(t, err)
	}
	if held.Consumers > 0 {
		_, err := stream.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: "reader"})
		require.NoError(t, err)
	}
	return s
}

func connectTo(t *testing.T, s *server.Server) jetstream.JetStream {
	conn, err := nats.Connect("", nats.InProcessServer(s))
	require.NoError(t, err)
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn)
	require.NoError(t, err)
	return js
}

func TestOwnCopies(t *testing.T) {
	whole := ownCopy{Messages: 3, LastSequence: 5, Consumers: 1}
	leader := serverWith(t, whole)
	check := func(t *testing.T, servers ...*server.Server) error {
		move := &Move{Target: connectTo(t, leader), Replicas: 3}
		for index, s := range servers {
			require.NoError(t, ReportCopies(move.Target.Conn(), index, func() *server.Server { return s }))
		}
		defer move.Target.Conn().Close()
		stream, err := move.Target.Stream(t.Context(), "A")
		require.NoError(t, err)
		return move.checkOwnCopies(t.Context(), stream.CachedInfo())
	}

	t.Run("are whole", func(t *testing.T) {
		assert.NoError(t, check(t, leader, serverWith(t, whole), serverWith(t, whole)))
	})
	t.Run("are unknown without a report", func(t *testing.T) {
		assert.ErrorContains(t, check(t, leader, leader), "ask server 2")
	})
	for name, held := range map[string]ownCopy{
		"lack the stream":         {},
		"lack the last message":   {Messages: 2, LastSequence: 4, Consumers: 1},
		"lack the first messages": {Messages: 1, LastSequence: 5, Consumers: 1},
		"lack a consumer":         {Messages: 3, LastSequence: 5},
	} {
		t.Run(name, func(t *testing.T) {
			assert.ErrorContains(t, check(t, leader, leader, serverWith(t, held)), "server 2 has")
		})
	}
}

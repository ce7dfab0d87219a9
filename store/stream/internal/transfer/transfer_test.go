package transfer

import (
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A copyState describes a stream. The zero value is a stream that does not exist.
type copyState struct {
	identity string
	messages int
}

func startWith(t *testing.T, streams map[string]copyState) jetstream.JetStream {
	conn, err := nats.Connect(natsserver.Start(t).URL())
	require.NoError(t, err)
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn)
	require.NoError(t, err)
	for name, state := range streams {
		_, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: name, Metadata: map[string]string{"id": state.identity}})
		require.NoError(t, err)
		for n := range state.messages {
			_, err := js.Publish(t.Context(), name, fmt.Append(nil, n))
			require.NoError(t, err)
		}
	}
	return js
}

func contents(t *testing.T, js jetstream.JetStream) map[string]copyState {
	found := map[string]copyState{}
	streams := js.ListStreams(t.Context())
	for info := range streams.Info() {
		found[info.Config.Name] = copyState{info.Config.Metadata["id"], int(info.State.Msgs)}
	}
	require.NoError(t, streams.Err())
	return found
}

func newMove(t *testing.T, source, target jetstream.JetStream) *Move {
	return &Move{
		Source: source, Target: target, Streams: []string{"A", "B"}, Replicas: 1, Log: output.Logger(t),
		IdentityKey: "id", Identity: func(info *jetstream.StreamInfo) string { return info.Config.Metadata["id"] },
	}
}

func TestMove(t *testing.T) {
	type streams = map[string]copyState
	whole := streams{"A": {"a", 3}, "B": {"b", 2}}
	for name, c := range map[string]struct{ source, target streams }{
		"to an empty target":             {whole, nil},
		"interrupted while copying":      {whole, streams{"A": {"a", 3}, "B": {"b", 1}}},
		"interrupted while deleting":     {streams{"B": {"b", 2}}, whole},
		"reversed while copying":         {streams{"A": {"a", 1}}, whole},
		"reversed while deleting":        {whole, streams{"B": {"b", 2}}},
		"repeated after it has finished": {nil, whole},
	} {
		t.Run(name, func(t *testing.T) {
			source, target := startWith(t, c.source), startWith(t, c.target)
			require.NoError(t, newMove(t, source, target).Run(t.Context()))
			assert.Equal(t, whole, contents(t, target))
			assert.Empty(t, contents(t, source))
		})
	}

	t.Run("a target with its own stream", func(t *testing.T) {
		source, target := startWith(t, whole), startWith(t, streams{"B": {"other", 1}})
		require.ErrorIs(t, newMove(t, source, target).Run(t.Context()), ErrUnrelated)
		assert.Equal(t, whole, contents(t, source))
		assert.Equal(t, copyState{"other", 1}, contents(t, target)["B"])
	})

	t.Run("a target that refuses the restore", func(t *testing.T) {
		source := startWith(t, whole)
		move := newMove(t, source, startWith(t, nil))
		move.Replicas = 3
		require.ErrorContains(t, move.Run(t.Context()), "replicas")
		assert.Equal(t, whole, contents(t, source))
	})

	t.Run("reversed before the copy had its consumers", func(t *testing.T) {
		partial, original := startWith(t, whole), startWith(t, whole)
		_, err := original.CreateConsumer(t.Context(), "A", jetstream.ConsumerConfig{Durable: "reader"})
		require.NoError(t, err)
		require.NoError(t, newMove(t, partial, original).Run(t.Context()))
		_, err = original.Consumer(t.Context(), "A", "reader")
		assert.NoError(t, err)
	})

	t.Run("a target that cannot write its copy to disk", func(t *testing.T) {
		source := startWith(t, whole)
		move := newMove(t, source, startWith(t, nil))
		move.Persist = func() error { return assert.AnError }
		require.ErrorIs(t, move.Run(t.Context()), assert.AnError)
		assert.Equal(t, whole, contents(t, source))
	})

	t.Run("an earlier copy that lacks a consumer", func(t *testing.T) {
		source, target := startWith(t, whole), startWith(t, whole)
		_, err := source.CreateConsumer(t.Context(), "A", jetstream.ConsumerConfig{Durable: "reader"})
		require.NoError(t, err)
		move := newMove(t, source, target)
		originals, err := move.Remaining(t.Context())
		require.NoError(t, err)
		assert.ErrorContains(t, move.checkReplicas(t.Context(), originals[0]), "consumers")
		originals[1].State.LastSeq++
		assert.ErrorContains(t, move.checkReplicas(t.Context(), originals[1]), "messages")
		require.NoError(t, move.Run(t.Context()))
		_, err = target.Consumer(t.Context(), "A", "reader")
		assert.NoError(t, err)
	})
}

func TestIsReplicated(t *testing.T) {
	current, behind, offline := &jetstream.PeerInfo{Current: true}, &jetstream.PeerInfo{Current: true, Lag: 1}, &jetstream.PeerInfo{}
	group := func(leader string, replicas ...*jetstream.PeerInfo) *jetstream.ClusterInfo {
		return &jetstream.ClusterInfo{Leader: leader, Replicas: replicas}
	}
	move := Move{Replicas: 3}
	assert.True(t, move.isReplicated(group("a", current, current)))
	for _, incomplete := range []*jetstream.ClusterInfo{nil, group("a", current, behind), group("a", offline, current), group("", current, current)} {
		assert.False(t, move.isReplicated(incomplete))
	}
}

func TestSend(t *testing.T) {
	conn := startWith(t, nil).Conn()
	t.Run("waits for a subscription that is on its way", func(t *testing.T) {
		sent, result := conn.Stats().InMsgs, make(chan error)
		go func() {
			_, err := send(t.Context(), conn, "restore", []byte("chunk"), time.Minute)
			result <- err
		}()
		wait.True(t, func() bool { return conn.Stats().InMsgs > sent }, "the server reports no responders")
		_, err := conn.Subscribe("restore", func(m *nats.Msg) { assert.NoError(t, m.Respond([]byte("-ERR 'no space'"))) })
		require.NoError(t, err)
		assert.ErrorContains(t, <-result, "no space")
	})
	t.Run("gives up on one that never comes", func(t *testing.T) {
		_, err := send(t.Context(), conn, "nobody", nil, time.Minute)
		assert.ErrorIs(t, err, nats.ErrNoResponders)
	})
}

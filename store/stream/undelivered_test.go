package stream

import (
	"slices"
	"testing"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUndelivered(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name                   string
		first, last, stored    uint64
		delivered, count, want uint64
	}{
		{"an empty stream", 0, 0, 0, 0, 0, 0},
		{"everything was delivered", 1, 5, 5, 5, 0, 0},
		{"the server has not counted the newest messages", 1, 5, 5, 2, 1, 3},
		{"the oldest messages expired undelivered", 4, 5, 2, 1, 0, 2},
		{"the newest message was removed", 1, 5, 4, 4, 0, 0},
		{"delivered messages were removed", 1, 9, 3, 7, 2, 2},
		{"the consumer is ahead of the stream's state", 1, 5, 5, 7, 0, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			state := jetstream.StreamState{FirstSeq: c.first, LastSeq: c.last, Msgs: c.stored}
			info := &jetstream.ConsumerInfo{Delivered: jetstream.SequenceInfo{Stream: c.delivered}, NumPending: c.count}
			assert.Equal(t, c.want, undelivered(state, info))
		})
	}
	t.Run("a message counts as soon as its publish returns", func(t *testing.T) {
		s := open(t, testOptions(t))
		for last := range uint64(maxWaiting / 2) {
			_, err := s.AppendBatch(t.Context(), []byte("rows"), last)
			require.NoError(t, err)
			_, consumers, err := s.Inspect(t.Context())
			require.NoError(t, err)
			batches := slices.IndexFunc(consumers, func(c ConsumerState) bool { return c.Name == ArchiverBatches })
			require.Equal(t, last+1, consumers[batches].Pending)
		}
	})
}

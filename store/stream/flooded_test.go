package stream

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func (b *discardBench) publishAs(user, namespace string, count int) {
	list := make([]event.Event, count)
	for i := range list {
		b.published++
		list[i] = mintEvent(b.published, 504)
		list[i].ObjectRef.Namespace, list[i].User.Username = namespace, user
	}
	require.NoError(b.t, b.Publish(b.t.Context(), list))
}

func (b *discardBench) gapNamespaces() (namespaces []string) {
	for _, g := range gapsOf(b.t, b.Stream) {
		namespaces = append(namespaces, g.Namespace)
	}
	return namespaces
}

func TestLossOfAFlood(t *testing.T) {
	t.Parallel()
	t.Run("names its namespace and its client", func(t *testing.T) {
		b := newDiscardBench(t)
		b.publishAs("olga", "tenant-earlier", 10) // at its limit, but archived
		b.archive()
		b.lost()
		b.publishAs("jane", "tenant-quiet", 9)
		b.publishAs("mallory", "tenant-a", 12)
		b.publishAs("omar", "tenant-a", 2)
		b.archive()

		require.Equal(t, 4, b.lost())
		require.Equal(t, []string{"tenant-a"}, b.gapNamespaces())
		assert.Contains(t, gapsOf(t, b.Stream)[0].Reason, `"mallory"`)
	})
	t.Run("is recorded for each flooded namespace", func(t *testing.T) {
		b := newDiscardBench(t)
		b.lost()
		for range 2 {
			b.publishAs("mallory", "tenant-a", 12)
			b.publishAs("ivan", "tenant-b", 12)
			b.archive()
			b.lost()
		}
		assert.ElementsMatch(t, []string{"tenant-a", "tenant-b"}, b.gapNamespaces())
	})
	t.Run("concerns every namespace if the stream was full", func(t *testing.T) {
		b := newDiscardBench(t)
		b.lost()
		b.publishAs("jane", "tenant-quiet", 2)
		b.publishAs("mallory", "tenant-a", 12)
		stream, err := b.js.Stream(t.Context(), streamNames[unanswered])
		require.NoError(t, err)
		full := stream.CachedInfo().Config
		full.MaxBytes = int64(stream.CachedInfo().State.Bytes) - 1 // which discards the oldest of jane's
		_, err = b.js.UpdateStream(t.Context(), full)
		require.NoError(t, err)
		b.archive()

		require.Equal(t, 3, b.lost())
		assert.Equal(t, []string{""}, b.gapNamespaces())
	})
}

func TestAwaitHandledAfterALoss(t *testing.T) {
	b := newDiscardBench(t)
	b.publishAs("jane", "tenant-quiet", 1)
	b.publishAs("mallory", "tenant-a", 30) // of which the stream keeps ten
	b.publishAs("jane", "tenant-quiet", 1)
	wait.Equal(t, 12, func() int { // NATS counts a message after it has acknowledged it
		_, waiting, _ := b.Progress(t.Context(), ArchiverUnanswered)
		return waiting
	})
	handled := make(chan error, 1)
	go func() { handled <- b.AwaitHandled(t.Context(), ArchiverUnanswered, time.Millisecond) }()

	for range 12 {
		select {
		case err := <-handled:
			t.Fatalf("the wait has ended before the last message, with the error %v", err)
		case <-time.After(50 * time.Millisecond):
		}
		messages, err := b.Fetch(t.Context(), ArchiverUnanswered, 1, time.Minute)
		require.NoError(t, err)
		require.NoError(t, messages[0].Ack())
	}
	require.NoError(t, <-handled)
}

package writer

import (
	"context"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// The test takes the sealer's place, and stays behind a stream of timed-out requests for longer than any call may take.
func TestWatermarkBehindAFlood(t *testing.T) {
	need.Extended(t)
	t.Parallel()
	const lag = callTimeout + 2*time.Second
	p := archivetest.NewProbedArchive(t)
	p.Archive = search.New(victorialogs.Start(t).URL, search.DefaultCluster, nil)
	a := NewArchiver(Options{Archive: p.Archive, Stream: p.Stream, Key: archivetest.Key, Log: output.Logger(t), Registerer: prometheus.NewRegistry()})
	archivetest.RunInBackground(t, func(ctx context.Context) { a.probes.run(ctx) })
	deliver := func(e event.Event, consumer stream.Consumer) *stream.Message {
		require.NoError(t, p.Stream.Publish(t.Context(), []event.Event{e}))
		messages, err := p.Stream.Fetch(t.Context(), consumer, 1, time.Minute)
		require.NoError(t, err)
		require.Len(t, messages, 1)
		return messages[0]
	}
	var backlog []*stream.Message
	sent, sealed := 0, 0
	flood := func() {
		timedOut := archivetest.MintEvent(sent)
		timedOut.ResponseStatus.Code = 504
		backlog = append(backlog, deliver(timedOut, stream.ArchiverUnanswered))
		sent++
	}

	flood()
	a.probes.add([]*stream.Message{deliver(p.Probe(1), stream.ArchiverAttempts)})
	wait.True(t, func() bool {
		flood()
		if time.Since(backlog[sealed].Stored) > lag {
			require.NoError(t, backlog[sealed].Ack())
			sealed++
		}
		return !p.Watermarks().End().IsZero()
	}, "no watermark is signed")
	require.Positive(t, sealed, "the watermark has overtaken the request before its probe")
}

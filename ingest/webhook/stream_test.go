package webhook

import (
	"net/http"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// openStream opens a small stream, which is closed behind the receiver that is started after it.
func openStream(t *testing.T, o stream.Options) *stream.Stream {
	t.Helper()
	o.MaxBytes, o.EvidenceBytes = 64<<20, 64<<20
	return streamtest.Open(t, o)
}

// stored are the audit ids and sources of the events in the stream, which is waited for to have so many, and what more
// there is.
func stored(t *testing.T, s *stream.Stream, n int) (list []string) {
	t.Helper()
	messages, err := s.Fetch(t.Context(), stream.ProjectorEvents, n, time.Minute)
	require.NoError(t, err)
	more, err := s.Fetch(t.Context(), stream.ProjectorEvents, 100, 300*time.Millisecond)
	require.NoError(t, err)
	for _, m := range append(messages, more...) {
		list = append(list, m.Event.AuditID+" "+m.Event.Source)
	}
	return list
}

func TestBatchesDeliveredAgainAndOutOfOrderGiveEachEventOnce(t *testing.T) {
	b := newBench(t)
	s := openStream(t, stream.Options{Directory: t.TempDir()})
	b.options.Publisher = s
	b.start()
	first, second := listOf(mintItem("1"), otherItem, mintItem("2")), listOf(mintItem("3"), mintItem("1"))
	for _, body := range []string{second, first, first, second} {
		require.Equal(t, 200, b.post(body).status)
	}
	a, err := b.send(b.client, http.MethodPost, "/audit/cp-2", "gzip", zipped(first)) // the same from elsewhere
	require.NoError(t, err)
	require.Equal(t, 200, a.status)
	require.Equal(t, []string{"3 webhook:cp-1", "1 webhook:cp-1", "2 webhook:cp-1"}, stored(t, s, 3))
}

func TestWhileTheStreamsServerIsGoneCallersAreToldToComeAgainAndNothingIsLost(t *testing.T) {
	b := newBench(t)
	nats := natsserver.Start(t)
	s := openStream(t, stream.Options{URL: nats.URL()})
	b.options.Publisher = s
	b.start()
	require.Equal(t, 200, b.post(listOf(mintItem("before"))).status)
	nats.Kill()
	batches := []string{listOf(mintItem("1"), mintItem("2")), listOf(otherItem), listOf(mintItem("3"))}
	for i, want := range []int{503, 200, 503} { // in a batch without ours nothing is to be published
		a := b.post(batches[i])
		require.Equal(t, want, a.status)
		require.Equal(t, want == 503, a.retryAfter == "5")
	}
	require.Equal(t, 0.0, testutil.ToFloat64(b.receiver.metrics.inFlight))

	require.NoError(t, nats.Restart(t.Context()))
	for _, batch := range batches {
		wait.True(t, func() bool { return b.post(batch).status == 200 }) // one post may take a minute
	}
	require.ElementsMatch(t, []string{"before webhook:cp-1", "1 webhook:cp-1", "2 webhook:cp-1", "3 webhook:cp-1"}, stored(t, s, 4))
}

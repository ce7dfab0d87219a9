package writer

import (
	"crypto/ed25519"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// droppingProxy returns an archive whose inserts succeed without effect while dropping is set.
func droppingProxy(t *testing.T, v *archivetest.VictoriaLogs, dropping *atomic.Bool) *search.Archive {
	return between(t, v, func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if !dropping.Load() {
			pass.ServeHTTP(w, r)
		}
	})
}

func requireArchiveGap(t *testing.T, s *stream.Stream, source string, lost event.Event) {
	t.Helper()
	gaps, err := s.Gaps(t.Context())
	require.NoError(t, err)
	require.Len(t, gaps, 1)
	assert.Regexp(t, "^"+gap.Archive+source+"$", gaps[0].Source)
	assert.WithinRange(t, format.RowTime(&lost), gaps[0].From, gaps[0].End())
}

func TestArchiverLosses(t *testing.T) {
	t.Parallel()
	// loseSecondBatch archives three batches, of which VictoriaLogs drops the second.
	loseSecondBatch := func(t *testing.T, manager, publisher, archiver *stream.Stream) {
		v := archivetest.StartVictoriaLogs(t)
		var dropping atomic.Bool
		startArchiver(t, Options{Archive: droppingProxy(t, v, &dropping), Stream: archiver, Patience: time.Second})
		for i := range 3 {
			dropping.Store(i == 1)
			require.NoError(t, publisher.Publish(t.Context(), archivetest.Mints(i, i+1)))
			archivetest.Settled(t, manager)
		}
		requireArchiveGap(t, manager, "batch .*/2", archivetest.MintEvent(1))
		assert.Equal(t, 2, v.CountRows())
		heads, key, err := NewestSeals(t.Context(), manager)
		require.NoError(t, err)
		assert.Equal(t, archivetest.Key.Public().(ed25519.PublicKey), key)
		require.Len(t, heads, 1)
		_, head := format.HeadOf(heads, archivetest.Epoch.Format(time.DateOnly))
		assert.Equal(t, 3, head.Number, "the chain continues")
	}
	t.Run("an abandoned batch", func(t *testing.T) {
		t.Parallel()
		s := archivetest.OpenStream(t, t.TempDir())
		loseSecondBatch(t, s, s, s)
	})
	t.Run("an abandoned batch without permission to write gaps", func(t *testing.T) {
		t.Parallel()
		server := natsserver.StartGuarded(t)
		as := func(user string) *stream.Stream {
			return streamtest.Open(t, stream.Options{URL: server.URL(), NKeyFile: server.Seed(user), Existing: user != "STREAMS"})
		}
		loseSecondBatch(t, as("STREAMS"), as("INGEST"), as("ARCHIVER"))
	})
	t.Run("a batch that the stream discarded during the retries", func(t *testing.T) {
		t.Parallel()
		v, server := archivetest.StartVictoriaLogs(t), natsserver.Start(t)
		s := streamtest.Open(t, stream.Options{URL: server.URL()})
		conn, err := nats.Connect(server.URL())
		require.NoError(t, err)
		t.Cleanup(conn.Close)
		js, err := jetstream.New(conn)
		require.NoError(t, err)
		batches, err := js.Stream(t.Context(), "MINTLOG_BATCHES")
		require.NoError(t, err)
		config := batches.CachedInfo().Config
		config.MaxMsgs = 1
		_, err = js.UpdateStream(t.Context(), config)
		require.NoError(t, err)

		var dropping atomic.Bool
		dropping.Store(true)
		a, _ := startArchiver(t, Options{Archive: droppingProxy(t, v, &dropping), Stream: s})
		require.NoError(t, s.Publish(t.Context(), archivetest.Mints(0, 1)))
		wait.True(t, func() bool { return testutil.ToFloat64(a.metrics.unconfirmed) > 0 })
		require.NoError(t, s.Publish(t.Context(), archivetest.Mints(1, 2)))
		wait.True(t, func() bool { return testutil.ToFloat64(a.metrics.setAside.WithLabelValues(reasonUnconfirmed)) == 1 })
		requireArchiveGap(t, s, "batch .*/1", archivetest.MintEvent(0))
	})
	t.Run("an unreadable batch", func(t *testing.T) {
		t.Parallel()
		v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
		_, err := s.AppendBatch(t.Context(), []byte("junk"), 0)
		require.NoError(t, err)
		startArchiver(t, Options{Archive: v.Archive(), Stream: s})
		archivetest.Settled(t, s)
		requireArchiveGap(t, s, "batches", archivetest.MintEvent(0))
	})
	t.Run("an event that VictoriaLogs would reject, unless it has expired", func(t *testing.T) {
		t.Parallel()
		v, s := archivetest.StartVictoriaLogs(t, "-retentionPeriod=3d"), archivetest.OpenStream(t, t.TempDir())
		list := archivetest.Mints(0, 3)
		list[0].RequestReceivedTimestamp = archivetest.Epoch.Add(-100 * timing.Day)
		list[1].AuditID = strings.Repeat("x", 300<<10)
		require.NoError(t, s.Publish(t.Context(), list))
		startArchiver(t, Options{Archive: v.Archive(), Stream: s})
		archivetest.Settled(t, s)
		requireArchiveGap(t, s, "rejected events", list[1])
		gaps, err := s.Gaps(t.Context())
		require.NoError(t, err)
		assert.True(t, gaps[0].From.After(archivetest.Epoch.Add(-timing.Day)))
	})
}

func TestHeldEvents(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	v.Kill()
	require.NoError(t, s.Publish(t.Context(), archivetest.Mints(0, 3)))
	a, _ := startArchiver(t, Options{Archive: v.Archive(), Stream: s, Settle: time.Hour})
	held := func() map[string]float64 {
		return metrictest.Gauges(t, a.options.Registerer.(*prometheus.Registry), "mintlog_archive_held")
	}
	want := map[string]float64{"archiver-unanswered": 0, "archiver-intents": 0, "archiver-attempts": 0, "archiver-batches": 0, "archiver-events": 3}
	wait.Equal(t, want, held)
	require.NoError(t, v.Restart(t.Context()))
	want["archiver-events"], want["archiver-batches"] = 0, 3
	wait.Equal(t, want, held)
}

func TestGapRowsOfTheFirstRelease(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	old := gap.Gap{Source: "file:audit.log", Reason: "rotated file is gone", From: archivetest.Epoch, Until: archivetest.Epoch.Add(time.Minute), FoundAt: archivetest.Epoch.Add(time.Minute)}
	stored := format.GapRows(old)[0]
	stored["gap"], stored[format.FieldGapRecord] = strings.Repeat("1", 32), strings.Repeat("2", 32) // 0.1.0 computed both differently
	require.NoError(t, v.Archive().Insert(t.Context(), vlogs.Compress([][]byte{format.MarshalLine(stored)})))

	old.ClosedAt = archivetest.Epoch.Add(time.Hour)
	a := NewArchiver(Options{Archive: v.Archive(), Settle: time.Millisecond, Log: output.Logger(t)})
	require.NoError(t, a.putGaps(t.Context(), []gap.Gap{old}))
	var states []string
	require.NoError(t, v.Archive().Rows(t.Context(), `_stream:{log_source="mintlog_gap"}`, func(r format.Row) error {
		states = append(states, r["state"])
		return nil
	}))
	assert.ElementsMatch(t, []string{"open", "closed"}, states)
}

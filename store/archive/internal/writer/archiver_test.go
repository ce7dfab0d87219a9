package writer

import (
	"context"
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// startArchiver runs an Archiver that settles fast. It ends with stop, or with the test.
func startArchiver(t testing.TB, o Options) (archiver *Archiver, stop func()) {
	t.Helper()
	o.Wait, o.Visible, o.Registerer = 100*time.Millisecond, 100*time.Millisecond, prometheus.NewRegistry()
	if o.Settle == 0 {
		o.Settle = 100 * time.Millisecond
	}
	o.Log = output.Logger(t)
	if o.Key == nil {
		o.Key = archivetest.Key
	}
	a := NewArchiver(o)
	return a, archivetest.RunInBackground(t, func(ctx context.Context) { a.Run(ctx) })
}

func acknowledged(a *Archiver) int { return int(testutil.ToFloat64(a.metrics.acknowledged)) }

func TestEventsOfAllStreamsReachTheArchiveOnceAndAreAcknowledged(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	list := append(archivetest.Mints(0, 1200), auditlog.Received(archivetest.MintEvent(0)), auditlog.Received(archivetest.MintEvent(1)), auditlog.Refused(archivetest.MintEvent(2)))
	require.NoError(t, s.Publish(t.Context(), list))
	startArchiver(t, Options{Archive: v.Archive(), Stream: s})
	archivetest.Settled(t, s)
	assert.Equal(t, len(list), v.CountRows())
	assert.ElementsMatch(t, auditlog.Identities(list), auditlog.Identities(archivetest.Query(t, v.Archive(), search.Query{})))
}

func TestNothingIsRepeatedAfterAStopBetweenInsertAndAcknowledgement(t *testing.T) {
	t.Parallel()
	v, directory := archivetest.StartVictoriaLogs(t), t.TempDir()
	first, err := stream.Open(t.Context(), stream.Options{Directory: directory})
	require.NoError(t, err)
	list := archivetest.Mints(0, 300)
	require.NoError(t, first.Publish(t.Context(), list))
	a, stop := startArchiver(t, Options{Archive: v.Archive(), Stream: first, Settle: time.Hour})
	wait.True(t, func() bool { return v.CountRows() == 300 })
	stop()
	require.NoError(t, first.Close())
	require.Zero(t, acknowledged(a))

	s := archivetest.OpenStream(t, directory)
	require.NoError(t, s.Publish(t.Context(), archivetest.Mints(300, 310)))
	b, _ := startArchiver(t, Options{Archive: v.Archive(), Stream: s})
	archivetest.Settled(t, s)
	assert.Less(t, testutil.ToFloat64(b.metrics.inserted), 30.0, "what came later, and its seals")
	assert.Equal(t, 310, v.CountRows())
}

func TestBatchHandover(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	require.NoError(t, s.Publish(t.Context(), archivetest.Mints(0, 1)))
	_, stop := startArchiver(t, Options{Archive: v.Archive(), Stream: s, Settle: time.Hour})
	wait.True(t, func() bool { return v.CountRows() == 1 })
	stop()

	b, err := s.NextBatch(t.Context(), 20*time.Second) // the stream alone would redeliver it after a minute
	require.NoError(t, err)
	require.NotNil(t, b, "the stopped archiver must return its batch")
	assert.EqualValues(t, 2, b.Delivered)
}

func TestAnEventThatWasSealedAndNotAcknowledgedIsNotSealedAgain(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	list := auditlog.Mints(time.Now(), 0, 5)
	require.NoError(t, s.Publish(t.Context(), list))
	o := Options{Archive: v.Archive(), Stream: s, Key: archivetest.Key, Log: output.Logger(t)}
	messages, err := s.Fetch(t.Context(), stream.ArchiverEvents, 5, time.Minute)
	require.NoError(t, err)
	require.NoError(t, NewArchiver(o).sealAll(t.Context(), messages)) // and is killed
	for _, m := range messages {
		require.NoError(t, m.NakWithDelay(0))
	}
	startArchiver(t, Options{Archive: v.Archive(), Stream: s})
	archivetest.Settled(t, s)
	assert.Equal(t, 5, v.CountRows())
}

func TestArchiversThatMeetGoOnBehindEachOther(t *testing.T) {
	t.Parallel()
	s := archivetest.OpenStream(t, t.TempDir())
	var chains []*chain
	for range 3 {
		chains = append(chains, &chain{stream: s, cluster: search.DefaultCluster, key: archivetest.Key})
	}
	var appending sync.WaitGroup
	for i, c := range chains {
		appending.Go(func() {
			for n := range 20 {
				assert.NoError(t, c.append(t.Context(), entriesOf(t, archivetest.Mints(100*i+n, 100*i+n+1))))
			}
		})
	}
	appending.Wait()
	value, _, err := s.LastBatch(t.Context())
	require.NoError(t, err)
	last, _, err := format.OpenEnvelope(value)
	require.NoError(t, err)
	_, head := format.HeadOf(last.Heads, archivetest.Epoch.Format(time.DateOnly))
	assert.Equal(t, 60, head.Number)
}

// entriesOf are events of mints, as they go into batches.
func entriesOf(t testing.TB, list []event.Event) []format.Entry {
	t.Helper()
	entries := make([]format.Entry, len(list))
	a := &Archiver{options: Options{Archive: search.New("", search.DefaultCluster, nil)}}
	for i := range list {
		var reason string
		entries[i], reason = a.entry(list[i].Identity(), &list[i], vlogs.Retention{})
		require.Empty(t, reason)
	}
	return entries
}

func TestWhatIsNoBatchIsSetAsideAndHoldsUpNobody(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	last, err := s.AppendBatch(t.Context(), []byte("{}"), 0)
	require.NoError(t, err)
	_, err = s.AppendBatch(t.Context(), []byte("junk"), last)
	require.NoError(t, err)
	require.NoError(t, s.Publish(t.Context(), archivetest.Mints(0, 3)))
	startArchiver(t, Options{Archive: v.Archive(), Stream: s})
	archivetest.Settled(t, s)
	assert.Equal(t, 3, v.CountRows())
}

func TestABatchIsNoLongerThanAMessageOfTheStreamAndALineOfTheArchive(t *testing.T) {
	t.Parallel()
	s := archivetest.OpenStream(t, t.TempDir())
	c := &chain{stream: s, cluster: search.DefaultCluster, key: archivetest.Key}
	list := archivetest.Mints(0, 300)
	for i := range list {
		list[i].ObjectRef.Namespace = rand.Text() + strings.Repeat("n", 900)
		list[i].UserAgent = strings.Repeat(rand.Text(), 400)
	}
	require.NoError(t, c.append(t.Context(), entriesOf(t, list)))
	rows := 0
	for sequence := range c.sequence {
		value, err := s.BatchAt(t.Context(), sequence+1)
		require.NoError(t, err)
		e, _, err := format.OpenEnvelope(value)
		require.NoError(t, err)
		rows += e.Rows - 1
	}
	assert.Equal(t, 300, rows)
}

func TestWhatTheArchiveHasFromElsewhereOrTheStreamHasTwiceIsNotInsertedAgain(t *testing.T) {
	t.Parallel()
	v, n := archivetest.StartVictoriaLogs(t), natsserver.Start(t)
	s := streamtest.Open(t, stream.Options{URL: n.URL()})
	conn, err := nats.Connect(n.URL())
	require.NoError(t, err)
	t.Cleanup(conn.Close)
	published, err := conn.SubscribeSync("mintlog.v1.events.>")
	require.NoError(t, err)
	require.NoError(t, conn.Flush())

	list := archivetest.Mints(0, 20)
	require.NoError(t, archivetest.Insert(t, v.Archive(), list[:5]))
	require.NoError(t, s.Publish(t.Context(), list))
	for range list { // without its message id, as when it is published again after the ten minutes for which the stream knows that
		message, err := published.NextMsg(time.Minute)
		require.NoError(t, err)
		_, err = conn.Request(message.Subject, message.Data, time.Minute)
		require.NoError(t, err)
	}
	startArchiver(t, Options{Archive: v.Archive(), Stream: s, Batch: 7})
	archivetest.Settled(t, s)
	assert.Equal(t, 20, v.CountRows())
}

func TestWhatAReplayBringsFromAnotherPipelinesRowsIsNotInsertedAgain(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	theirs, ours := archivetest.Mints(0, 300), archivetest.Mints(300, 310)
	theirs[0].AuditID = theirs[1].AuditID // a client's choice
	theirs[2].AuditID = strings.Repeat("\x00", 9000)
	v.InsertForeign(theirs...)
	require.NoError(t, archivetest.Insert(t, v.Archive(), ours))
	v.Show()
	replayed, err := v.Archive().ReplayInto(t.Context(), search.Query{}, s.Publish, archivetest.Quietly)
	require.NoError(t, err)
	require.Equal(t, 310, replayed.Published)
	elsewhere := archivetest.MintEvent(311) // out of another archive, into this one
	elsewhere.Source = format.ReplaySource
	first := archivetest.MintEvent(312) // came by the stream too, and is kept in our shape as well
	v.InsertForeign(first)
	require.NoError(t, s.Publish(t.Context(), []event.Event{elsewhere, first}))
	startArchiver(t, Options{Archive: v.Archive(), Stream: s})
	archivetest.Settled(t, s)
	assert.Equal(t, 310+1+2, v.CountRows())
}

func TestEventsWaitWhileVictoriaLogsIsDownAndItsCrashLosesNone(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	a, _ := startArchiver(t, Options{Archive: search.New(v.URL, search.DefaultCluster, nil), Stream: s, Settle: defaultSettle})
	list, began := archivetest.Mints(0, 400), time.Now()
	require.NoError(t, s.Publish(t.Context(), list[:200]))
	wait.True(t, func() bool {
		recorded, err := v.Archive().RecordedEvents(t.Context(), slices.Clone(list[:200]))
		return assert.NoError(t, err) && len(recorded) == 200
	})
	time.Sleep(7 * time.Second) // VictoriaLogs may take eleven to write to disk: who acknowledges sooner loses what it shows
	v.Kill()
	inTime := time.Since(began) < defaultSettle // else some may rightly be acknowledged
	require.NoError(t, s.Publish(t.Context(), list[200:]))
	wait.True(t, func() bool { return testutil.ToFloat64(a.metrics.errors) >= 2 })
	assert.True(t, !inTime || acknowledged(a) == 0)
	require.NoError(t, v.Restart(t.Context()))
	archivetest.Settled(t, s)
	assert.Less(t, testutil.ToFloat64(a.metrics.errors), 60.0, "it did not hammer on a server that was down")
	assert.ElementsMatch(t, auditlog.Identities(list), auditlog.Identities(archivetest.Query(t, v.Archive(), search.Query{})))
	assert.Equal(t, 400, v.CountRows())
}

func TestWhatTheArchiveWillNotHaveIsSetAsideAndTheRestProceeds(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t, "-retentionPeriod=3d"), archivetest.OpenStream(t, t.TempDir())
	list := archivetest.Mints(0, 5)
	list[1].RequestReceivedTimestamp = time.Now().Add(-100 * 24 * time.Hour)
	list[2].RequestReceivedTimestamp = time.Now().Add(100 * 24 * time.Hour)
	list[3].AuditID = strings.Repeat("x", 300<<10)
	require.NoError(t, s.Publish(t.Context(), list))
	a, _ := startArchiver(t, Options{Archive: v.Archive(), Stream: s})
	archivetest.Settled(t, s)
	assert.Equal(t, 1.0, testutil.ToFloat64(a.metrics.setAside.WithLabelValues(reasonRetention)), "an expired event is no loss")
	assert.Equal(t, 1.0, testutil.ToFloat64(a.metrics.setAside.WithLabelValues(reasonTooLong)))
	assert.Equal(t, 2, v.CountRows())
}

// between stands between an archiver and VictoriaLogs and does to its inserts what the test wants.
func between(t testing.TB, v *archivetest.VictoriaLogs, insert func(w http.ResponseWriter, r *http.Request, pass http.Handler)) *search.Archive {
	t.Helper()
	target, err := url.Parse(v.URL)
	require.NoError(t, err)
	pass := httputil.NewSingleHostReverseProxy(target)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasPrefix(r.URL.Path, "/insert/"):
			insert(w, r, pass)
		case r.URL.Path == "/metrics":
			w.WriteHeader(http.StatusForbidden)
		default:
			pass.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return search.New(server.URL, search.DefaultCluster, victorialogs.FlushingClient())
}

func TestAnEventThatNeverArrivesIsSetAsideInTheEndAndTheRestProceeds(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t, "-retentionPeriod=3d"), archivetest.OpenStream(t, t.TempDir())
	archive := between(t, v, func(w http.ResponseWriter, r *http.Request, pass http.Handler) { pass.ServeHTTP(w, r) })
	list := archivetest.Mints(0, 3)
	list[1].RequestReceivedTimestamp = time.Now().Add(-100 * 24 * time.Hour) // VictoriaLogs drops it, and does not say what it retains
	require.NoError(t, s.Publish(t.Context(), list))
	a, _ := startArchiver(t, Options{Archive: archive, Stream: s, Patience: 2 * time.Second})
	archivetest.Settled(t, s)
	assert.Equal(t, 1.0, testutil.ToFloat64(a.metrics.setAside.WithLabelValues(reasonUnconfirmed)))
	assert.Equal(t, 2, v.CountRows())
}

func TestWhatIsDroppedWithAnAnswerOfSuccessIsSentAgainUntilItIsThere(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	var dropping atomic.Bool
	dropping.Store(true)
	archive := between(t, v, func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if !dropping.Load() {
			pass.ServeHTTP(w, r)
		}
	})
	require.NoError(t, s.Publish(t.Context(), archivetest.Mints(0, 3)))
	a, _ := startArchiver(t, Options{Archive: archive, Stream: s})
	wait.True(t, func() bool { return testutil.ToFloat64(a.metrics.unconfirmed) >= 6 })
	dropping.Store(false)
	archivetest.Settled(t, s)
	assert.Equal(t, 3, v.CountRows())
}

package archive

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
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

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func openStream(t testing.TB, directory string) *stream.Stream {
	t.Helper()
	return streamtest.Open(t, stream.Options{Directory: directory})
}

// startArchiver runs an Archiver that settles fast. It ends with stop, or with the test.
func startArchiver(t testing.TB, o ArchiverOptions) (archiver *Archiver, stop func()) {
	t.Helper()
	o.Wait, o.Visible, o.Registerer = 100*time.Millisecond, 100*time.Millisecond, prometheus.NewRegistry()
	if o.Settle == 0 {
		o.Settle = 100 * time.Millisecond
	}
	o.Log = output.Logger(t)
	if o.Key == nil {
		o.Key = testKey
	}
	a := NewArchiver(o)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- a.Run(ctx) }()
	stopped := false
	stop = func() {
		if !stopped {
			stopped = true
			cancel()
			assert.NoError(t, <-ended)
		}
	}
	t.Cleanup(stop)
	return a, stop
}

// testKey signs what tests archive.
var testKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func acknowledged(a *Archiver) int { return int(testutil.ToFloat64(a.metrics.acknowledged)) }

// settled waits until nothing is on its way to the archive any more, whoever brings it: events first, which become batches.
func settled(t testing.TB, s *stream.Stream) {
	t.Helper()
	for _, batches := range []bool{false, true} {
		wait.For(t, func() error {
			_, consumers, err := s.Inspect(t.Context())
			for _, c := range consumers {
				if strings.HasPrefix(string(c.Name), "archiver-") && (batches || c.Name != stream.ArchiverBatches) && int(c.Pending)+c.Unsettled > 0 {
					err = fmt.Errorf("%s has more", c.Name)
				}
			}
			return err
		})
	}
}

func TestEventsOfAllStreamsReachTheArchiveOnceAndAreAcknowledged(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	list := append(mints(0, 1200), auditlog.Received(mintEvent(0)), auditlog.Received(mintEvent(1)), auditlog.Refused(mintEvent(2)))
	require.NoError(t, s.Publish(t.Context(), list))
	startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	settled(t, s)
	assert.Equal(t, len(list), v.rows())
	assert.ElementsMatch(t, auditlog.Identities(list), auditlog.Identities(query(t, v.archive(), Query{})))
}

func TestNothingIsRepeatedAfterAStopBetweenInsertAndAcknowledgement(t *testing.T) {
	t.Parallel()
	v, directory := startVictoriaLogs(t), t.TempDir()
	first, err := stream.Open(t.Context(), stream.Options{Directory: directory})
	require.NoError(t, err)
	list := mints(0, 300)
	require.NoError(t, first.Publish(t.Context(), list))
	a, stop := startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: first, Settle: time.Hour})
	wait.True(t, func() bool { return v.rows() == 300 })
	stop()
	require.NoError(t, first.Close())
	require.Zero(t, acknowledged(a))

	s := openStream(t, directory)
	require.NoError(t, s.Publish(t.Context(), mints(300, 310)))
	b, _ := startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	settled(t, s)
	assert.Less(t, testutil.ToFloat64(b.metrics.inserted), 30.0, "what came later, and its seals")
	assert.Equal(t, 310, v.rows())
}

func TestBatchHandover(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	require.NoError(t, s.Publish(t.Context(), mints(0, 1)))
	_, stop := startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s, Settle: time.Hour})
	wait.True(t, func() bool { return v.rows() == 1 })
	stop()

	b, err := s.NextBatch(t.Context(), 20*time.Second) // the stream alone would redeliver it after a minute
	require.NoError(t, err)
	require.NotNil(t, b, "the stopped archiver must return its batch")
	assert.EqualValues(t, 2, b.Delivered)
}

func TestAnEventThatWasSealedAndNotAcknowledgedIsNotSealedAgain(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	list := auditlog.Mints(time.Now(), 0, 5)
	require.NoError(t, s.Publish(t.Context(), list))
	o := ArchiverOptions{Archive: v.archive(), Stream: s, Key: testKey, Log: output.Logger(t)}
	messages, err := s.Fetch(t.Context(), stream.ArchiverEvents, 5, time.Minute)
	require.NoError(t, err)
	require.NoError(t, NewArchiver(o).sealAll(t.Context(), messages)) // and is killed
	for _, m := range messages {
		require.NoError(t, m.NakWithDelay(0))
	}
	startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	settled(t, s)
	assert.Equal(t, 5, v.rows())
}

func TestArchiversThatMeetGoOnBehindEachOther(t *testing.T) {
	t.Parallel()
	s := openStream(t, t.TempDir())
	var chains []*chain
	for range 3 {
		chains = append(chains, &chain{stream: s, cluster: DefaultCluster, key: testKey})
	}
	var appending sync.WaitGroup
	for i, c := range chains {
		appending.Go(func() {
			for n := range 20 {
				assert.NoError(t, c.append(t.Context(), entriesOf(t, mints(100*i+n, 100*i+n+1))))
			}
		})
	}
	appending.Wait()
	value, _, err := s.LastBatch(t.Context())
	require.NoError(t, err)
	last, _, err := openEnvelope(value)
	require.NoError(t, err)
	_, head := last.Heads.of(epoch.Format(time.DateOnly))
	assert.Equal(t, 60, head.Number)
}

// entriesOf are events of mints, as they go into batches.
func entriesOf(t testing.TB, list []event.Event) []entry {
	t.Helper()
	entries := make([]entry, len(list))
	a := &Archiver{options: ArchiverOptions{Archive: New("", DefaultCluster, nil)}}
	for i := range list {
		var reason string
		entries[i], reason = a.entry(list[i].Identity(), &list[i], retention{})
		require.Empty(t, reason)
	}
	return entries
}

func TestWhatIsNoBatchIsSetAsideAndHoldsUpNobody(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	last, err := s.AppendBatch(t.Context(), []byte("{}"), 0)
	require.NoError(t, err)
	_, err = s.AppendBatch(t.Context(), []byte("junk"), last)
	require.NoError(t, err)
	require.NoError(t, s.Publish(t.Context(), mints(0, 3)))
	startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	settled(t, s)
	assert.Equal(t, 3, v.rows())
}

func TestABatchIsNoLongerThanAMessageOfTheStreamAndALineOfTheArchive(t *testing.T) {
	t.Parallel()
	s := openStream(t, t.TempDir())
	c := &chain{stream: s, cluster: DefaultCluster, key: testKey}
	list := mints(0, 300)
	for i := range list {
		list[i].ObjectRef.Namespace = rand.Text() + strings.Repeat("n", 900)
		list[i].UserAgent = strings.Repeat(rand.Text(), 400)
	}
	require.NoError(t, c.append(t.Context(), entriesOf(t, list)))
	rows := 0
	for sequence := range c.sequence {
		value, err := s.BatchAt(t.Context(), sequence+1)
		require.NoError(t, err)
		e, _, err := openEnvelope(value)
		require.NoError(t, err)
		rows += e.Rows - 1
	}
	assert.Equal(t, 300, rows)
}

func TestWhatTheArchiveHasFromElsewhereOrTheStreamHasTwiceIsNotInsertedAgain(t *testing.T) {
	t.Parallel()
	v, n := startVictoriaLogs(t), natsserver.Start(t)
	s := streamtest.Open(t, stream.Options{URL: n.URL()})
	conn, err := nats.Connect(n.URL())
	require.NoError(t, err)
	t.Cleanup(conn.Close)
	published, err := conn.SubscribeSync("mintlog.v1.events.>")
	require.NoError(t, err)
	require.NoError(t, conn.Flush())

	list := mints(0, 20)
	require.NoError(t, insert(t, v.archive(), list[:5]))
	require.NoError(t, s.Publish(t.Context(), list))
	for range list { // without its message id, as when it is published again after the ten minutes for which the stream knows that
		message, err := published.NextMsg(time.Minute)
		require.NoError(t, err)
		_, err = conn.Request(message.Subject, message.Data, time.Minute)
		require.NoError(t, err)
	}
	startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s, Batch: 7})
	settled(t, s)
	assert.Equal(t, 20, v.rows())
}

func TestWhatAReplayBringsFromAnotherPipelinesRowsIsNotInsertedAgain(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	theirs, ours := mints(0, 300), mints(300, 310)
	theirs[0].AuditID = theirs[1].AuditID // a client's choice
	theirs[2].AuditID = strings.Repeat("\x00", 9000)
	v.insertForeign(theirs...)
	require.NoError(t, insert(t, v.archive(), ours))
	v.show()
	replayed, err := v.archive().ReplayInto(t.Context(), Query{}, s.Publish, quietly)
	require.NoError(t, err)
	require.Equal(t, 310, replayed.Published)
	elsewhere := mintEvent(311) // out of another archive, into this one
	elsewhere.Source = sourceArchive
	first := mintEvent(312) // came by the stream too, and is kept in our shape as well
	v.insertForeign(first)
	require.NoError(t, s.Publish(t.Context(), []event.Event{elsewhere, first}))
	startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	settled(t, s)
	assert.Equal(t, 310+1+2, v.rows())
}

func TestEventsWaitWhileVictoriaLogsIsDownAndItsCrashLosesNone(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	a, _ := startArchiver(t, ArchiverOptions{Archive: New(v.URL, DefaultCluster, nil), Stream: s, Settle: defaultSettle})
	list, began := mints(0, 400), time.Now()
	require.NoError(t, s.Publish(t.Context(), list[:200]))
	wait.True(t, func() bool {
		recorded, err := v.archive().recorded(t.Context(), slices.Clone(list[:200]))
		return assert.NoError(t, err) && len(recorded) == 200
	})
	time.Sleep(7 * time.Second) // VictoriaLogs may take eleven to write to disk: who acknowledges sooner loses what it shows
	v.Kill()
	inTime := time.Since(began) < defaultSettle // else some may rightly be acknowledged
	require.NoError(t, s.Publish(t.Context(), list[200:]))
	wait.True(t, func() bool { return testutil.ToFloat64(a.metrics.errors) >= 2 })
	assert.True(t, !inTime || acknowledged(a) == 0)
	require.NoError(t, v.Restart(t.Context()))
	settled(t, s)
	assert.Less(t, testutil.ToFloat64(a.metrics.errors), 60.0, "it did not hammer on a server that was down")
	assert.ElementsMatch(t, auditlog.Identities(list), auditlog.Identities(query(t, v.archive(), Query{})))
	assert.Equal(t, 400, v.rows())
}

func TestWhatTheArchiveWillNotHaveIsSetAsideAndTheRestProceeds(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t, "-retentionPeriod=3d"), openStream(t, t.TempDir())
	list := mints(0, 5)
	list[1].RequestReceivedTimestamp = time.Now().Add(-100 * 24 * time.Hour)
	list[2].RequestReceivedTimestamp = time.Now().Add(100 * 24 * time.Hour)
	list[3].AuditID = strings.Repeat("x", 300<<10)
	require.NoError(t, s.Publish(t.Context(), list))
	a, _ := startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	settled(t, s)
	assert.Equal(t, 1.0, testutil.ToFloat64(a.metrics.setAside.WithLabelValues(reasonRetention)), "an expired event is no loss")
	assert.Equal(t, 1.0, testutil.ToFloat64(a.metrics.setAside.WithLabelValues(reasonTooLong)))
	assert.Equal(t, 2, v.rows())
}

// between stands between an archiver and VictoriaLogs and does to its inserts what the test wants.
func between(t testing.TB, v *victoriaLogs, insert func(w http.ResponseWriter, r *http.Request, pass http.Handler)) *Archive {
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
	return New(server.URL, DefaultCluster, victorialogs.FlushingClient())
}

func TestAnEventThatNeverArrivesIsSetAsideInTheEndAndTheRestProceeds(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t, "-retentionPeriod=3d"), openStream(t, t.TempDir())
	archive := between(t, v, func(w http.ResponseWriter, r *http.Request, pass http.Handler) { pass.ServeHTTP(w, r) })
	list := mints(0, 3)
	list[1].RequestReceivedTimestamp = time.Now().Add(-100 * 24 * time.Hour) // VictoriaLogs drops it, and does not say what it retains
	require.NoError(t, s.Publish(t.Context(), list))
	a, _ := startArchiver(t, ArchiverOptions{Archive: archive, Stream: s, Patience: 2 * time.Second})
	settled(t, s)
	assert.Equal(t, 1.0, testutil.ToFloat64(a.metrics.setAside.WithLabelValues(reasonUnconfirmed)))
	assert.Equal(t, 2, v.rows())
}

func TestWhatIsDroppedWithAnAnswerOfSuccessIsSentAgainUntilItIsThere(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	var dropping atomic.Bool
	dropping.Store(true)
	archive := between(t, v, func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if !dropping.Load() {
			pass.ServeHTTP(w, r)
		}
	})
	require.NoError(t, s.Publish(t.Context(), mints(0, 3)))
	a, _ := startArchiver(t, ArchiverOptions{Archive: archive, Stream: s})
	wait.True(t, func() bool { return testutil.ToFloat64(a.metrics.unconfirmed) >= 6 })
	dropping.Store(false)
	settled(t, s)
	assert.Equal(t, 3, v.rows())
}

package search_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestTheArchiveIsReplayedInBoundedBatchesEachEventOnce(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	list := archivetest.Mints(0, 2*search.ReplayBatch+1)
	require.NoError(t, archivetest.Insert(t, v.Archive(), list))
	require.NoError(t, archivetest.Insert(t, v.Archive(), append(list[:100:100], auditlog.Refused(archivetest.MintEvent(1)), auditlog.Received(archivetest.MintEvent(1)))))
	v.InsertForeign(list[:100]...)
	var got []event.Event
	var told []int
	replayed, err := v.Archive().ReplayInto(t.Context(), search.Query{}, func(_ context.Context, batch []event.Event) error {
		assert.LessOrEqual(t, len(batch), search.ReplayBatch)
		got = append(got, batch...)
		return nil
	}, func(r search.Replayed) { told = append(told, r.Published+r.Refused) })
	require.NoError(t, err)
	assert.Equal(t, search.Replayed{Published: len(list) + 1, Refused: 1, Reached: list[0].RequestReceivedTimestamp}, replayed)
	assert.ElementsMatch(t, auditlog.Identities(append(list, auditlog.Received(archivetest.MintEvent(1)))), auditlog.Identities(got))
	for _, e := range got {
		assert.Equal(t, "archive", e.Source)
	}
	assert.Equal(t, []int{search.ReplayBatch, 2 * search.ReplayBatch, len(list) + 2}, told)
}

func TestAReplayThatIsCutShortSaysWhereItIsToContinue(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	list := archivetest.Mints(0, 2*search.ReplayBatch+200)
	require.NoError(t, archivetest.Insert(t, v.Archive(), list))
	v.Show()
	full := errors.New("full")
	got := map[string]bool{}
	publish := func(_ context.Context, batch []event.Event) error {
		if len(got) == search.ReplayBatch {
			return full
		}
		for _, e := range batch {
			got[e.Identity()] = true
		}
		return nil
	}
	replayed, err := v.Archive().ReplayInto(t.Context(), search.Query{}, publish, archivetest.Quietly)
	require.ErrorIs(t, err, full)
	assert.Equal(t, search.Replayed{Published: search.ReplayBatch, Reached: list[len(list)-search.ReplayBatch].RequestReceivedTimestamp}, replayed)

	delete(got, list[len(list)-1].Identity()) // not to be full again
	replayed, err = v.Archive().ReplayInto(t.Context(), search.Query{End: replayed.Reached.Add(time.Microsecond)}, publish, archivetest.Quietly)
	require.NoError(t, err)
	assert.Equal(t, len(list)-search.ReplayBatch+1, replayed.Published, "and the event at which it ended")
	assert.Len(t, got, len(list)-1)

	replayed, err = v.Archive().ReplayInto(t.Context(), search.Query{End: archivetest.Epoch.Add(-time.Hour)}, publish, archivetest.Quietly)
	require.NoError(t, err)
	assert.Equal(t, search.Replayed{}, replayed)
}

func TestAReplayOutlivesAnArchiveThatFailsForAWhileAndNoQueryThatIsWrong(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	require.NoError(t, archivetest.Insert(t, v.Archive(), archivetest.Mints(0, 450)))
	v.Show()
	target, err := url.Parse(v.URL)
	require.NoError(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	var asked atomic.Int64
	status := http.StatusServiceUnavailable
	flaky := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if asked.Add(1)%2 == 0 {
			w.WriteHeader(status)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	defer flaky.Close()
	count := 0
	publish := func(_ context.Context, batch []event.Event) error { count += len(batch); return nil }
	_, err = search.New(flaky.URL, search.DefaultCluster, nil).ReplayInto(t.Context(), search.Query{}, publish, archivetest.Quietly)
	require.NoError(t, err)
	assert.Equal(t, 450, count)
	assert.GreaterOrEqual(t, asked.Load(), int64(5))

	status = http.StatusBadRequest
	asked.Store(1)
	_, err = search.New(flaky.URL, search.DefaultCluster, nil).ReplayInto(t.Context(), search.Query{}, publish, archivetest.Quietly)
	require.Error(t, err)
	assert.EqualValues(t, 2, asked.Load())
}

func TestWhatTheReplayOfARowOfAnotherPipelineBringsIsTheSameEvent(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	list := archivetest.Mints(0, 1000) // whose microseconds no floating-point number has exactly
	for i := range list {
		list[i].RequestReceivedTimestamp = list[i].RequestReceivedTimestamp.Add(time.Duration(i*37%1000) * time.Microsecond)
	}
	v.InsertForeign(list...)
	var got []event.Event
	_, err := v.Archive().ReplayInto(t.Context(), search.Query{}, func(_ context.Context, batch []event.Event) error {
		got = append(got, batch...)
		return nil
	}, archivetest.Quietly)
	require.NoError(t, err)
	assert.ElementsMatch(t, auditlog.Identities(list), auditlog.Identities(got))
}

func TestOtherPipelinesAreAWitnessWhereTheyWereNeverSilentForTooLong(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	at := func(minute int) event.Event {
		e := archivetest.MintEvent(0)
		e.AuditID, e.Verb = time.Duration(minute).String(), "get" // of anything: what is ours is rare
		e.RequestReceivedTimestamp = archivetest.Epoch.Add(time.Duration(minute) * time.Minute)
		return e
	}
	var theirs []event.Event
	for minute := -30; minute <= 30; minute++ {
		if minute < 10 || minute > 15 {
			theirs = append(theirs, at(minute))
		}
	}
	v.InsertForeign(theirs...)
	var ours []event.Event
	for minute := -60; minute < 60; minute++ {
		ours = append(ours, at(minute))
	}
	require.NoError(t, archivetest.Insert(t, v.Archive(), ours))
	v.Show()
	f := func(complete bool, from, until int, silence time.Duration) search.Witness {
		t.Helper()
		w, err := v.Archive().Witness(t.Context(), at(from).RequestReceivedTimestamp, at(until).RequestReceivedTimestamp, silence)
		require.NoError(t, err)
		assert.Equal(t, complete, w.Complete(), w)
		return w
	}
	f(true, -20, 5, time.Minute)
	f(false, -20, 5, 59*time.Second)
	w := f(false, 0, 20, time.Minute)
	assert.Equal(t, at(9).RequestReceivedTimestamp, w.SilentFrom)
	assert.Equal(t, at(16).RequestReceivedTimestamp, w.SilentUntil)
	f(true, 0, 20, 7*time.Minute)
	f(true, -30, -20, time.Minute)
	f(false, -32, -20, time.Minute) // nothing of theirs just before
	f(false, 20, 32, time.Minute)   // nor just after
	w = f(false, -50, -40, time.Minute)
	assert.Zero(t, w.Rows, "what is ours proves nothing")
	f(true, 5, 5, time.Minute)
	f(false, 12, 12, time.Minute)
}

func TestAWitnessIsSoughtThroughDays(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t, "-retentionPeriod=30d")
	var theirs []event.Event
	for hour := range 100 {
		e := archivetest.MintEvent(hour)
		e.RequestReceivedTimestamp = archivetest.Epoch.Add(-time.Duration(hour) * time.Hour)
		theirs = append(theirs, e)
	}
	v.InsertForeign(theirs...)
	w, err := v.Archive().Witness(t.Context(), archivetest.Epoch.Add(-98*time.Hour), archivetest.Epoch.Add(-time.Hour), time.Hour)
	require.NoError(t, err)
	assert.True(t, w.Complete(), w)
	assert.Equal(t, 99, w.Rows, "not the one at the very end")
}

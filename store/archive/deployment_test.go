package archive

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func discard(event.Event) error { return nil }

func TestClusterModeWithTenantAndBasicAuth(t *testing.T) {
	t.Parallel()
	cluster := victorialogs.StartCluster(t, "31d",
		"-search.allowPartialResponse", "-search.maxQueryTimeRange=15d", "-httpAuth.username=mintlog", "-httpAuth.password=hunter2")
	access := Access{Tenant: Tenant{12, 34}, Username: "mintlog", PasswordFile: filepath.Join(t.TempDir(), "password")}
	require.NoError(t, os.WriteFile(access.PasswordFile, []byte("hunter2\n"), 0o600))
	anonymous := New(cluster.Front.URL, DefaultCluster, nil)
	a, s := anonymous.WithAccess(access), openStream(t, t.TempDir())
	var list []event.Event
	for i := range 3 {
		list = append(list, auditlog.Mint(epoch.AddDate(0, 0, -10*i), i))
	}
	require.NoError(t, s.Publish(t.Context(), list))
	_, stop := startArchiver(t, ArchiverOptions{Archive: a, Stream: s, Settle: time.Second})
	settled(t, s)
	stop()

	assert.Equal(t, auditlog.Identities(list), auditlog.Identities(query(t, a, Query{})), "also those older than the front end's default retention")
	retention, err := a.Retention(t.Context())
	require.NoError(t, err)
	assert.Zero(t, retention)
	verdict, err := a.Verify(t.Context(), later(VerifyOptions{Keys: publicKeys(testKey)}))
	require.NoError(t, err)
	assert.Equal(t, 3, verdict.Rows)
	assert.Empty(t, findings(verdict))

	assert.ErrorContains(t, anonymous.Query(t.Context(), Query{}, discard), "401: check the bearer token")
	access.Tenant.Project = 0
	assert.Empty(t, query(t, a.WithAccess(access), Query{Start: epoch}), "another tenant")

	cluster.Storage[0].Kill()
	assert.ErrorContains(t, a.Query(t.Context(), Query{}, discard), "returned 50", "a partial response")
	_, err = a.Verify(t.Context(), later(VerifyOptions{Keys: publicKeys(testKey)}))
	assert.ErrorContains(t, err, "returned 50")
}

func TestQueriesFitARangeLimitOfLessThanADay(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t, "-search.maxQueryTimeRange=5h")
	var list []event.Event
	for i := range 30 { // some lie exactly between two windows
		list = append(list, auditlog.At(mintEvent(i), epoch.Truncate(time.Hour).Add(-time.Duration(i)*time.Hour)))
	}
	a := v.archive()
	require.NoError(t, a.Import(t.Context(), testKey, list))
	v.insertForeign(list...)
	assert.Equal(t, auditlog.Identities(list), auditlog.Identities(query(t, a.WithKeys(publicKeys(testKey)), Query{})))
	verdict, err := a.Verify(t.Context(), later(VerifyOptions{Keys: publicKeys(testKey)}))
	require.NoError(t, err)
	assert.Equal(t, []int{30, 30}, []int{verdict.Rows, verdict.Unsigned})
	assert.Empty(t, findings(verdict))
	w, err := a.Witness(t.Context(), epoch.Add(-25*time.Hour), epoch.Add(-2*time.Hour), 61*time.Minute)
	require.NoError(t, err)
	assert.True(t, w.Complete())
}

func TestBearerTokenIsReloadedAndNeverQuoted(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if given := r.Header.Get("Authorization"); given != "Bearer current" {
			http.Error(w, "cannot authorize "+given, http.StatusUnauthorized)
		}
	}))
	defer proxy.Close()
	file := filepath.Join(t.TempDir(), "token")
	a := New(proxy.URL, DefaultCluster, nil).WithAccess(Access{BearerTokenFile: file})
	with := func(token string) error {
		require.NoError(t, os.WriteFile(file, []byte(token), 0o600))
		return a.Query(t.Context(), Query{}, discard)
	}
	assert.EqualError(t, with("expired"), "query: VictoriaLogs returned 401: check the bearer token, or the username and password")
	assert.ErrorContains(t, with(""), "exactly one line")
	assert.NoError(t, with("current\n"))
}

func TestGapsAreArchivedOnceWhenFoundAndOnceWhenClosed(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	g := gap.Gap{Source: "file:audit.log", Reason: "rotated", From: epoch, Until: epoch.Add(time.Minute), FoundAt: epoch.Add(time.Minute)}
	states := func() (states []string) {
		for _, r := range victorialogs.Rows(t, v.URL, `_stream:{log_source="mintlog_gap"} | sort by (_time)`) {
			states = append(states, r["state"]+" "+r["source"])
		}
		return states
	}
	require.NoError(t, s.RecordGap(t.Context(), g))
	_, stop := startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	wait.Equal(t, []string{"open file:audit.log"}, states)
	stop()
	require.NoError(t, s.CloseGap(t.Context(), g, time.Now()))
	startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	wait.Equal(t, []string{"open file:audit.log", "closed file:audit.log"}, states)
}

func TestFoundAndHeldEventsAreCounted(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	require.NoError(t, insert(t, v.archive(), mints(0, 2)))
	require.NoError(t, s.Publish(t.Context(), mints(0, 5)))
	a, stop := startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s, Settle: time.Hour})
	wait.Equal(t, [2]float64{2, 3}, func() [2]float64 {
		return [2]float64{testutil.ToFloat64(a.metrics.found), testutil.ToFloat64(a.metrics.held.WithLabelValues("archiver-batches"))}
	})
	stop()
	assert.Zero(t, testutil.ToFloat64(a.metrics.held.WithLabelValues("archiver-batches")))
}

func TestBatchOfANewerFormatStaysInTheStream(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	_, err := s.AppendBatch(t.Context(), []byte(`{"batch":{},"version":2}`+"\n"), 0)
	require.NoError(t, err)
	a, _ := startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	wait.True(t, func() bool { return testutil.ToFloat64(a.metrics.errors) > 0 })
	_, err = s.StoredBatch(t.Context())
	assert.Error(t, err, "it is not acknowledged")
	assert.ErrorIs(t, a.chain.append(t.Context(), nil), ErrNewerFormat)
}

package writer

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/checker"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestClusterModeWithTenantAndBasicAuth(t *testing.T) {
	t.Parallel()
	cluster := victorialogs.StartCluster(t, "31d",
		"-search.allowPartialResponse", "-search.maxQueryTimeRange=15d", "-httpAuth.username=mintlog", "-httpAuth.password=hunter2")
	access := vlogs.Access{Tenant: vlogs.Tenant{Account: 12, Project: 34}, Username: "mintlog", PasswordFile: filepath.Join(t.TempDir(), "password")}
	require.NoError(t, os.WriteFile(access.PasswordFile, []byte("hunter2\n"), 0o600))
	anonymous := search.New(cluster.Front.URL, search.DefaultCluster, nil)
	a, s := anonymous.WithAccess(access), archivetest.OpenStream(t, t.TempDir())
	var list []event.Event
	for i := range 3 {
		list = append(list, auditlog.Mint(archivetest.Epoch.AddDate(0, 0, -10*i), i))
	}
	require.NoError(t, s.Publish(t.Context(), list))
	_, stop := startArchiver(t, Options{Archive: a, Stream: s, Settle: time.Second})
	archivetest.Settled(t, s)
	stop()

	assert.Equal(t, auditlog.Identities(list), auditlog.Identities(archivetest.Query(t, a, search.Query{})), "also those older than the front end's default retention")
	retention, err := a.Retention(t.Context())
	require.NoError(t, err)
	assert.Zero(t, retention)
	verdict, err := checker.Verify(t.Context(), a, archivetest.Later(checker.VerifyOptions{Keys: archivetest.PublicKeys(archivetest.Key)}))
	require.NoError(t, err)
	assert.Equal(t, 3, verdict.Rows)
	assert.Empty(t, archivetest.Findings(verdict))

	assert.ErrorContains(t, anonymous.Query(t.Context(), search.Query{}, archivetest.Discard), "401: check the bearer token")
	access.Tenant.Project = 0
	assert.Empty(t, archivetest.Query(t, a.WithAccess(access), search.Query{Start: archivetest.Epoch}), "another tenant")

	cluster.Storage[0].Kill()
	assert.ErrorContains(t, a.Query(t.Context(), search.Query{}, archivetest.Discard), "returned 50", "a partial response")
	_, err = checker.Verify(t.Context(), a, archivetest.Later(checker.VerifyOptions{Keys: archivetest.PublicKeys(archivetest.Key)}))
	assert.ErrorContains(t, err, "returned 50")
}

func TestGapsAreArchivedOnceWhenFoundAndOnceWhenClosed(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	g := gap.Gap{Source: "file:audit.log", Reason: "rotated", From: archivetest.Epoch, Until: archivetest.Epoch.Add(time.Minute), FoundAt: archivetest.Epoch.Add(time.Minute)}
	states := func() (states []string) {
		for _, r := range victorialogs.Rows(t, v.URL, `_stream:{log_source="mintlog_gap"} | sort by (_time)`) {
			states = append(states, r["state"]+" "+r["source"])
		}
		return states
	}
	require.NoError(t, s.RecordGap(t.Context(), g))
	_, stop := startArchiver(t, Options{Archive: v.Archive(), Stream: s})
	wait.Equal(t, []string{"open file:audit.log"}, states)
	stop()
	require.NoError(t, s.CloseGap(t.Context(), g, time.Now()))
	startArchiver(t, Options{Archive: v.Archive(), Stream: s})
	wait.Equal(t, []string{"open file:audit.log", "closed file:audit.log"}, states)
}

func TestFoundAndHeldEventsAreCounted(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	require.NoError(t, archivetest.Insert(t, v.Archive(), archivetest.Mints(0, 2)))
	require.NoError(t, s.Publish(t.Context(), archivetest.Mints(0, 5)))
	a, stop := startArchiver(t, Options{Archive: v.Archive(), Stream: s, Settle: time.Hour})
	wait.Equal(t, [2]float64{2, 3}, func() [2]float64 {
		return [2]float64{testutil.ToFloat64(a.metrics.found), testutil.ToFloat64(a.metrics.held.WithLabelValues("archiver-batches"))}
	})
	stop()
	assert.Zero(t, testutil.ToFloat64(a.metrics.held.WithLabelValues("archiver-batches")))
}

func TestBatchOfANewerFormatStaysInTheStream(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	_, err := s.AppendBatch(t.Context(), []byte(`{"batch":{},"version":2}`+"\n"), 0)
	require.NoError(t, err)
	a, _ := startArchiver(t, Options{Archive: v.Archive(), Stream: s})
	wait.True(t, func() bool { return testutil.ToFloat64(a.metrics.errors) > 0 })
	_, err = s.StoredBatch(t.Context())
	assert.Error(t, err, "it is not acknowledged")
	assert.ErrorIs(t, a.chain.append(t.Context(), nil), format.ErrNewerFormat)
}

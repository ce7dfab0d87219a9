package vlogs_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/checker"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestAnInsertThatIsRefusedIsATypedErrorWithoutWhatWasSent(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "gzip", r.Header.Get("Content-Encoding"))
		assert.Equal(t, "0", r.Header.Get("AccountID"))
		assert.Equal(t, "0", r.Header.Get("ProjectID"))
		w.WriteHeader(http.StatusBadRequest)
		_, _ = fmt.Fprint(w, "line contents: jane")
	}))
	defer server.Close()
	err := archivetest.Insert(t, search.New(server.URL+"/", search.DefaultCluster, nil), archivetest.Mints(0, 1))
	var status *vlogs.StatusError
	require.ErrorAs(t, err, &status)
	assert.Equal(t, http.StatusBadRequest, status.Code)
	assert.NotContains(t, err.Error(), "jane")
}

func TestAnAnswerThatIsNotVictoriaLogsSaysFromWhereItComesAndWhatToLookAt(t *testing.T) {
	answers := func(code int, kind, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", kind)
			w.WriteHeader(code)
			_, _ = fmt.Fprint(w, body)
		}
	}
	login := func(code int) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/login" {
				answers(http.StatusOK, "text/plain", "who are you?")(w, r)
				return
			}
			http.Redirect(w, r, "/login?state=hunter2", code)
		}
	}
	f := func(handler http.HandlerFunc, inserts bool, words ...string) {
		t.Helper()
		server := httptest.NewServer(handler)
		defer server.Close()
		host := server.Listener.Addr().String()
		archive := search.New("http://sre:hunter2@"+host+"/logs", search.DefaultCluster, nil)
		asked := map[string]func() error{
			"/select/logsql/query": func() error {
				return archive.Query(t.Context(), search.Query{}, func(event.Event) error { return nil })
			},
		}
		if !inserts {
			asked["/insert/jsonline"] = func() error { return archivetest.Insert(t, archive, archivetest.Mints(0, 1)) }
		}
		for path, ask := range asked {
			err := ask()
			require.Error(t, err, path)
			for _, word := range append(words, "http://"+host+"/logs"+path, "check that the URL points to VictoriaLogs") {
				assert.Contains(t, err.Error(), strings.ReplaceAll(word, "HOST", host), path)
			}
			assert.NotContains(t, err.Error(), "hunter2", "no secret of the URL")
			assert.NotContains(t, err.Error(), "line contents", "nothing of what was sent")
		}
		_, err := archive.Retention(t.Context())
		require.ErrorContains(t, err, "check that the URL points to VictoriaLogs", "what the doctor asks")
		_, err = archive.RecordedEvents(t.Context(), archivetest.Mints(0, 1))
		require.ErrorContains(t, err, "check that the URL points to VictoriaLogs", "what the archiver asks")
	}
	page := "<!DOCTYPE html><title>line contents</title>"
	f(answers(http.StatusOK, "text/html; charset=utf-8", page), false, "returned 200 (text/html)")
	f(answers(http.StatusUnauthorized, "text/html", page), false, "returned 401 (text/html)")
	f(answers(http.StatusBadGateway, "text/html", page), false, "returned 502 (text/html)")
	f(login(http.StatusFound), false, "redirected to http://HOST/login, which returned 200 (text/plain)")
	f(login(http.StatusTemporaryRedirect), true, "redirected to http://HOST/login, which returned 200 (text/plain)")
	f(answers(http.StatusOK, "text/plain", "ok"), true, "returned 200 (text/plain)")
	f(answers(http.StatusOK, "application/json", `{"status":"error"}`), true, "returned 200 (application/json)")
}

func TestAnAnswerThatIsCutShortIsNotTakenForAnothers(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "1000")
		_, _ = fmt.Fprint(w, `{"_time":"2026-0`)
	}))
	defer server.Close()
	err := search.New(server.URL, search.DefaultCluster, nil).Query(t.Context(), search.Query{}, func(event.Event) error { return nil })
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	assert.NotContains(t, err.Error(), "points to VictoriaLogs")
}

func TestAQueryThatVictoriaLogsDoesNotUnderstandIsAnErrorThatSaysWhy(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	err := v.Archive().Rows(t.Context(), "a | nosuchpipe", func(vlogs.Row) error { return nil })
	assert.ErrorContains(t, err, "nosuchpipe")
}

func TestTheArchiveSaysWhichTimesItTakes(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t, "-retentionPeriod=2w", "-futureRetention=3d", "-maxBackfillAge=36h")
	r, err := v.Archive().ReadRetention(t.Context())
	require.NoError(t, err)
	const day = 24 * time.Hour
	assert.Equal(t, vlogs.Retention{Past: 14 * day, Backfill: 36 * time.Hour, Future: 3 * day}, r)
}

func TestQueriesFitARangeLimitOfLessThanADay(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t, "-search.maxQueryTimeRange=5h")
	var list []event.Event
	for i := range 30 { // some lie exactly between two windows
		list = append(list, auditlog.At(archivetest.MintEvent(i), archivetest.Epoch.Truncate(time.Hour).Add(-time.Duration(i)*time.Hour)))
	}
	a := v.Archive()
	require.NoError(t, writer.Import(t.Context(), a, archivetest.Key, list))
	v.InsertForeign(list...)
	assert.Equal(t, auditlog.Identities(list), auditlog.Identities(archivetest.Query(t, a.WithKeys(archivetest.PublicKeys(archivetest.Key)), search.Query{})))
	verdict, err := checker.Verify(t.Context(), a, archivetest.Later(checker.VerifyOptions{Keys: archivetest.PublicKeys(archivetest.Key)}))
	require.NoError(t, err)
	assert.Equal(t, []int{30, 30}, []int{verdict.Rows, verdict.Unsigned})
	assert.Empty(t, archivetest.Findings(verdict))
	w, err := a.Witness(t.Context(), archivetest.Epoch.Add(-25*time.Hour), archivetest.Epoch.Add(-2*time.Hour), 61*time.Minute)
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
	a := search.New(proxy.URL, search.DefaultCluster, nil).WithAccess(vlogs.Access{BearerTokenFile: file})
	with := func(token string) error {
		require.NoError(t, os.WriteFile(file, []byte(token), 0o600))
		return a.Query(t.Context(), search.Query{}, archivetest.Discard)
	}
	assert.EqualError(t, with("expired"), "query: VictoriaLogs returned 401: check the bearer token, or the username and password")
	assert.ErrorContains(t, with(""), "exactly one line")
	assert.NoError(t, with("current\n"))
}

func TestSeparateInsertURL(t *testing.T) {
	t.Parallel()
	storage := "-storageNode=" + strings.TrimPrefix(victorialogs.Start(t).URL, "http://")
	vlselect, vlinsert := victorialogs.Start(t, storage, "-insert.disable"), victorialogs.Start(t, storage, "-select.disable")
	a := search.New(vlselect.URL, search.DefaultCluster, nil)
	assert.ErrorContains(t, a.CheckInsert(t.Context()), "-insert.disable")

	a = a.WithAccess(vlogs.Access{InsertURL: vlinsert.URL + "/"})
	require.NoError(t, a.CheckInsert(t.Context()))
	require.NoError(t, writer.Import(t.Context(), a, archivetest.Key, archivetest.Mints(0, 3)))
	wait.Equal(t, 3, func() int { return len(archivetest.Query(t, a, search.Query{})) })
}

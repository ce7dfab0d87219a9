package archive

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestEventsComeBackFromVictoriaLogsAsTheyWere(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	want := mints(0, 5)
	want[1].ImpersonatedUser = &event.User{Username: "olga"}
	want[2].ImpersonatedUser = &event.User{}
	want[3].Annotations, want[3].ResponseStatus = nil, nil
	require.NoError(t, insert(t, v.archive(), want))
	v.show()
	got := query(t, v.archive(), Query{})
	slices.Reverse(got)
	for i := range want {
		want[i].Source = "archive"
	}
	assert.Equal(t, want, got)
}

// insert sends events in the archiver's form, in no batch.
func insert(t testing.TB, a *Archive, list []event.Event) error {
	t.Helper()
	for part := range slices.Chunk(list, 10) {
		lines := make([][]byte, len(part))
		for i := range part {
			_, line, err := encode(a.cluster, &part[i])
			require.NoError(t, err)
			lines[i] = line
		}
		if err := a.insert(t.Context(), compress(lines)); err != nil {
			return err
		}
	}
	return nil
}

func TestAnyEventKeepsItsIdentityAndItsDigestThroughVictoriaLogs(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	r := rand.New(rand.NewPCG(3, 4))
	var list []event.Event
	want := map[string][digestSize]byte{}
	for len(list) < 2000 {
		e := anyEvent(r)
		sent, _, err := encode(DefaultCluster, &e)
		require.NoError(t, err)
		list = append(list, e)
		want[e.Identity()] = sent.digest()
	}
	require.NoError(t, insert(t, v.archive(), list))
	v.show()
	got := map[string][digestSize]byte{}
	err := v.archive().rows(t.Context(), `_stream:{log_source="audit_log"}`, func(r row) error {
		e, err := fromRow(r)
		if err == nil {
			require.Equal(t, r[fieldEventID], e.Identity())
			got[e.Identity()] = r.digest()
		}
		return err
	})
	require.NoError(t, err)
	assert.Equal(t, want, got)
}

func TestAQueryFindsByAnyNameExactlyTheEventsThatBearIt(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	names := slices.DeleteFunc(slices.Clone(hostile), func(s string) bool { return s == "" || len(s) > 1000 })
	var list []event.Event
	for i, name := range names {
		byNamespace, byName, byID := mintEvent(3*i), mintEvent(3*i+1), mintEvent(3*i+2)
		byNamespace.ObjectRef.Namespace, byName.ObjectRef.Name, byID.AuditID = name, name, name
		list = append(list, byNamespace, byName, byID)
	}
	require.NoError(t, insert(t, v.archive(), list))
	v.show()
	for i, name := range names {
		assert.Equal(t, auditlog.Identities(list[3*i:3*i+1]), auditlog.Identities(query(t, v.archive(), Query{Namespace: name})), "namespace %q", name)
		assert.Equal(t, auditlog.Identities(list[3*i+1:3*i+2]), auditlog.Identities(query(t, v.archive(), Query{Credential: name})), "credential %q", name)
		assert.Equal(t, auditlog.Identities(list[3*i+2:3*i+3]), auditlog.Identities(query(t, v.archive(), Query{AuditID: name})), "audit id %q", name)
	}
}

func TestAQueryIsNarrowedByEachOfItsFields(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	mint, revoke, write, impersonated, foreign := mintEvent(0), mintEvent(1), mintEvent(2), mintEvent(3), mintEvent(4)
	revoke.ObjectRef.Subresource = "revoke"
	write.Verb, write.ObjectRef = "update", &event.ObjectRef{Resource: "secrets", Namespace: "tenant-acme", Name: "postgres-orders.app.account", UID: "u1"}
	impersonated.User.Username, impersonated.ImpersonatedUser = "root", &event.User{Username: "olga"}
	foreign.ObjectRef = &event.ObjectRef{Resource: "secrets", Namespace: "tenant-acme", Name: "postgres-orders-app"}
	all := []event.Event{mint, revoke, write, impersonated, foreign}
	require.NoError(t, insert(t, v.archive(), all))
	v.show()
	f := func(q Query, want ...event.Event) {
		t.Helper()
		got := auditlog.Identities(query(t, v.archive(), q))
		slices.Reverse(got)
		assert.Equal(t, auditlog.Identities(want), got, "%+v", q)
	}
	f(Query{}, mint, revoke, write, impersonated)
	f(Query{Credential: "postgres-orders.app"}, mint, revoke, write, impersonated)
	f(Query{Credential: "postgres-orders"})
	f(Query{Namespace: "tenant"})
	f(Query{Start: revoke.RequestReceivedTimestamp, End: impersonated.RequestReceivedTimestamp}, revoke, write)
	f(Query{AuditID: write.AuditID}, write)
	f(Query{End: time.Date(2, 1, 1, 0, 0, 0, 0, time.UTC)}) // VictoriaLogs begins in 1970
	f(Query{Start: time.Date(2, 1, 1, 0, 0, 0, 0, time.UTC), End: revoke.RequestReceivedTimestamp}, mint)
}

func TestWhatAFilterLetsThroughOutsideOfTheTimeRangeDoesNotComeOut(t *testing.T) {
	e := mintEvent(0)
	at := e.RequestReceivedTimestamp
	assert.True(t, Query{Start: at, End: at.Add(1)}.matches(&e))
	assert.False(t, Query{End: at}.matches(&e))
	assert.False(t, Query{Start: at.Add(1)}.matches(&e))
}

func TestWhatIsAskedOfOneClusterIsNotAnotherClusters(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	here, there := v.archive(), New(v.URL, "prod-eu", victorialogs.FlushingClient())
	list := mints(0, 3)
	require.NoError(t, insert(t, here, list[:1]))
	require.NoError(t, insert(t, there, list[1:2]))
	victorialogs.InsertAsCozystack(t, v.URL, map[string]any{ // of a pipeline that names no cluster
		"date": epoch.Format(time.RFC3339Nano), "log_source": "audit_log", "stage": "ResponseComplete", "verb": "create", "requestURI": "/x",
		"stageTimestamp": epoch.Format(time.RFC3339Nano), "auditID": "nameless",
		"objectRef": map[string]any{"apiGroup": event.Group, "resource": event.Resource, "subresource": "mint", "namespace": "tenant-acme", "name": "postgres-orders.app"},
	})
	auditIDs := func(a *Archive) (ids []string) {
		for _, e := range query(t, a, Query{}) {
			ids = append(ids, e.AuditID)
		}
		return ids
	}
	assert.ElementsMatch(t, []string{list[0].AuditID, "nameless"}, auditIDs(here))
	assert.ElementsMatch(t, []string{list[1].AuditID, "nameless"}, auditIDs(there))
	recorded, err := there.recorded(t.Context(), slices.Clone(list))
	require.NoError(t, err)
	assert.Equal(t, map[string]bool{list[1].Identity(): true}, recorded)
	replayed, err := there.ReplayInto(t.Context(), Query{AuditID: list[0].AuditID}, nil, quietly)
	require.NoError(t, err)
	assert.Zero(t, replayed.Published)
}

func TestAQueryPagesThroughTheNewestFirst(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	list := mints(0, 12*pageSize)
	for i := range 3*pageSize + 7 { // more of one time than a page holds
		list[i+300].RequestReceivedTimestamp = list[300].RequestReceivedTimestamp
	}
	require.NoError(t, insert(t, v.archive(), list))
	v.show()
	got := query(t, v.archive(), Query{})
	assert.ElementsMatch(t, auditlog.Identities(list), auditlog.Identities(got))
	assert.True(t, slices.IsSortedFunc(got, func(a, b event.Event) int {
		return b.RequestReceivedTimestamp.Compare(a.RequestReceivedTimestamp)
	}))
}

func TestALongEventAmongOthersIsStoredAndSoAreTheOthers(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	list := mints(0, 1002)
	list[1].UserAgent = strings.Repeat("a", 400<<10)
	list[2].ObjectRef.Name = strings.Repeat("n", 220<<10)
	require.NoError(t, insert(t, v.archive(), list))
	v.show()
	recorded, err := v.archive().recorded(t.Context(), list)
	require.NoError(t, err)
	assert.Len(t, recorded, 1002)
}

func TestAnInsertThatIsRefusedIsATypedErrorWithoutWhatWasSent(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "gzip", r.Header.Get("Content-Encoding"))
		assert.Equal(t, "0", r.Header.Get("AccountID"))
		assert.Equal(t, "0", r.Header.Get("ProjectID"))
		w.WriteHeader(http.StatusBadRequest)
		_, _ = fmt.Fprint(w, "line contents: jane")
	}))
	defer server.Close()
	err := insert(t, New(server.URL+"/", DefaultCluster, nil), mints(0, 1))
	var status *statusError
	require.ErrorAs(t, err, &status)
	assert.Equal(t, http.StatusBadRequest, status.code)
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
		archive := New("http://sre:hunter2@"+host+"/logs", DefaultCluster, nil)
		asked := map[string]func() error{
			"/select/logsql/query": func() error {
				return archive.Query(t.Context(), Query{}, func(event.Event) error { return nil })
			},
		}
		if !inserts {
			asked["/insert/jsonline"] = func() error { return insert(t, archive, mints(0, 1)) }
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
		_, err = archive.recorded(t.Context(), mints(0, 1))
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
	err := New(server.URL, DefaultCluster, nil).Query(t.Context(), Query{}, func(event.Event) error { return nil })
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	assert.NotContains(t, err.Error(), "points to VictoriaLogs")
}

func TestAQueryThatVictoriaLogsDoesNotUnderstandIsAnErrorThatSaysWhy(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	err := v.archive().rows(t.Context(), "a | nosuchpipe", func(row) error { return nil })
	assert.ErrorContains(t, err, "nosuchpipe")
}

func TestTheArchiveSaysWhichTimesItTakes(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t, "-retentionPeriod=2w", "-futureRetention=3d", "-maxBackfillAge=36h")
	r, err := v.archive().retention(t.Context())
	require.NoError(t, err)
	const day = 24 * time.Hour
	assert.Equal(t, retention{past: 14 * day, backfill: 36 * time.Hour, future: 3 * day}, r)
}

func TestAgesAreReadAsVictoriaLogsWritesThem(t *testing.T) {
	const day = 24 * time.Hour
	f := func(in string, want time.Duration) {
		t.Helper()
		assert.Equal(t, want, parseAge(in))
	}
	f("0", 0)
	f("7d", 7*day)
	f("1.5d", 36*time.Hour)
	f("1", 31*day)
	f("12M", 12*31*day)
	f("90s", 90*time.Second)
	f("1d12h", 36*time.Hour)
	f("1y", 365*day)
	f("100y", 36500*day)
	f("1000y", 0)
	f("", 0)
	f("7dd", 0)
	f("-1d", 0)
	f("soon", 0)
}

func TestAnEventOutsideTheRetentionIsNotTaken(t *testing.T) {
	now := time.Date(2026, 11, 10, 15, 0, 0, 0, time.UTC)
	const day = 24 * time.Hour
	f := func(r retention, age time.Duration, want bool) {
		t.Helper()
		assert.Equal(t, want, r.takes(now.Add(-age), now), "%v at age %v", r, age)
	}
	f(retention{}, 100*365*day, false) // before 1970
	f(retention{}, 365*day, true)
	f(retention{past: 7 * day}, 7*day+15*time.Hour, true)
	f(retention{past: 7 * day}, 7*day+15*time.Hour+time.Microsecond, false)
	f(retention{backfill: day}, day+time.Microsecond, false)
	f(retention{backfill: day}, day, true)
	f(retention{future: 2 * day}, -2*day, true)
	f(retention{future: 2 * day}, -3*day, false)
	assert.False(t, retention{}.takes(time.Time{}, now))
}

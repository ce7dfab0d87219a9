package search_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestEventsComeBackFromVictoriaLogsAsTheyWere(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	want := archivetest.Mints(0, 5)
	want[1].ImpersonatedUser = &event.User{Username: "olga"}
	want[2].ImpersonatedUser = &event.User{}
	want[3].Annotations, want[3].ResponseStatus = nil, nil
	require.NoError(t, archivetest.Insert(t, v.Archive(), want))
	v.Show()
	got := archivetest.Query(t, v.Archive(), search.Query{})
	slices.Reverse(got)
	for i := range want {
		want[i].Source = "archive"
	}
	assert.Equal(t, want, got)
}

func TestAQueryFindsByAnyNameExactlyTheEventsThatBearIt(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	names := slices.DeleteFunc(slices.Clone(archivetest.Hostile), func(s string) bool { return s == "" || len(s) > 1000 })
	var list []event.Event
	for i, name := range names {
		byNamespace, byName, byID := archivetest.MintEvent(3*i), archivetest.MintEvent(3*i+1), archivetest.MintEvent(3*i+2)
		byNamespace.ObjectRef.Namespace, byName.ObjectRef.Name, byID.AuditID = name, name, name
		list = append(list, byNamespace, byName, byID)
	}
	require.NoError(t, archivetest.Insert(t, v.Archive(), list))
	v.Show()
	for i, name := range names {
		assert.Equal(t, auditlog.Identities(list[3*i:3*i+1]), auditlog.Identities(archivetest.Query(t, v.Archive(), search.Query{Namespace: name})), "namespace %q", name)
		assert.Equal(t, auditlog.Identities(list[3*i+1:3*i+2]), auditlog.Identities(archivetest.Query(t, v.Archive(), search.Query{Credential: name})), "credential %q", name)
		assert.Equal(t, auditlog.Identities(list[3*i+2:3*i+3]), auditlog.Identities(archivetest.Query(t, v.Archive(), search.Query{AuditID: name})), "audit id %q", name)
	}
}

func TestAQueryIsNarrowedByEachOfItsFields(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	mint, revoke, write, impersonated, foreign := archivetest.MintEvent(0), archivetest.MintEvent(1), archivetest.MintEvent(2), archivetest.MintEvent(3), archivetest.MintEvent(4)
	revoke.ObjectRef.Subresource = "revoke"
	write.Verb, write.ObjectRef = "update", &event.ObjectRef{Resource: "secrets", Namespace: "tenant-acme", Name: "postgres-orders.app.account", UID: "u1"}
	impersonated.User.Username, impersonated.ImpersonatedUser = "root", &event.User{Username: "olga"}
	foreign.ObjectRef = &event.ObjectRef{Resource: "secrets", Namespace: "tenant-acme", Name: "postgres-orders-app"}
	all := []event.Event{mint, revoke, write, impersonated, foreign}
	require.NoError(t, archivetest.Insert(t, v.Archive(), all))
	v.Show()
	f := func(q search.Query, want ...event.Event) {
		t.Helper()
		got := auditlog.Identities(archivetest.Query(t, v.Archive(), q))
		slices.Reverse(got)
		assert.Equal(t, auditlog.Identities(want), got, "%+v", q)
	}
	f(search.Query{}, mint, revoke, write, impersonated)
	f(search.Query{Credential: "postgres-orders.app"}, mint, revoke, write, impersonated)
	f(search.Query{Credential: "postgres-orders"})
	f(search.Query{Namespace: "tenant"})
	f(search.Query{Start: revoke.RequestReceivedTimestamp, End: impersonated.RequestReceivedTimestamp}, revoke, write)
	f(search.Query{AuditID: write.AuditID}, write)
	f(search.Query{End: time.Date(2, 1, 1, 0, 0, 0, 0, time.UTC)}) // VictoriaLogs begins in 1970
	f(search.Query{Start: time.Date(2, 1, 1, 0, 0, 0, 0, time.UTC), End: revoke.RequestReceivedTimestamp}, mint)
}

func TestWhatAFilterLetsThroughOutsideOfTheTimeRangeDoesNotComeOut(t *testing.T) {
	e := archivetest.MintEvent(0)
	at := e.RequestReceivedTimestamp
	assert.True(t, search.Matches(search.Query{Start: at, End: at.Add(1)}, &e))
	assert.False(t, search.Matches(search.Query{End: at}, &e))
	assert.False(t, search.Matches(search.Query{Start: at.Add(1)}, &e))
}

func TestWhatIsAskedOfOneClusterIsNotAnotherClusters(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	here, there := v.Archive(), search.New(v.URL, "prod-eu", victorialogs.FlushingClient())
	list := archivetest.Mints(0, 3)
	require.NoError(t, archivetest.Insert(t, here, list[:1]))
	require.NoError(t, archivetest.Insert(t, there, list[1:2]))
	victorialogs.InsertAsCozystack(t, v.URL, map[string]any{ // of a pipeline that names no cluster
		"date": archivetest.Epoch.Format(time.RFC3339Nano), "log_source": "audit_log", "stage": "ResponseComplete", "verb": "create", "requestURI": "/x",
		"stageTimestamp": archivetest.Epoch.Format(time.RFC3339Nano), "auditID": "nameless",
		"objectRef": map[string]any{"apiGroup": event.Group, "resource": event.Resource, "subresource": "mint", "namespace": "tenant-acme", "name": "postgres-orders.app"},
	})
	auditIDs := func(a *search.Archive) (ids []string) {
		for _, e := range archivetest.Query(t, a, search.Query{}) {
			ids = append(ids, e.AuditID)
		}
		return ids
	}
	assert.ElementsMatch(t, []string{list[0].AuditID, "nameless"}, auditIDs(here))
	assert.ElementsMatch(t, []string{list[1].AuditID, "nameless"}, auditIDs(there))
	recorded, err := there.RecordedEvents(t.Context(), slices.Clone(list))
	require.NoError(t, err)
	assert.Equal(t, map[string]bool{list[1].Identity(): true}, recorded)
	replayed, err := there.ReplayInto(t.Context(), search.Query{AuditID: list[0].AuditID}, nil, archivetest.Quietly)
	require.NoError(t, err)
	assert.Zero(t, replayed.Published)
}

func TestAQueryPagesThroughTheNewestFirst(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	list := archivetest.Mints(0, 12*search.PageSize)
	for i := range 3*search.PageSize + 7 { // more of one time than a page holds
		list[i+300].RequestReceivedTimestamp = list[300].RequestReceivedTimestamp
	}
	require.NoError(t, archivetest.Insert(t, v.Archive(), list))
	v.Show()
	got := archivetest.Query(t, v.Archive(), search.Query{})
	assert.ElementsMatch(t, auditlog.Identities(list), auditlog.Identities(got))
	assert.True(t, slices.IsSortedFunc(got, func(a, b event.Event) int {
		return b.RequestReceivedTimestamp.Compare(a.RequestReceivedTimestamp)
	}))
}

func TestALongEventAmongOthersIsStoredAndSoAreTheOthers(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	list := archivetest.Mints(0, 1002)
	list[1].UserAgent = strings.Repeat("a", 400<<10)
	list[2].ObjectRef.Name = strings.Repeat("n", 220<<10)
	require.NoError(t, archivetest.Insert(t, v.Archive(), list))
	v.Show()
	recorded, err := v.Archive().RecordedEvents(t.Context(), list)
	require.NoError(t, err)
	assert.Len(t, recorded, 1002)
}

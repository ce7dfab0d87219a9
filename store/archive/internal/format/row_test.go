package format_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/need"
)

func TestAnyEventKeepsItsIdentityAndItsDigestThroughVictoriaLogs(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	r := rand.New(rand.NewPCG(3, 4))
	var list []event.Event
	want := map[string][format.DigestSize]byte{}
	for len(list) < 2000 {
		e := archivetest.AnyEvent(r)
		sent, _, err := archivetest.Encode(search.DefaultCluster, &e)
		require.NoError(t, err)
		list = append(list, e)
		want[e.Identity()] = format.RowDigest(sent)
	}
	require.NoError(t, archivetest.Insert(t, v.Archive(), list))
	v.Show()
	got := map[string][format.DigestSize]byte{}
	err := v.Archive().Rows(t.Context(), `_stream:{log_source="audit_log"}`, func(r format.Row) error {
		e, err := format.FromRow(r)
		if err == nil {
			require.Equal(t, r[format.FieldEventID], e.Identity())
			got[e.Identity()] = format.RowDigest(r)
		}
		return err
	})
	require.NoError(t, err)
	assert.Equal(t, want, got)
}

func readBack(t testing.TB, line []byte) event.Event {
	t.Helper()
	var r format.Row
	require.NoError(t, json.Unmarshal(line, &r))
	e, err := format.FromRow(r)
	require.NoError(t, err)
	return e
}

func TestEveryEventKeepsItsIdentityAndWhatItSaysThroughARow(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range need.Rounds(200, 5000) {
		e := archivetest.AnyEvent(r)
		_, line, err := archivetest.Encode(search.DefaultCluster, &e)
		require.NoError(t, err)
		require.LessOrEqual(t, len(line), format.MaxLine)
		got := readBack(t, line)
		require.Equal(t, e.Identity(), got.Identity(), "%+v", e)
		require.Equal(t, e.Outcome(), got.Outcome())
		require.Equal(t, e.EffectiveUser(), got.EffectiveUser())
		require.Equal(t, e.Impersonator(), got.Impersonator())
	}
}

func TestARowHasTheFieldsThatCozystacksPipelineWrites(t *testing.T) {
	e := archivetest.MintEvent(1)
	e.ImpersonatedUser = &event.User{Username: "olga"}
	r := format.ToRow(search.DefaultCluster, &e)
	want := format.Row{
		"_time": e.RequestReceivedTimestamp.Format(time.RFC3339Nano), "_msg": e.RequestURI, "log_source": "audit_log", "cluster": "root-cluster",
		"stage": "ResponseComplete", "verb": "create", "auditID": e.AuditID, "stageTimestamp": e.StageTimestamp.Format(time.RFC3339Nano),
		"user_username": "jane", "user_uid": "7", "user_groups": `["tenant-acme-admin","system:authenticated"]`,
		"user_extra.authentication.kubernetes.io/credential-id": `["X509SHA256=0f"]`, "impersonatedUser.username": "olga",
		"objectRef.apiGroup": "credentials.cozystack.io", "objectRef.apiVersion": "v1alpha1", "objectRef.resource": "credentials",
		"objectRef.subresource": "mint", "objectRef.namespace": "tenant-acme", "objectRef.name": "postgres-orders.app",
		"responseStatus.code": "201", "sourceIPs": `["10.0.0.7","127.0.0.1"]`, "userAgent": "kubectl-credentials/1",
		"annotations.authorization.k8s.io/decision": "allow", "annotations.authorization.k8s.io/reason": `RBAC: allowed by RoleBinding "x"`,
		"eventID": e.Identity(), "operation": "Mint", "source": "file:audit.log", "impersonated": "true",
		"requestReceivedTimestamp": e.RequestReceivedTimestamp.Format(time.RFC3339Nano),
	}
	assert.Equal(t, want, r)
}

func TestALongEventIsShrunkAlwaysAlikeAndKeepsItsIdentity(t *testing.T) {
	long := strings.Repeat("ü\x01", 100_000)
	list := make([]string, 5000)
	extra := map[string][]string{"authentication.kubernetes.io/credential-id": {"JTI=1"}}
	annotations := map[string]string{"authorization.k8s.io/decision": "allow"}
	for i := range list {
		list[i] = strings.Repeat("g", 100)
		extra[fmt.Sprint("key", i)] = []string{list[i]}
		annotations[fmt.Sprint("mutation.example/", i)] = list[i]
	}
	f := func(change func(*event.Event)) event.Event {
		t.Helper()
		e := archivetest.MintEvent(1)
		change(&e)
		_, first, err := archivetest.Encode(search.DefaultCluster, &e)
		require.NoError(t, err)
		require.LessOrEqual(t, len(first), format.MaxLine)
		_, second, err := archivetest.Encode(search.DefaultCluster, &e)
		require.NoError(t, err)
		require.Equal(t, first, second)
		got := readBack(t, first)
		require.Equal(t, e.Identity(), got.Identity())
		require.Equal(t, e.DryRun(), got.DryRun())
		return got
	}
	f(func(e *event.Event) { e.UserAgent = long })
	f(func(e *event.Event) { e.RequestURI = "/" + long })
	f(func(e *event.Event) { e.RequestURI = "/" + long + "?dryRun=All" })
	f(func(e *event.Event) { e.RequestURI += "&pad=" + long })
	f(func(e *event.Event) { e.RequestURI += "&pad=" + long + "&dryRun=" })
	f(func(e *event.Event) {
		e.RequestURI = "/x?" + strings.Repeat("a", format.ShrunkField-7) + "&dryRunner=" + long
	})
	f(func(e *event.Event) { e.User.Extra = extra })
	f(func(e *event.Event) { e.User.Groups = list })
	f(func(e *event.Event) { e.ImpersonatedUser = &event.User{Groups: list, Extra: extra} })
	f(func(e *event.Event) { e.Annotations = annotations })
	f(func(e *event.Event) { e.ResponseStatus.Message = long })
	f(func(e *event.Event) { e.ObjectRef.Name = strings.Repeat("n", 200_000) })
	got := f(func(e *event.Event) {
		e.SourceIPs, e.User.Extra, e.UserAgent = append(append([]string{}, list...), "192.0.2.1"), extra, long
		e.User.Username = strings.Repeat("u", 10_000)
	})
	assert.Equal(t, "192.0.2.1", got.SourceIPs[len(got.SourceIPs)-1], "the one address that is not the client's to choose")
	assert.Equal(t, map[string][]string{"authentication.kubernetes.io/credential-id": {"JTI=1"}}, got.User.Extra)
}

func TestAnEventThatIsTooLongByItsIdentityIsRefused(t *testing.T) {
	e := archivetest.MintEvent(1)
	e.AuditID = strings.Repeat("\x01", 50_000)
	_, _, err := archivetest.Encode(search.DefaultCluster, &e)
	assert.ErrorIs(t, err, format.ErrTooLong)
}

func TestFieldNamesStayWithinWhatVictoriaLogsTakes(t *testing.T) {
	e := archivetest.MintEvent(1)
	e.User.Extra, e.Annotations = map[string][]string{}, map[string]string{"authorization.k8s.io/decision": "allow"}
	for i := range 300 {
		e.User.Extra[strings.Repeat("x", i)] = []string{"v"}
		e.Annotations[strings.Repeat("a", i)+".k8s.io"] = "v"
	}
	r := format.ToRow(search.DefaultCluster, &e)
	assert.Less(t, len(r), 2*format.MaxKeys+40)
	for name := range r {
		assert.LessOrEqual(t, len(name), format.MaxFieldName)
	}
	got, err := format.FromRow(r)
	require.NoError(t, err)
	assert.Equal(t, e.Identity(), got.Identity())
}

func TestABrokenRowIsAnErrorAndNoEvent(t *testing.T) {
	e := archivetest.MintEvent(1)
	f := func(field, value string) {
		t.Helper()
		r := format.ToRow(search.DefaultCluster, &e)
		r[field] = value
		_, err := format.FromRow(r)
		assert.ErrorContains(t, err, field)
	}
	f("stageTimestamp", "yesterday")
	f("requestReceivedTimestamp", "0")
	f("responseStatus.code", "many")
}

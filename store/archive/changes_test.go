package archive

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// changes are the lines "<who> <what> <effect>" of what a query finds, newest first.
func changes(t *testing.T, a *Archive, q Query) []string {
	t.Helper()
	var lines []string
	require.NoError(t, a.Changes(t.Context(), q, "mintlog", func(c *Change) error {
		lines = append(lines, fmt.Sprint(c.Event.EffectiveUser(), " ", c.What(), " ", c.Effect()))
		return nil
	}))
	return lines
}

func TestARequestIsJoinedWithItsCommitAndSaysWhatBecameOfIt(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	minute := func(i int) time.Time { return archivetest.Epoch.Add(time.Duration(i) * time.Minute) }
	user := func(i int, name string) event.Event {
		e := auditlog.At(archivetest.MintEvent(i), minute(i))
		e.User.Username = name
		return e
	}
	done := user(0, "done")
	skewed := user(1, "skewed")
	skewed.ResponseStatus.Code = 503
	reported := user(2, "reported")
	unknown := user(3, "unknown")
	unknown.ResponseStatus.Code = 100
	crashed := auditlog.Received(user(4, "crashed"))
	refused := user(5, "refused")
	refused.ResponseStatus.Code, refused.Annotations = 403, map[string]string{event.DecisionAnnotation: "forbid"}
	dry := user(6, "dry")
	dry.RequestURI += "&dryRun=All"
	slow := user(8, "slow")
	hurried := user(9, "hurried") // by the clock of another kube-apiserver its commit came before it
	reused := user(12, "reused")  // and under its audit id an attempt that is denied, and a dry run
	denied := auditlog.At(reused, minute(12).Add(time.Second))
	denied.User.Username, denied.ResponseStatus, denied.Annotations = "denied", refused.ResponseStatus, refused.Annotations
	rehearsed := auditlog.At(reused, minute(12).Add(-time.Second))
	rehearsed.User.Username, rehearsed.RequestURI = "rehearsed", dry.RequestURI
	cut := auditlog.At(reused, minute(12).Add(time.Second/2)) // and one that mintlog never saw, or refused when nobody waited any more
	cut.User.Username, cut.ResponseStatus = "cut", &event.ResponseStatus{Code: 503}
	revoked := user(11, "revoked")
	revoked.ObjectRef.Subresource = "revoke"
	events := []event.Event{
		done, auditlog.Received(done), auditlog.Commit(done, 3*time.Millisecond), skewed, auditlog.Commit(skewed, 2*time.Second), reported, unknown,
		crashed, auditlog.Commit(crashed, 9*time.Second), refused, dry, slow, auditlog.Commit(slow, 69*time.Second),
		hurried, auditlog.Commit(hurried, -4*time.Second), revoked, auditlog.Commit(revoked, time.Millisecond),
		rehearsed, reused, auditlog.Commit(reused, time.Millisecond), cut, denied,
	}
	require.NoError(t, archivetest.Insert(t, v.Archive(), events))
	require.NoError(t, archivetest.Insert(t, v.Archive(), events[:4])) // as two pipelines, or one twice, write them
	v.Show()
	assert.Equal(t, []string{
		"denied Mint Refused", "cut Mint Unknown", "reused Mint Done", "rehearsed Mint DryRun", "revoked Revoke Done", "hurried Mint Done", "slow Mint Done",
		"dry Mint DryRun", "refused Mint Refused", "crashed Mint Done", "unknown Mint Unknown", "reported Mint Done",
		"skewed Mint Done", "done Mint Done",
	}, changes(t, New(v.URL, DefaultCluster, nil), Query{}))
	assert.Equal(t, []string{"slow Mint Done"}, changes(t, New(v.URL, DefaultCluster, nil), Query{Start: minute(8), End: minute(9)}),
		"its commit lies behind the end of what was asked for")
	assert.Equal(t, []string{"hurried Mint Done"}, changes(t, New(v.URL, DefaultCluster, nil), Query{Start: minute(9), End: minute(10)}),
		"its commit lies before the beginning")
	assert.Empty(t, changes(t, New(v.URL, DefaultCluster, nil), Query{Start: minute(8).Add(time.Second), End: minute(9).Add(-5 * time.Second)}),
		"of what was asked for before the beginning the commit is not nobody's")
	assert.Empty(t, changes(t, New(v.URL, DefaultCluster, nil), Query{Namespace: "tenant-other"}))

	enough := errors.New("enough")
	assert.ErrorIs(t, New(v.URL, DefaultCluster, nil).Changes(t.Context(), Query{}, "mintlog", func(*Change) error { return enough }), enough)
}

func TestWhileTheLogIsOnItsWayARequestWithoutAnAnswerHasPerhapsDoneIt(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	asked := auditlog.At(archivetest.MintEvent(1), time.Now())
	asked.ResponseStatus.Code = 503
	other := auditlog.At(asked, time.Now().Add(time.Second)) // under the same audit id
	other.User.Username, other.ResponseStatus = "other", &event.ResponseStatus{Code: 201}
	require.NoError(t, archivetest.Insert(t, v.Archive(), []event.Event{asked, auditlog.Commit(asked, time.Millisecond)}))
	v.Show()
	assert.Equal(t, []string{"jane Mint Unknown"}, changes(t, New(v.URL, DefaultCluster, nil), Query{}))
	require.NoError(t, archivetest.Insert(t, v.Archive(), []event.Event{other}))
	v.Show()
	assert.Equal(t, []string{"other Mint Done", "jane Mint Unknown"}, changes(t, New(v.URL, DefaultCluster, nil), Query{}))
}

func TestWhatNobodyAskedMintlogForIsAChangeToo(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	var events []event.Event
	write := func(minute int, user, verb string, change func(*event.Event)) event.Event {
		asked := auditlog.At(archivetest.MintEvent(minute), archivetest.Epoch.Add(time.Duration(minute)*time.Minute))
		w := auditlog.Commit(asked, 0)
		w.User.Username, w.Verb = user, verb
		if change != nil {
			change(&w)
		}
		events = append(events, w)
		return asked
	}
	write(1, "system:serviceaccount:mintlog:accounts", "create", nil)
	write(2, "system:serviceaccount:mintlog:projector", "patch", nil)
	write(3, auditlog.MintServer, "update", nil)
	borrowed := write(4, auditlog.MintServer, "update", nil) // under the audit id of another credential's mint
	borrowed.ObjectRef.Name = "postgres-orders.other"
	events = append(events, borrowed)
	rehearsed := write(5, auditlog.MintServer, "update", nil) // under the audit id of a dry run
	rehearsed.RequestURI += "&dryRun=All"
	events = append(events, rehearsed)
	write(6, "mallory", "patch", nil)
	write(7, "mallory", "patch", func(e *event.Event) { e.ResponseStatus.Code = 403 })
	write(8, "mallory", "patch", func(e *event.Event) { e.RequestURI += "&dryRun=All" })
	write(9, "root", "update", func(e *event.Event) { e.ImpersonatedUser = &event.User{Username: auditlog.MintServer} })
	write(10, "system:serviceaccount:kube-system:generic-garbage-collector", "patch", nil)
	write(11, "system:serviceaccount:kube-system:generic-garbage-collector", "delete", nil)
	write(12, "mallory", "delete", nil)
	write(13, "system:serviceaccount:mintlog:accounts", "create", func(e *event.Event) { e.ResponseStatus.Code = 409 })
	write(14, "system:serviceaccount:mintlogger:mint", "update", func(e *event.Event) { e.ObjectRef.UID = "recreated" })
	require.NoError(t, archivetest.Insert(t, v.Archive(), events))
	v.Show()
	assert.Equal(t, []string{
		"system:serviceaccount:mintlogger:mint Write Done", "mallory Delete Done", "system:serviceaccount:kube-system:generic-garbage-collector Delete Done",
		auditlog.MintServer + " Write Done", "mallory Write DryRun", "mallory Write Refused", "mallory Write Done",
		auditlog.MintServer + " Unasked Done", "jane Mint DryRun", auditlog.MintServer + " Unasked Done", auditlog.MintServer + " Unasked Done",
		"system:serviceaccount:mintlog:accounts Create Done",
	}, changes(t, New(v.URL, DefaultCluster, nil), Query{Credential: "postgres-orders.app"}))
	names, err := v.Archive().Names(t.Context(), "tenant-acme")
	require.NoError(t, err)
	assert.Equal(t, []string{"postgres-orders.app", "postgres-orders.other"}, names)
}

func TestManyRequestsAreEachJoinedWithTheirOwnCommit(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	const changesPage = search.ChangesPage
	var events []event.Event
	for i := range 2 * changesPage {
		e := archivetest.MintEvent(i)
		events = append(events, auditlog.Received(e), e)
		if i%2 == 0 {
			events = append(events, auditlog.Commit(e, 5*time.Millisecond))
		}
	}
	require.NoError(t, archivetest.Insert(t, v.Archive(), events))
	v.Show()
	count := 0
	require.NoError(t, New(v.URL, DefaultCluster, nil).Changes(t.Context(), Query{}, "mintlog", func(c *Change) error {
		i := 2*changesPage - 1 - count
		require.Equal(t, archivetest.MintEvent(i).AuditID, c.Event.AuditID)
		require.Equal(t, event.ResponseComplete, c.Event.Stage)
		require.Equal(t, i%2 == 0, c.Commit != nil, i)
		count++
		return nil
	}))
	assert.Equal(t, 2*changesPage, count)
}

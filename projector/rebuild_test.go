package projector

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// secretOf is the account Secret that bears an account's ledger and a history.
func secretOf(a Account, shown string) *corev1.Secret {
	book := a.Ledger
	book.Entries[0].Stored = book.StoredDigest(book.Newest().AuditID, nil)
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{
		Namespace: a.Namespace, Name: a.Credential + event.AccountSecretSuffix, UID: secretUID,
		Annotations: map[string]string{ledger.Annotation: book.Encode(), history.Annotation: shown},
	}}
}

func TestAHistoryThatWasMadeAnewIsTheOneThatStoodThere(t *testing.T) {
	a := account("jane", "ivan", "jane")
	var events []event.Event
	for n, user := range []string{"jane", "ivan", "jane"} {
		events = append(events, request(n+1, user), request(n+1, user, received), write(n+1, mintUser))
	}
	events[0] = request(1, "root", onBehalfOf("jane"))
	for n := range 200 { // of another account, and what changes nothing
		events = append(events, request(n+10, "jane", func(e *event.Event) { e.ObjectRef.Name = "postgres-orders.other" }), write(2, projectorUser, func(e *event.Event) {
			e.Verb, e.StageTimestamp = "patch", e.StageTimestamp.Add(time.Duration(n))
		}))
	}
	right := Fold(a, events, own).Encode()
	require.Contains(t, right, "root")
	differences := func(shown string, since time.Time, events []event.Event) []Rewritten {
		t.Helper()
		r := NewRebuild(own)
		require.True(t, r.Add(secretOf(a, shown)))
		for _, i := range rand.Perm(len(events)) {
			r.Take(events[i])
		}
		assert.LessOrEqual(t, len(r.accounts[target{namespace, credential}].events), 2*spare)
		return r.Differences(since, at(60), nil)
	}
	assert.Empty(t, differences(right, start, events))

	forged := strings.ReplaceAll(right, "root", "olga")
	changed := differences(forged, start, events)
	require.Len(t, changed, 1)
	assert.Equal(t, "olga", changed[0].Shown.Entries[2].ImpersonatedBy)
	assert.Equal(t, "root", changed[0].Rebuilt.Entries[2].ImpersonatedBy)
	assert.Len(t, differences("", start, events), 1, "a history that was taken away")
	assert.Len(t, differences(right, start, nil), 1, "a name of which the log has nothing")
	assert.Empty(t, differences(right, at(4), nil), "all of it is older than the log")
	assert.Len(t, differences(strings.ReplaceAll(right, "ivan", "olga"), at(4), nil), 1, "even then the ledger has to confirm it")
}

func TestAnAccountThatHasJustChangedIsNotCompared(t *testing.T) {
	r := NewRebuild(own)
	require.True(t, r.Add(secretOf(account("jane"), "")))
	r.Take(request(1, "jane"))
	assert.Empty(t, r.Differences(start, at(2), nil))
	assert.Len(t, r.Differences(start, at(10), nil), 1)
}

func TestRebuildAcceptsHistoriesOfEarlierReleases(t *testing.T) {
	differences := func(message string, writers ...string) []Rewritten {
		shown := history.History{Writers: writers, Findings: []history.Finding{{Type: history.FindingMismatch, Revision: 2, Message: message}}}
		secret := secretOf(account("jane"), shown.Encode())
		secret.Data = map[string][]byte{corev1.BasicAuthPasswordKey: []byte("written directly")}
		r := NewRebuild(own)
		require.True(t, r.Add(secret))
		for _, e := range []event.Event{request(1, "ivan"), write(2, "anna"), write(3, "root", onBehalfOf("zoe"))} {
			r.Take(e)
		}
		return r.Differences(start, at(60), nil)
	}
	const earlier = "The audit log has this operation under another user than the one that the mint server saw. " +
		"Its request did not come through kube-apiserver as logged, or the ledger was written by another hand."
	assert.Empty(t, differences(earlier, "anna", "root", "zoe"))
	assert.Len(t, differences(earlier, "anna", "zoe"), 1)
	assert.Len(t, differences("This is harmless.", "anna", "root", "zoe"), 1)
}

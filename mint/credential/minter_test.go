package credential

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

var orders = &informers.Release{Namespace: "tenant-acme", Name: "postgres-orders", UID: "r1", Kind: "Postgres", Application: "orders"}

func aMinter() *minter {
	return &minter{Options: Options{Random: rand.Reader, Now: func() time.Time { return minted.Add(time.Minute) }}}
}

// aDraft is jane's next mint, changed by change.
func aDraft(change func(*draft)) draft {
	d := draft{
		request: request{
			operation: ledger.Mint, namespace: "tenant-acme", credential: "postgres-orders.app", caller: "jane", auditID: "a2",
			received: minted.Add(time.Minute),
		},
		release: orders,
		fresh:   accountsecret.New(orders.Identity(), "postgres-orders.app.account", "app", map[string]string{"cnpg.io/reload": "true"}),
		id:      strings.Repeat("ef", 16), format: "sha256", stored: []byte("new form"), password: "p",
	}
	if change != nil {
		change(&d)
	}
	return d
}

// ownedSecret is mintedSecret as the application orders owns it.
func ownedSecret(change func(*corev1.Secret)) *corev1.Secret {
	return mintedSecret(func(s *corev1.Secret) {
		s.OwnerReferences = []metav1.OwnerReference{orders.Identity().Owner()}
		if change != nil {
			change(s)
		}
	})
}

func TestTheNextSecretHoldsPasswordLedgerAndOriginTogether(t *testing.T) {
	base := ownedSecret(nil)
	untouched := base.DeepCopy()
	next, entry, err := aMinter().next(aDraft(nil), base)
	require.NoError(t, err)
	assert.Equal(t, untouched, base, "the cached Secret is shared")
	book, err := ledger.Parse(next.Annotations[ledger.Annotation])
	require.NoError(t, err)
	assert.Equal(t, book.Newest(), entry)
	assert.Equal(t, int64(3), entry.Revision)
	assert.Equal(t, book.CallerDigest("a2", "jane"), entry.Caller)
	assert.Equal(t, book.StoredDigest("a2", []byte("new form")), entry.Stored)
	assert.Equal(t, "sha256", entry.Format)
	assert.Equal(t, "new form", string(next.Data["password"]))
	assert.Equal(t, "Minted", next.Annotations[ledger.OriginAnnotation])
	assert.Equal(t, base.Annotations[history.Annotation], next.Annotations[history.Annotation], "the history is the projector's")
	assert.Equal(t, base.ResourceVersion, next.ResourceVersion, "the write is conditional")
	assert.NotContains(t, next.Annotations[ledger.Annotation], "jane", "the ledger never says who")
}

func TestTheFirstMintMakesTheSecretWithOneEntry(t *testing.T) {
	next, entry, err := aMinter().next(aDraft(nil), nil)
	require.NoError(t, err)
	assert.Equal(t, int64(1), entry.Revision)
	assert.Equal(t, "postgres-orders.app.account", next.Name)
	assert.Equal(t, corev1.SecretTypeBasicAuth, next.Type)
	assert.Equal(t, "app", string(next.Data["username"]))
	assert.Equal(t, "true", next.Labels["cnpg.io/reload"])
	assert.True(t, orders.Identity().Owns(next))
}

func TestABrokenLedgerBeginsAnew(t *testing.T) {
	base := ownedSecret(func(s *corev1.Secret) { s.Annotations[ledger.Annotation] = "{" })
	next, entry, err := aMinter().next(aDraft(nil), base)
	require.NoError(t, err)
	assert.Equal(t, int64(1), entry.Revision)
	_, err = ledger.Parse(next.Annotations[ledger.Annotation])
	require.NoError(t, err)
}

func TestASecretThatIsNotThisAccountsIsRefused(t *testing.T) {
	f := func(says string, change func(*corev1.Secret)) {
		t.Helper()
		_, _, err := aMinter().next(aDraft(nil), ownedSecret(change))
		require.True(t, apierrors.IsConflict(err), "%v", err)
		assert.Contains(t, err.Error(), says)
	}
	now := metav1.NewTime(minted)
	f("label", func(s *corev1.Secret) { s.Labels = nil })
	f("type", func(s *corev1.Secret) { s.Type = corev1.SecretTypeOpaque })
	f("username", func(s *corev1.Secret) { s.Data["username"] = []byte("other") })
	f("not owned by this application", func(s *corev1.Secret) { s.OwnerReferences = nil })
	f("not owned by this application", func(s *corev1.Secret) { s.OwnerReferences[0].UID = "r0" })
	f("about to be deleted", func(s *corev1.Secret) { s.DeletionTimestamp = &now })
}

func TestPreconditionsAreHeldAgainstTheSecret(t *testing.T) {
	f := func(unmet string, p v1alpha1.Preconditions, base *corev1.Secret) {
		t.Helper()
		_, _, err := aMinter().next(aDraft(func(d *draft) { d.preconditions = p }), base)
		if unmet == "" {
			require.NoError(t, err)
			return
		}
		require.True(t, apierrors.IsConflict(err), "%v", err)
		assert.Contains(t, err.Error(), "precondition "+unmet)
	}
	text := func(s string) *string { return &s }
	number := func(n int64) *int64 { return &n }
	uid := func(s types.UID) *types.UID { return &s }
	f("", v1alpha1.Preconditions{ID: text(entryID), Revision: number(2), ResourceVersion: text("7"), UID: uid("u1")}, ownedSecret(nil))
	f("id", v1alpha1.Preconditions{ID: text("x")}, ownedSecret(nil))
	f("id", v1alpha1.Preconditions{ID: text("")}, ownedSecret(nil))
	f("id", v1alpha1.Preconditions{ID: text(entryID)}, nil)
	f("revision", v1alpha1.Preconditions{Revision: number(1)}, ownedSecret(nil))
	f("revision", v1alpha1.Preconditions{Revision: number(0)}, ownedSecret(nil))
	f("revision", v1alpha1.Preconditions{Revision: number(1)}, nil)
	f("", v1alpha1.Preconditions{Revision: number(0)}, nil)
	f("resourceVersion", v1alpha1.Preconditions{ResourceVersion: text("6")}, ownedSecret(nil))
	f("resourceVersion", v1alpha1.Preconditions{ResourceVersion: text("7")}, nil)
	f("uid", v1alpha1.Preconditions{UID: uid("u2")}, ownedSecret(nil))
	f("uid", v1alpha1.Preconditions{UID: uid("u1")}, nil)
	broken := ownedSecret(func(s *corev1.Secret) { s.Annotations[ledger.Annotation] = "{" })
	f("revision", v1alpha1.Preconditions{Revision: number(0)}, broken)
	f("id", v1alpha1.Preconditions{ID: text(entryID)}, broken)
	f("", v1alpha1.Preconditions{UID: uid("u1")}, broken)
}

func TestASpentAuditIDIsRefused(t *testing.T) {
	_, _, err := aMinter().next(aDraft(func(d *draft) { d.auditID = "a1" }), ownedSecret(nil))
	require.True(t, apierrors.IsConflict(err))
	assert.Contains(t, err.Error(), "Audit-ID")
}

func TestAnAccountTakesNoMoreOperationsThanItsLedgerHoldsWithinTheJoin(t *testing.T) {
	base := ownedSecret(nil)
	m := aMinter()
	for i := range ledger.MaxEntries - 2 {
		next, _, err := m.next(aDraft(func(d *draft) { d.id, d.auditID = fmt.Sprintf("%032x", i), fmt.Sprint("b", i) }), base)
		require.NoError(t, err)
		base = next
	}
	// What is the oldest now was the platform's, and has no audit id to forget.
	next, _, err := m.next(aDraft(func(d *draft) { d.auditID = "c" }), base)
	require.NoError(t, err)
	_, _, err = m.next(aDraft(func(d *draft) { d.auditID = "d" }), next)
	require.True(t, apierrors.IsTooManyRequests(err), "%v", err)
	seconds, ok := apierrors.SuggestsClientDelay(err)
	require.True(t, ok)
	m.Now = func() time.Time { return minted.Add(time.Minute + time.Duration(seconds)*time.Second) }
	_, _, err = m.next(aDraft(func(d *draft) { d.auditID = "d" }), next)
	require.NoError(t, err, "when it was told to")
}

func TestAnnotationsAreCountedAsKubeAPIServerCountsThem(t *testing.T) {
	base := ownedSecret(nil)
	next, _, err := aMinter().next(aDraft(nil), base)
	require.NoError(t, err)
	room := history.MaxAnnotationBytes - history.AnnotationBytes(next.Annotations) - len("k")
	base.Annotations["k"] = strings.Repeat("x", room)
	_, _, err = aMinter().next(aDraft(nil), base)
	require.NoError(t, err)
	base.Annotations["k"] += "x"
	_, _, err = aMinter().next(aDraft(nil), base)
	require.True(t, apierrors.IsRequestEntityTooLargeError(err))
}

func TestALedgerOfANewerReleaseIsNotOverwritten(t *testing.T) {
	for _, newer := range []string{`{"version":3}`, `{"entries":[{"at":17}],"version":3}`} {
		_, _, err := aMinter().next(aDraft(nil), ownedSecret(func(s *corev1.Secret) { s.Annotations[ledger.Annotation] = newer }))
		assert.ErrorContains(t, err, "newer release")
	}
}

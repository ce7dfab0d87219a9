package controller_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// valuesUsers is a block whose stored forms go into the values.
var valuesUsers = object{"format": users["format"], "accounts": users["accounts"], "valuesPath": "_passwordHashes.{username}"}

var cozystackValues = object{"kind": "Secret", "name": "cozystack-values"}

// entry is the entry of an account's stored form.
func entry(release, segment, username string) object {
	return object{
		"kind": "Secret", "name": release + "." + segment + ".account", "valuesKey": "password",
		"targetPath": "_passwordHashes." + strings.ReplaceAll(username, ".", `\.`),
	}
}

func helmRelease(t *testing.T, namespace, name string) *unstructured.Unstructured {
	t.Helper()
	u, err := releases(namespace).Get(t.Context(), name, metav1.GetOptions{})
	require.NoError(t, err)
	return u
}

func valuesFrom(t *testing.T, namespace, name string) []any {
	t.Helper()
	list, _, err := unstructured.NestedSlice(helmRelease(t, namespace, name).Object, "spec", "valuesFrom")
	require.NoError(t, err)
	return list
}

func awaitValuesFrom(t *testing.T, namespace, name string, want ...any) {
	t.Helper()
	wait.True(t, func() bool {
		return assert.ObjectsAreEqual(want, valuesFrom(t, namespace, name))
	}, fmt.Sprintf("%d entries in spec.valuesFrom of %s", len(want), name))
}

// operate changes a password as the mint server does: with an entry on top of the ledger.
func operate(t *testing.T, namespace, name string) {
	t.Helper()
	operateAt(t, namespace, name, ledger.Mint, time.Now())
}

func operateAt(t *testing.T, namespace, name string, operation ledger.Operation, at time.Time) {
	t.Helper()
	require.NoError(t, retry.RetryOnConflict(retry.DefaultRetry, func() error {
		s := secret(t, namespace, name)
		book, err := ledger.Parse(s.Annotations[ledger.Annotation])
		require.NoError(t, err)
		id, err := ledger.NewID(rand.Reader)
		require.NoError(t, err)
		stored := []byte(id + id)
		s.Annotations[ledger.Annotation] = book.Append(ledger.Entry{
			ID: id, Operation: operation, At: at, AuditID: id, Caller: book.CallerDigest(id, "jane"), Stored: book.StoredDigest(id, stored),
		}).Encode()
		s.Annotations[ledger.OriginAnnotation] = operation.Origin()
		s.Data["password"] = stored
		_, err = admin().CoreV1().Secrets(namespace).Update(t.Context(), s, metav1.UpdateOptions{})
		return err
	}))
}

// awaitWrote waits until exactly so many writes are counted: the count follows the answer, and what was written may be
// seen before.
func (r *role) awaitWrote(t *testing.T, object, verb string, count int) {
	t.Helper()
	wait.True(t, func() bool { return r.wrote(t, object, verb) >= count }, fmt.Sprintf("%s of a %s, %d times", verb, object, count))
	assert.Equal(t, count, r.wrote(t, object, verb))
}

func TestStoredFormsComeIntoTheValuesWithTheirAccountsAndNoOperationChangesTheHelmRelease(t *testing.T) {
	r := run(t)
	ns := tenant(t, "tenant-delivered")
	serve(t, "Delivered", valuesUsers)
	install(t, ns, "Delivered", "app", "Report.Reader")
	const release = "delivered-orders"
	awaitValuesFrom(t, ns, release, cozystackValues, entry(release, "app", "app"), entry(release, "report-reader", "Report.Reader"))
	assert.Equal(t, "Enabled", secret(t, ns, release+".app.account").Labels["reconcile.fluxcd.io/watch"], "by that Flux sees operations")
	r.awaitWrote(t, "helmrelease", "write", 1) // both entries
	before := helmRelease(t, ns, release)
	operate(t, ns, release+".app.account")
	r.stop()
	r = run(t)
	never(t, "a write", func() bool { return r.wroteToTenants(t) > 0 })
	assert.Equal(t, before, helmRelease(t, ns, release))
}

func TestAnAccountThatIsNotWrittenYetHasNoEntryAndGetsItWithItsFirstMint(t *testing.T) {
	ns := tenant(t, "tenant-unwritten")
	define(t, "Unwritten", nil)
	uid := install(t, ns, "Unwritten", "new")
	run(t)
	define(t, "Unwritten", valuesUsers)
	assert.Equal(t, []string{"new"}, found(t, ns, "unwritten-orders"))
	never(t, "an entry without a Secret", func() bool { return len(valuesFrom(t, ns, "unwritten-orders")) != 1 })

	firstMint(t, ns, "Unwritten", uid)
	awaitValuesFrom(t, ns, "unwritten-orders", cozystackValues, entry("unwritten-orders", "new", "new"))
}

func TestTheEntryOfARemovedAccountGoesBeforeItsSecretDoes(t *testing.T) {
	var refuse atomic.Bool
	var mu sync.Mutex
	var order []string
	config := as(t, "accounts")
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			patches := r.Method == http.MethodPatch && strings.Contains(r.URL.Path, "/helmreleases/ordered-orders")
			if patches && refuse.Load() {
				return nil, errors.New("the connection is lost")
			}
			if patches || r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, "/secrets/ordered-orders.old.account") {
				mu.Lock()
				order = append(order, r.Method)
				mu.Unlock()
			}
			return next.RoundTrip(r)
		})
	})
	r := runWith(t, config)
	ns := tenant(t, "tenant-ordered")
	serve(t, "Ordered", valuesUsers)
	install(t, ns, "Ordered", "app", "old")
	app, old := entry("ordered-orders", "app", "app"), entry("ordered-orders", "old", "old")
	awaitValuesFrom(t, ns, "ordered-orders", cozystackValues, app, old)
	mu.Lock()
	order = nil
	mu.Unlock()

	refuse.Store(true)
	patchRelease(t, ns, "ordered-orders", `[{"op":"remove","path":"/spec/values/users/old"}]`)
	wait.True(t, func() bool { return strings.Contains(r.log.String(), "write spec.valuesFrom of the HelmRelease") }, "the log says so")
	never(t, "the Secret goes", func() bool { return secret(t, ns, "ordered-orders.old.account") == nil })
	refuse.Store(false)
	awaitNoSecret(t, ns, "ordered-orders.old.account")
	assert.Equal(t, []any{cozystackValues, app}, valuesFrom(t, ns, "ordered-orders"))
	mu.Lock()
	defer mu.Unlock()
	require.NotEmpty(t, order)
	assert.Equal(t, http.MethodDelete, order[len(order)-1])
	assert.Contains(t, order, http.MethodPatch)
}

func TestOthersWhoWriteTheSameHelmReleaseMeanwhileLoseNothing(t *testing.T) {
	ns := tenant(t, "tenant-shared-list")
	const release = "listed-orders"
	added := 0
	add := func() { // an entry of somebody else's, and an account
		added++
		require.NoError(t, retry.RetryOnConflict(retry.DefaultBackoff, func() error {
			u := helmRelease(t, ns, release)
			list, _, _ := unstructured.NestedSlice(u.Object, "spec", "valuesFrom")
			require.NoError(t, unstructured.SetNestedSlice(u.Object, append(list, object{"kind": "ConfigMap", "name": fmt.Sprint("theirs-", added)}), "spec", "valuesFrom"))
			require.NoError(t, unstructured.SetNestedMap(u.Object, object{}, "spec", "values", "users", fmt.Sprint("u", added)))
			_, err := releases(ns).Update(t.Context(), u, metav1.UpdateOptions{FieldManager: "somebody"})
			return err
		}))
	}
	// Each of the role's first writes meets another's that came since it has read.
	const meets = 5
	config := as(t, "accounts")
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			if r.Method == http.MethodPatch && strings.HasSuffix(r.URL.Path, "/helmreleases/"+release) && added < meets {
				add()
			}
			return next.RoundTrip(r)
		})
	})
	r := runWith(t, config)
	serve(t, "Listed", valuesUsers)
	install(t, ns, "Listed", "a")
	wait.True(t, func() bool {
		var theirs []string
		ours := map[string]bool{}
		for _, raw := range valuesFrom(t, ns, release) {
			name := raw.(object)["name"].(string)
			if strings.HasPrefix(name, "theirs-") {
				theirs = append(theirs, name)
			} else {
				ours[name] = true
			}
		}
		return slices.Equal([]string{"theirs-1", "theirs-2", "theirs-3", "theirs-4", "theirs-5"}, theirs) &&
			len(ours) == 2+meets && ours["cozystack-values"] && ours[release+".a.account"] && ours[release+".u5.account"]
	}, "every entry")
	assert.NotContains(t, r.log.String(), "WARN", "whoever has just written is waited for")
}

// reset does to a HelmRelease's valuesFrom what cozystack-controller does.
func reset(t *testing.T, namespace, name string) {
	t.Helper()
	require.NoError(t, retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		u := helmRelease(t, namespace, name)
		require.NoError(t, unstructured.SetNestedSlice(u.Object, []any{cozystackValues}, "spec", "valuesFrom"))
		_, err := releases(namespace).Update(t.Context(), u, metav1.UpdateOptions{FieldManager: "cozystack-controller"})
		return err
	}))
}

func TestEntriesThatAnotherTakesAwayArePutBackAFewTimesAndThenTheFieldsManagerIsNamed(t *testing.T) {
	r := run(t)
	ns := tenant(t, "tenant-fought")
	serve(t, "Fought", valuesUsers)
	install(t, ns, "Fought", "app")
	const release = "fought-orders"
	app := entry(release, "app", "app")
	awaitValuesFrom(t, ns, release, cozystackValues, app)
	const putBacks = 12
	for i := range putBacks {
		if i == putBacks/2 { // what was put back before a restart counts after it
			r.stop()
			r = run(t)
		}
		reset(t, ns, release)
		awaitValuesFrom(t, ns, release, cozystackValues, app)
	}
	reset(t, ns, release)
	wait.True(t, func() bool { return len(events(t, ns, "ValuesTakenAway")) == 1 }, "an Event")
	assert.Contains(t, events(t, ns, "ValuesTakenAway")[0].Message, `the entries of fought-orders.app.account from spec.valuesFrom, and the field is managed by ["cozystack-controller"]`)
	assert.Equal(t, 1.0, r.counted(t, "mintlog_accounts_problems_total"))

	r.stop()
	r = run(t)
	operate(t, ns, release+".app.account")
	never(t, "it is put back after all", func() bool { return len(valuesFrom(t, ns, release)) != 1 })
	assert.Zero(t, r.wrote(t, "helmrelease", "put back"))

	// A new account is no fight of old.
	install(t, ns, "Fought", "app", "new")
	awaitValuesFrom(t, ns, release, cozystackValues, entry(release, "new", "new"))
}

func TestAValuesPathThatChangesMovesTheEntriesAndOneThatGoesTakesThemAlong(t *testing.T) {
	run(t)
	ns := tenant(t, "tenant-moved")
	serve(t, "Moved", valuesUsers)
	install(t, ns, "Moved", "Report.Reader")
	const release = "moved-orders"
	at := entry(release, "report-reader", "Report.Reader")
	awaitValuesFrom(t, ns, release, cozystackValues, at)

	define(t, "Moved", object{"format": users["format"], "accounts": users["accounts"], "valuesPath": "_hashes.{account}.sha256"})
	at["targetPath"] = "_hashes.report-reader.sha256"
	awaitValuesFrom(t, ns, release, cozystackValues, at)

	// Of a block that goes nothing is known, so nothing is taken away.
	define(t, "Moved", nil)
	never(t, "a change", func() bool { return !assert.ObjectsAreEqual([]any{cozystackValues, at}, valuesFrom(t, ns, release)) })

	serve(t, "Moved", users)
	awaitValuesFrom(t, ns, release, cozystackValues)
	assert.NotNil(t, secret(t, ns, release+".report-reader.account"))
}

// firstMint creates the Secret of the account "new" of the application orders as a mint does.
func firstMint(t *testing.T, namespace, kind string, release types.UID) {
	t.Helper()
	name := strings.ToLower(kind) + "-orders"
	id, err := ledger.NewID(rand.Reader)
	require.NoError(t, err)
	book := ledger.Ledger{Account: id}
	s := accountsecret.New(accountsecret.Application{Namespace: namespace, Release: name, UID: release, Kind: kind, Name: "orders"}, name+".new.account", "new",
		definition.Block{ValuesPath: "_passwordHashes.{username}"}.Labels())
	s.Data["password"] = []byte(strings.Repeat("ab", 32))
	s.Annotations = map[string]string{
		ledger.OriginAnnotation: "Minted",
		ledger.Annotation: book.Append(ledger.Entry{
			ID: id, Operation: ledger.Mint, At: time.Now(), AuditID: id, Caller: book.CallerDigest(id, "jane"), Stored: book.StoredDigest(id, s.Data["password"]),
		}).Encode(),
	}
	_, err = admin().CoreV1().Secrets(namespace).Create(t.Context(), s, metav1.CreateOptions{})
	require.NoError(t, err)
}

package controller_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func accountSets(namespace string) dynamic.ResourceInterface {
	return objects(sandbox.AccountSets).Namespace(namespace)
}

func applySet(t *testing.T, namespace, kind, name string, users ...string) types.UID {
	t.Helper()
	set, err := servers().Apply(t.Context(), namespace, sandbox.AccountSet(kind, name, users...))
	require.NoError(t, err)
	t.Cleanup(func() { _ = accountSets(namespace).Delete(context.Background(), name, metav1.DeleteOptions{}) })
	return set.GetUID()
}

// awaitReason waits for the Ready condition of the current generation, and returns its message.
func awaitReason(t *testing.T, namespace, name, reason string) string {
	t.Helper()
	var ready *metav1.Condition
	wait.Equal(t, reason, func() string {
		u, err := accountSets(namespace).Get(t.Context(), name, metav1.GetOptions{})
		require.NoError(t, err)
		ready = meta.FindStatusCondition(informers.ReadAccountSet(u).AccountSet.Status.Conditions, "Ready")
		if ready == nil || ready.ObservedGeneration != u.GetGeneration() {
			return ""
		}
		return ready.Reason
	})
	assert.Equal(t, reason == "AccountsReady", ready.Status == metav1.ConditionTrue)
	return ready.Message
}

func awaitEvent(t *testing.T, namespace string, on types.UID, reason string) {
	t.Helper()
	wait.True(t, func() bool {
		list, err := admin().CoreV1().Events(namespace).List(t.Context(), metav1.ListOptions{})
		require.NoError(t, err)
		return slices.ContainsFunc(list.Items, func(e corev1.Event) bool { return e.InvolvedObject.UID == on && e.Reason == reason })
	}, "the Event "+reason)
}

func TestAccountSetLifecycle(t *testing.T) {
	need.Tools(t)
	const ns = "set-lifecycle"
	run(t)
	require.NoError(t, servers().AddNamespace(t.Context(), ns))
	uid := applySet(t, ns, "Lifecycle", "orders", "blue", "green")
	assert.Contains(t, awaitReason(t, ns, "orders", "NamespaceNotEnrolled"), "mintlog enroll "+ns)
	tenant(t, ns)
	awaitReason(t, ns, "orders", "KindNotServed")
	awaitEvent(t, ns, uid, "KindNotServed")

	define(t, "Lifecycle", users) // the set is older than its definition, and is seeded all the same
	awaitReason(t, ns, "orders", "AccountsReady")
	assert.Equal(t, []string{"orders.blue.account", "orders.green.account"}, stored(t, ns))
	table, err := servers().Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "get", "accountsets", "-n", ns)
	require.NoError(t, err)
	assert.Regexp(t, `orders +Lifecycle +2 +True +AccountsReady`, table)

	blue := secret(t, ns, "orders.blue.account")
	applySet(t, ns, "Lifecycle", "orders", "blue")
	awaitNoSecret(t, ns, "orders.green.account")

	orphan := metav1.DeletePropagationOrphan
	require.NoError(t, accountSets(ns).Delete(t.Context(), "orders", metav1.DeleteOptions{PropagationPolicy: &orphan}))
	wait.True(t, func() bool {
		_, err := admin().RbacV1().Roles(ns).Get(t.Context(), "credentials-orders", metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	}, "the grant is removed")
	uid = applySet(t, ns, "Lifecycle", "orders", "blue")
	awaitReason(t, ns, "orders", "AccountsReady")
	adopted := secret(t, ns, blue.Name)
	assert.Equal(t, blue.Data, adopted.Data, "an orphaned Secret keeps its password")
	assert.Equal(t, uid, adopted.OwnerReferences[0].UID)

	require.NoError(t, accountSets(ns).Delete(t.Context(), "orders", metav1.DeleteOptions{}))
	awaitNoSecret(t, ns, blue.Name)
}

func TestAccountSetReportsWhatItsKindCannotServe(t *testing.T) {
	ns := tenant(t, "set-refused")
	run(t)
	define(t, "ByValues", object{"format": users["format"], "accounts": users["accounts"], "valuesPath": "_passwords.{username}"})
	define(t, "Reserving", object{"format": users["format"], "accounts": []any{
		object{"kind": "ValuesMap", "path": "users"}, object{"kind": "Static", "name": "root", "owner": "platform"},
	}})
	applySet(t, ns, "Reserving", "b", "app", "root")
	assert.Contains(t, awaitReason(t, ns, "b", "AccountRefused"), `"root"`)
	applySet(t, ns, "ByValues", "a", "app")
	assert.Contains(t, awaitReason(t, ns, "a", "KindNotServed"), "valuesPath")
	assert.Equal(t, []string{"b.app.account"}, stored(t, ns))

	set := informers.ReadAccountSet(&unstructured.Unstructured{Object: sandbox.AccountSet("POSTGRES", "c")})
	assert.ErrorContains(t, set.CheckKind(&informers.Definition{Name: "weak", Kind: "POSTGRES"}), `must be named "postgres"`)
}

func TestOnANameCollisionTheExistingOwnerKeepsItsSecrets(t *testing.T) {
	need.Tools(t)
	const name = "collide-orders"
	releaseFirst, setFirst := tenant(t, "release-first"), tenant(t, "set-first")
	run(t)
	serve(t, "Collide", users)
	install(t, releaseFirst, "Collide", "app")
	applySet(t, setFirst, "Collide", name, "app")
	before := []*corev1.Secret{awaitSecret(t, releaseFirst, name+".app.account"), awaitSecret(t, setFirst, name+".app.account")}
	syncCaches(t) // until the Secret is cached, a HelmRelease of the same second wins

	applySet(t, releaseFirst, "Collide", name, "other")
	assert.Contains(t, awaitReason(t, releaseFirst, name, "NameConflict"), "HelmRelease")
	awaitEvent(t, setFirst, install(t, setFirst, "Collide", "other"), "NameConflict")
	awaitReason(t, setFirst, name, "AccountsReady")
	for _, s := range before {
		assert.Equal(t, []string{s.Name}, stored(t, s.Namespace))
		assert.Equal(t, s, secret(t, s.Namespace, s.Name))
	}

	require.NoError(t, servers().DeleteRelease(t.Context(), releaseFirst, name))
	awaitReason(t, releaseFirst, name, "AccountsReady")
	assert.NotNil(t, secret(t, releaseFirst, name+".other.account"))
}

func TestAccountSetAdmissionRequiresUseAndAFixedKind(t *testing.T) {
	need.Tools(t)
	require.NoError(t, servers().AllowAccountSets(t.Context(), "allowed"))
	jane := dynamic.NewForConfigOrDie(servers().RESTConfig(sandbox.Jane, 0)).Resource(sandbox.AccountSets).Namespace(sandbox.TenantAcme)
	create := func(kind string) error {
		_, err := jane.Create(t.Context(), &unstructured.Unstructured{Object: sandbox.AccountSet(kind, "new", "app")},
			metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		return err
	}
	wait.For(t, func() error { return create("Allowed") })
	const denied = "requires the verb use on applicationdefinitions.cozystack.io/plaintext"
	assert.ErrorContains(t, create("Plaintext"), denied)

	applySet(t, sandbox.TenantAcme, "Plaintext", "existing", "app")
	patch := func(body string) error {
		_, err := jane.Patch(t.Context(), "existing", types.MergePatchType, []byte(body), metav1.PatchOptions{})
		return err
	}
	assert.ErrorContains(t, patch(`{"spec":{"users":{"more":{}}}}`), denied)
	assert.ErrorContains(t, patch(`{"spec":{"kind":"Allowed"}}`), "spec.kind is immutable")
	assert.NoError(t, patch(`{"metadata":{"labels":{"team":"shop"}}}`))
}

func TestAFailureIsReportedOnlyWhileItLasts(t *testing.T) {
	ns := tenant(t, "set-failing")
	var recovered atomic.Bool
	config := as(t, "accounts")
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, ns+"/secrets") && !recovered.Load() {
				return nil, errors.New("unreachable")
			}
			return next.RoundTrip(r)
		})
	})
	r := runWith(t, config)
	failing := func() float64 { return r.counted(t, "mintlog_accounts_failing") }
	define(t, "Transient", users)
	applySet(t, ns, "Transient", "orders", "app")
	awaitReason(t, ns, "orders", "ReconcileFailed")
	wait.Equal(t, 1.0, failing)
	recovered.Store(true)
	awaitReason(t, ns, "orders", "AccountsReady")
	wait.Equal(t, 0.0, failing)
}

package informers_test

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

type object = map[string]any

var servers *sandbox.Sandbox

var customResourceDefinitions = schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}

func TestMain(m *testing.M) {
	need.Sandbox(need.Package)
	servers = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
		return sandbox.Start(ctx, sandbox.Options{Apiservers: 1, Log: os.Stderr})
	})()
	suite.Main(m, 0)
}

// A watcher is a running cluster, and what it told of.
type watcher struct {
	*informers.Cluster
	mu       sync.Mutex
	releases []types.NamespacedName
	secrets  int
	kinds    []string
	log      bytes.Buffer
}

func (w *watcher) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.log.Write(p)
}

func (w *watcher) logged() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.log.String()
}

// told returns how often something was told of an application.
func (w *watcher) told(namespace, name string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := 0
	for _, r := range w.releases {
		if r == (types.NamespacedName{Namespace: namespace, Name: name}) {
			n++
		}
	}
	return n
}

func (w *watcher) toldOfKind(kind string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Contains(w.kinds, kind)
}

// watch runs a cluster with the mint server's identity.
func watch(t *testing.T) *watcher { return watchBy(t, mint(t)) }

func watchBy(t *testing.T, config *rest.Config) *watcher {
	t.Helper()
	w := &watcher{}
	var err error
	w.Cluster, err = informers.New(informers.Options{Config: config, Log: slog.New(slog.NewTextHandler(w, nil))})
	require.NoError(t, err)
	w.Notify(informers.Notify{
		Release: func(r types.NamespacedName) { w.mu.Lock(); defer w.mu.Unlock(); w.releases = append(w.releases, r) },
		Secret:  func(_, _ *corev1.Secret) { w.mu.Lock(); defer w.mu.Unlock(); w.secrets++ },
		Kind:    func(k string) { w.mu.Lock(); defer w.mu.Unlock(); w.kinds = append(w.kinds, k) },
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { assert.NoError(t, w.Run(ctx)) })
	t.Cleanup(func() { cancel(); running.Wait() })
	return w
}

func mint(t *testing.T) *rest.Config {
	t.Helper()
	file, err := servers.ServiceAccountKubeconfig(t.Context(), "mint", 0)
	require.NoError(t, err)
	config, err := clientcmd.BuildConfigFromFlags("", file)
	require.NoError(t, err)
	config.QPS = -1
	return config
}

func synced(t *testing.T) *watcher {
	t.Helper()
	w := watch(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	require.NoError(t, w.WaitForSync(ctx))
	return w
}

func admin() kubernetes.Interface { return servers.Kubernetes(sandbox.ClusterAdmin, 0) }

var users = object{"format": object{"name": "sha256"}, "accounts": []any{object{"kind": "ValuesMap", "path": "users"}}}

func accountSecret(name string) *corev1.Secret {
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{accountsecret.Label: "true"}},
		Type:       corev1.SecretTypeBasicAuth,
		StringData: map[string]string{"username": "app", "password": "stored"},
	}
}

func helmReleases(namespace string) dynamic.ResourceInterface {
	return dynamic.NewForConfigOrDie(servers.RESTConfig(sandbox.ClusterAdmin, 0)).Resource(sandbox.HelmReleases).Namespace(namespace)
}

func TestAnApplicationIsKnownAsItsHelmReleaseHasItButForPasswordsInItsValues(t *testing.T) {
	const ns, name = "tenant-release", "release-orders"
	require.NoError(t, servers.InstallDefinition(t.Context(), "Release", users))
	w := synced(t)
	require.NoError(t, servers.AddTenant(t.Context(), ns))
	values := object{"users": object{"app": object{"password": "plain"}}, "s3": object{"secretAccessKey": "plain"}}
	made, err := servers.InstallRelease(t.Context(), ns, "Release", "orders", values)
	require.NoError(t, err)
	wait.True(t, func() bool { _, ok := w.Release(ns, name); return ok }, "the application")
	r, _ := w.Release(ns, name)
	assert.Equal(t, made.GetUID(), r.UID)
	assert.Equal(t, "Release", r.Kind)
	assert.Equal(t, "orders", r.Application)
	assert.Equal(t, made.GetCreationTimestamp().UTC(), r.CreationTimestamp.UTC())
	assert.Equal(t, object{"users": object{"app": object{"password": ""}}}, r.Values)
	assert.False(t, r.Deleting)
	wait.True(t, func() bool { return w.told(ns, name) == 1 }, "it is told of")

	patch := func(patch string) {
		t.Helper()
		_, err := helmReleases(ns).Patch(t.Context(), name, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
		require.NoError(t, err)
	}
	patch(`{"spec":{"values":{"users":{"reader":{}}}}}`)
	wait.True(t, func() bool {
		r, _ := w.Release(ns, name)
		return len(r.Values["users"].(object)) == 2 && w.told(ns, name) == 2
	}, "its values change, and that is told")
	patch(`{"spec":{"suspend":true,"values":{"s3":null}},"metadata":{"annotations":{"a":"b"}}}`)
	require.NoError(t, servers.DeleteRelease(t.Context(), ns, name))
	wait.True(t, func() bool { _, ok := w.Release(ns, name); return !ok }, "it goes")
	wait.True(t, func() bool { return w.told(ns, name) == 3 }, "that is told, and not what changes no account")
}

func TestWhatADefinitionReadsOfTheValuesIsThereBeforeItDecides(t *testing.T) {
	const ns, name = "tenant-reads", "reads-orders"
	require.NoError(t, servers.AddTenant(t.Context(), ns))
	_, err := servers.InstallRelease(t.Context(), ns, "Reads", "orders", object{"users": object{"app": nil}, "accounts": []any{object{"name": "listed"}}})
	require.NoError(t, err)
	w := synced(t)
	r, ok := w.Release(ns, name)
	require.True(t, ok)
	assert.Empty(t, r.Values, "its kind has no definition")
	list := object{"format": users["format"], "accounts": []any{object{"kind": "ValuesList", "path": "accounts", "nameField": "name"}}}
	for want, block := range map[string]object{"app": users, "listed": list} {
		require.NoError(t, servers.InstallDefinition(t.Context(), "Reads", block))
		wait.True(t, func() bool {
			d, defined := w.Definition("Reads")
			r, known := w.Release(ns, name)
			require.True(t, known, "it is there all the time")
			if !defined || !d.HasBlock {
				return false
			}
			accounts, _, err := r.Accounts(t.Context(), d.Block, nil, func(string) (string, bool) { return "", false })
			require.True(t, err != nil || len(accounts) == 1, "an application without accounts: %v", accounts)
			return err == nil && accounts[0].Name == want
		}, "the account "+want)
	}
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestADefinitionThatIsPutBackWhileANamespaceIsReadForAnotherIsFollowed(t *testing.T) {
	const ns, name = "tenant-back", "back-orders"
	require.NoError(t, servers.AddTenant(t.Context(), ns))
	require.NoError(t, servers.InstallDefinition(t.Context(), "Back", users))
	_, err := servers.InstallRelease(t.Context(), ns, "Back", "orders", object{"users": object{"app": nil}})
	require.NoError(t, err)
	goOn := make(chan struct{})
	var hold, read atomic.Bool // the applications wait, and have been asked for
	config := mint(t)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			if hold.Load() && strings.HasSuffix(r.URL.Path, ns+"/helmreleases") {
				read.Store(true)
				select {
				case <-goOn:
				case <-r.Context().Done():
				}
			}
			return next.RoundTrip(r)
		})
	})
	w := watchBy(t, config)
	accounts := func() int {
		r, known := w.Release(ns, name)
		d, defined := w.Definition("Back")
		if !known || !defined {
			return -1
		}
		accounts, _, err := r.Accounts(t.Context(), d.Block, nil, func(string) (string, bool) { return "", false })
		if err != nil {
			return -1
		}
		return len(accounts)
	}
	wait.Equal(t, 1, accounts)
	hold.Store(true)
	require.NoError(t, servers.InstallDefinition(t.Context(), "Back", object{"format": users["format"], "accounts": []any{object{"kind": "ValuesMap", "path": "others"}}}))
	wait.True(t, read.Load, "it is read anew")
	wait.True(t, func() bool { return accounts() == -1 }, "nothing is known meanwhile")
	require.NoError(t, servers.InstallDefinition(t.Context(), "Back", users))
	wait.Equal(t, 1, accounts)
	close(goOn)
	time.Sleep(time.Second)
	wait.Equal(t, 1, accounts)
}

func TestOfAnApplicationWhoseValuesAreNoObjectTheAccountsAreNotKnown(t *testing.T) {
	w := synced(t)
	require.NoError(t, servers.AddTenant(t.Context(), "tenant-values"))
	require.NoError(t, servers.InstallDefinition(t.Context(), "Values", users))
	_, err := servers.InstallRelease(t.Context(), "tenant-values", "Values", "orders", object{"users": object{"app": nil}})
	require.NoError(t, err)
	wait.True(t, func() bool {
		_, known := w.Release("tenant-values", "values-orders")
		_, defined := w.Definition("Values")
		return known && defined
	}, "both")
	d, _ := w.Definition("Values")
	f := func(patch, want string) {
		t.Helper()
		told := w.told("tenant-values", "values-orders")
		patched, err := helmReleases("tenant-values").Patch(t.Context(), "values-orders", types.JSONPatchType, []byte(patch), metav1.PatchOptions{})
		require.NoError(t, err)
		var cached *informers.Release
		wait.True(t, func() bool {
			var known bool
			cached, known = w.Release("tenant-values", "values-orders")
			return known && cached.ResourceVersion == patched.GetResourceVersion()
		}, "the cache has it")
		wait.True(t, func() bool { return w.told("tenant-values", "values-orders") > told }, "it is told of")
		for _, r := range []*informers.Release{cached, informers.ReadRelease(patched)} {
			_, _, err = r.Accounts(t.Context(), d.Block, nil, func(string) (string, bool) { return "", false })
			if want == "" {
				require.NoError(t, err)
			} else {
				require.EqualError(t, err, want)
			}
		}
	}
	const noObject = "spec.values of its HelmRelease must be an object"
	for _, wrong := range []string{`"app"`, `["app"]`, "false"} {
		f(`[{"op":"replace","path":"/spec/values","value":`+wrong+`}]`, noObject)
		f(`[{"op":"replace","path":"/spec/values","value":{}}]`, "")
	}
	f(`[{"op":"remove","path":"/spec/values"}]`, "")
}

func TestAHelmReleaseOfNoApplicationIsNotKnown(t *testing.T) {
	_, err := servers.Apply(t.Context(), sandbox.TenantAcme, object{
		"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": object{"name": "plain"},
		"spec": object{"interval": "5m", "chartRef": object{"kind": "ExternalArtifact", "name": "x", "namespace": "cozy-system"}},
	})
	require.NoError(t, err)
	_, ok := synced(t).Release(sandbox.TenantAcme, "plain")
	assert.False(t, ok)
}

func TestADefinitionIsServedOrSaysWhyNot(t *testing.T) {
	w := synced(t)
	f := func(kind string, block object) *informers.Definition {
		require.NoError(t, servers.InstallDefinition(t.Context(), kind, block))
		wait.True(t, func() bool { _, ok := w.Definition(kind); return ok && w.toldOfKind(kind) }, "the definition of "+kind)
		d, _ := w.Definition(kind)
		return d
	}
	d := f("Served", users)
	require.NoError(t, d.Err)
	assert.True(t, d.HasBlock)
	assert.Equal(t, "sha256", d.Block.Format.Name)
	assert.Equal(t, "served", d.Name)

	d = f("Plain", nil)
	assert.False(t, d.HasBlock)
	assert.NoError(t, d.Err)

	d = f("Misspelt", object{"format": object{"name": "sha256"}, "acounts": users["accounts"]})
	assert.True(t, d.HasBlock)
	assert.ErrorContains(t, d.Err, "spec.credentials.acounts: Forbidden: this field is unknown")

	require.NoError(t, servers.InstallDefinition(t.Context(), "Misspelt", users))
	wait.True(t, func() bool { d, _ := w.Definition("Misspelt"); return d.Err == nil }, "the better block")

	_, ok := w.Definition("Unheard")
	assert.False(t, ok)
	assert.Subset(t, w.Kinds(), []string{"Misspelt", "Plain", "Served"})
}

func TestAKindThatTwoDefinitionsClaimIsNotServed(t *testing.T) {
	w := synced(t)
	require.NoError(t, servers.InstallDefinition(t.Context(), "Twice", users))
	second := object{
		"apiVersion": "cozystack.io/v1alpha1", "kind": "ApplicationDefinition", "metadata": object{"name": "another"},
		"spec": object{
			"application": object{"kind": "Twice", "singular": "twice", "plural": "twices", "openAPISchema": "{}"},
			"release":     object{"prefix": "twice-", "chartRef": object{"kind": "ExternalArtifact", "name": "x", "namespace": "cozy-system"}},
		},
	}
	_, err := servers.Apply(t.Context(), "", second)
	require.NoError(t, err)
	wait.True(t, func() bool { d, ok := w.Definition("Twice"); return ok && d.Err != nil }, "both")
	d, _ := w.Definition("Twice")
	assert.True(t, d.HasBlock)
	assert.ErrorContains(t, d.Err, "another, twice")
	_, _, err = w.Live(t.Context(), &informers.Release{Namespace: sandbox.TenantAcme, Name: "twice-orders", Kind: "Twice"})
	assert.ErrorContains(t, err, "another, twice", "neither of the two decides")
}

func TestTheAccountSecretsOfAnEnrolledNamespaceAreKnownAndOthersAreNot(t *testing.T) {
	const ns = "tenant-secrets"
	require.NoError(t, servers.AddTenant(t.Context(), ns))
	secrets := admin().CoreV1().Secrets(ns)
	made, err := secrets.Create(t.Context(), accountSecret("pg-orders.app.account"), metav1.CreateOptions{})
	require.NoError(t, err)
	_, err = secrets.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "pg-orders.other.account"}}, metav1.CreateOptions{})
	require.NoError(t, err)
	// The label is anybody's to put on a Secret, and these names no policy guards.
	misnamed := []string{"pg-orders.app", "pg-orders.account", "account", "pg-orders.app.account.more"}
	for _, name := range misnamed {
		_, err = secrets.Create(t.Context(), accountSecret(name), metav1.CreateOptions{})
		require.NoError(t, err)
	}

	w := synced(t)
	got, err := w.AccountSecret(t.Context(), ns, "pg-orders.app.account")
	require.NoError(t, err)
	made.ManagedFields = nil
	assert.Equal(t, made, got)
	for _, name := range append(misnamed, "pg-orders.other.account") {
		_, err = w.AccountSecret(t.Context(), ns, name)
		assert.True(t, apierrors.IsNotFound(err), name)
	}
	all, err := w.AccountSecrets(t.Context(), ns)
	require.NoError(t, err)
	assert.Equal(t, []*corev1.Secret{got}, all)
	assert.Contains(t, w.AllAccountSecrets(), got)

	_, err = secrets.Patch(t.Context(), made.Name, types.MergePatchType, []byte(`{"stringData":{"password":"next"}}`), metav1.PatchOptions{})
	require.NoError(t, err)
	wait.True(t, func() bool {
		s, err := w.AccountSecret(t.Context(), ns, made.Name)
		return err == nil && string(s.Data["password"]) == "next"
	}, "the next password")
	assert.Equal(t, "stored", string(got.Data["password"]), "what was handed out does not change")
	require.NoError(t, secrets.Delete(t.Context(), made.Name, metav1.DeleteOptions{}))
	wait.True(t, func() bool {
		_, err := w.AccountSecret(t.Context(), ns, made.Name)
		return apierrors.IsNotFound(err)
	}, "it goes")
}

func TestANamespaceIsReadFromItsEnrolmentToItsEndAndNotOtherwise(t *testing.T) {
	w := synced(t)
	const ns = "tenant-enrolled-late"
	require.NoError(t, servers.AddNamespace(t.Context(), ns))
	_, err := admin().CoreV1().Secrets(ns).Create(t.Context(), accountSecret("pg-orders.app.account"), metav1.CreateOptions{})
	require.NoError(t, err)
	_, err = servers.InstallRelease(t.Context(), ns, "Late", "orders", nil)
	require.NoError(t, err)
	out := func() bool {
		_, err := w.AccountSecrets(t.Context(), ns)
		_, known := w.Release(ns, "late-orders")
		return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "namespace "+ns+" is not enrolled") && !known
	}
	require.True(t, out())
	for times := range 2 {
		require.NoError(t, servers.Enrol(t.Context(), ns))
		wait.True(t, func() bool { _, err := w.AccountSecret(t.Context(), ns, "pg-orders.app.account"); return err == nil }, "it is read")
		_, known := w.Release(ns, "late-orders")
		assert.True(t, known)
		wait.Equal(t, times+1, func() int { return w.told(ns, "late-orders") })
		require.NoError(t, admin().RbacV1().RoleBindings(ns).Delete(t.Context(), "mintlog-mint", metav1.DeleteOptions{}))
		wait.True(t, out, "it is out, and nothing of it is kept")
	}
	assert.Equal(t, 2, w.told(ns, "late-orders"))
}

func TestAReadWaitsNoLongerThanItsContext(t *testing.T) {
	c, err := informers.New(informers.Options{Config: mint(t), Log: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	_, err = c.AccountSecret(ctx, sandbox.TenantAcme, "x") // it does not run
	assert.True(t, apierrors.IsServiceUnavailable(err), "%v", err)
	assert.Error(t, c.WaitForSync(ctx))
}

func TestWithoutItsResourcesItWaitsSaysSoOnceAndFindsThemWhenTheyCome(t *testing.T) {
	ctx := t.Context()
	crds := dynamic.NewForConfigOrDie(servers.RESTConfig(sandbox.ClusterAdmin, 0)).Resource(customResourceDefinitions)
	const name = "applicationdefinitions.cozystack.io"
	crd, err := crds.Get(ctx, name, metav1.GetOptions{})
	require.NoError(t, err)
	require.NoError(t, crds.Delete(ctx, name, metav1.DeleteOptions{}))
	definitions := dynamic.NewForConfigOrDie(servers.RESTConfig(sandbox.ClusterAdmin, 0)).Resource(sandbox.ApplicationDefinitions)
	wait.True(t, func() bool {
		_, err := crds.Get(ctx, name, metav1.GetOptions{})
		_, errServed := definitions.List(ctx, metav1.ListOptions{}) // kube-apiserver serves it until its own watch has told it
		return apierrors.IsNotFound(err) && apierrors.IsNotFound(errServed)
	}, "the CRD goes")

	w := watch(t)
	wait.True(t, func() bool { return strings.Contains(w.logged(), "its CRD is not installed") }, "it says so")
	short, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	require.Error(t, w.WaitForSync(short))
	assert.Equal(t, 1, strings.Count(w.logged(), "its CRD is not installed"))

	for _, field := range []string{"resourceVersion", "uid", "creationTimestamp", "generation", "managedFields"} {
		delete(crd.Object["metadata"].(object), field)
	}
	delete(crd.Object, "status")
	_, err = crds.Create(ctx, crd, metav1.CreateOptions{})
	require.NoError(t, err)
	long, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	require.NoError(t, w.WaitForSync(long))
}

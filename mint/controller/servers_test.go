package controller_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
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
	"github.com/mintlog/mintlog/mint/controller"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/webhook"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

type object = map[string]any

// servers are started at their first use, so that the tests of the rule alone need none.
var servers = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
	return sandbox.Start(ctx, sandbox.Options{Apiservers: 1, Log: os.Stderr})
})

func TestMain(m *testing.M) { suite.Main(m, 0) }

// as is the identity of one of mintlog's service accounts.
func as(t *testing.T, name string) *rest.Config {
	t.Helper()
	need.Sandbox(t)
	file, err := servers().ServiceAccountKubeconfig(t.Context(), name, 0)
	require.NoError(t, err)
	config, err := clientcmd.BuildConfigFromFlags("", file)
	require.NoError(t, err)
	config.QPS = -1
	return config
}

// A role is a running accounts role.
type role struct {
	stop   func()
	caches *informers.Cluster
	queue  *controller.TrackedQueue
	gather prometheus.Gatherer
	log    *output.Buffer
}

// cached are the caches of the accounts role.
func cached(config *rest.Config, log *slog.Logger) informers.Options {
	return informers.Options{Config: config, Log: log, Enrolment: enrolment.AccountsRole, Grants: true}
}

// run starts the accounts role with its own identity; it ends with the test, or with stop.
func run(t *testing.T) *role {
	t.Helper()
	return runWith(t, as(t, "accounts"))
}

func runWith(t *testing.T, config *rest.Config, changes ...func(*controller.Options)) *role {
	t.Helper()
	client, err := kubernetes.NewForConfig(config)
	require.NoError(t, err)
	r := &role{log: &output.Buffer{}}
	registry := prometheus.NewRegistry()
	r.gather = registry
	log := slog.New(slog.NewTextHandler(r.log, nil))
	caches, err := informers.New(cached(config, log))
	require.NoError(t, err)
	r.caches = caches
	options := controller.Options{
		Cluster: caches, Client: client, Namespace: sandbox.Namespace, Webhooks: webhook.New(webhook.Options{}),
		RemovalDelay: time.Second, Random: rand.Reader, Log: log, Registerer: registry,
	}
	for _, change := range changes {
		change(&options)
	}
	a := controller.New(options)
	r.queue = a.TrackQueue()
	runningRoles[r] = true
	recordKind(t, "Gone", time.Now())
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	results := make(chan error, 2)
	running.Go(func() { results <- caches.Run(servers().TrackCaches(ctx)) })
	running.Go(func() { results <- a.Run(ctx) })
	r.stop = sync.OnceFunc(func() {
		delete(runningRoles, r)
		cancel()
		running.Wait()
		assert.NoError(t, errors.Join(<-results, <-results))
	})
	t.Cleanup(r.stop)
	// It forgets kinds whose definition went while nobody looked; one that is recorded before it has would be taken for one.
	wait.True(t, func() bool { return firstSeen(t, "Gone") == "" }, "the role has looked at its record of kinds")
	return r
}

// counted is the sum of a counter of the role's over all labels but those that are given.
func (r *role) counted(t *testing.T, name string, labels ...string) float64 {
	t.Helper()
	return metrictest.Sum(t, r.gather, name, labels...)
}

// wrote is how many objects the role has written in one way.
func (r *role) wrote(t *testing.T, object, verb string) int {
	t.Helper()
	return int(r.counted(t, "mintlog_accounts_writes_total", object, verb))
}

// wroteToTenants is how many objects the role has written in any way, but for its own record of kinds.
func (r *role) wroteToTenants(t *testing.T) int {
	t.Helper()
	return int(r.counted(t, "mintlog_accounts_writes_total")) - r.wrote(t, "configmap", "write")
}

func (r *role) reconciled(t *testing.T, result string) float64 {
	t.Helper()
	return r.counted(t, "mintlog_accounts_reconciles_total", result)
}

func admin() kubernetes.Interface { return servers().Kubernetes(sandbox.ClusterAdmin, 0) }

func objects(resource schema.GroupVersionResource) dynamic.NamespaceableResourceInterface {
	return dynamic.NewForConfigOrDie(servers().RESTConfig(sandbox.ClusterAdmin, 0)).Resource(resource)
}

func releases(namespace string) dynamic.ResourceInterface {
	return objects(sandbox.HelmReleases).Namespace(namespace)
}

func secret(t *testing.T, namespace, name string) *corev1.Secret {
	t.Helper()
	s, err := admin().CoreV1().Secrets(namespace).Get(t.Context(), name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	require.NoError(t, err)
	return s
}

// stored are the names of the account Secrets that there are.
func stored(t *testing.T, namespace string) []string {
	t.Helper()
	list, err := admin().CoreV1().Secrets(namespace).List(t.Context(), metav1.ListOptions{LabelSelector: accountsecret.Label + "=true"})
	require.NoError(t, err)
	var names []string
	for _, s := range list.Items {
		names = append(names, s.Name)
	}
	return names
}

func awaitSecret(t *testing.T, namespace, name string) *corev1.Secret {
	t.Helper()
	wait.True(t, func() bool { return secret(t, namespace, name) != nil }, "the Secret "+name)
	return secret(t, namespace, name)
}

func awaitNoSecret(t *testing.T, namespace, name string) {
	t.Helper()
	wait.True(t, func() bool { return secret(t, namespace, name) == nil }, "the Secret "+name+" goes")
}

func tenant(t *testing.T, name string) string {
	t.Helper()
	need.Sandbox(t)
	require.NoError(t, servers().AddTenant(t.Context(), name))
	t.Cleanup(func() { // later roles would look at its applications too
		require.NoError(t, releases(name).DeleteCollection(context.Background(), metav1.DeleteOptions{}, metav1.ListOptions{}))
		err := admin().RbacV1().RoleBindings(name).Delete(context.Background(), enrolment.AccountsRole, metav1.DeleteOptions{})
		require.True(t, err == nil || apierrors.IsNotFound(err), "%v", err)
	})
	return name
}

var users = object{"format": object{"name": "sha256"}, "accounts": []any{object{"kind": "ValuesMap", "path": "users"}}, "secretLabels": object{"cnpg.io/reload": "true"}}

func define(t *testing.T, kind string, block object) {
	t.Helper()
	need.Sandbox(t)
	require.NoError(t, servers().InstallDefinition(t.Context(), kind, block))
}

// serve defines a kind whose block was first seen an hour ago, so that what is created now is younger.
func serve(t *testing.T, kind string, block object) {
	t.Helper()
	serveSince(t, kind, block, time.Now().Add(-time.Hour))
}

func serveSince(t *testing.T, kind string, block object, first time.Time) {
	t.Helper()
	recordKind(t, kind, first)
	define(t, kind, block)
}

// recordKind records when a kind's block was first seen, as the role does.
func recordKind(t *testing.T, kind string, first time.Time) {
	t.Helper()
	need.Sandbox(t)
	kinds := admin().CoreV1().ConfigMaps(sandbox.Namespace)
	seen := map[string]string{kind: first.UTC().Format(time.RFC3339)}
	patch, err := json.Marshal(object{"data": seen})
	require.NoError(t, err)
	wait.For(t, func() error {
		_, err := kinds.Patch(t.Context(), controller.KindsRecord, types.MergePatchType, patch, metav1.PatchOptions{})
		if apierrors.IsNotFound(err) {
			_, err = kinds.Create(t.Context(), &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: controller.KindsRecord}, Data: seen}, metav1.CreateOptions{})
		}
		return err
	})
}

// firstSeen is when a kind's block was first seen, as it is recorded; "" if it is not.
func firstSeen(t *testing.T, kind string) string {
	t.Helper()
	record, err := admin().CoreV1().ConfigMaps(sandbox.Namespace).Get(t.Context(), controller.KindsRecord, metav1.GetOptions{})
	require.NoError(t, err)
	return record.Data[kind]
}

func install(t *testing.T, namespace, kind string, names ...string) types.UID {
	t.Helper()
	declared := object{}
	for _, n := range names {
		declared[n] = object{}
	}
	release, err := servers().InstallRelease(t.Context(), namespace, kind, "orders", object{"users": declared})
	require.NoError(t, err)
	if len(names) == 0 { // server-side apply has just stored null, which does not say that there is none
		patchRelease(t, namespace, release.GetName(), `[{"op":"replace","path":"/spec/values/users","value":{}}]`)
	}
	return release.GetUID()
}

// awaitSight waits until a kind's block was seen long enough ago that what is created now is younger.
func awaitSight(t *testing.T, kind string) {
	t.Helper()
	wait.True(t, func() bool {
		at, err := time.Parse(time.RFC3339, firstSeen(t, kind))
		return err == nil && time.Since(at) >= 2*time.Second
	}, "the first sight of "+kind)
}

// patchRelease applies a JSON patch to a HelmRelease.
func patchRelease(t *testing.T, namespace, name, patch string) {
	t.Helper()
	_, err := releases(namespace).Patch(t.Context(), name, types.JSONPatchType, []byte(patch), metav1.PatchOptions{})
	require.NoError(t, err)
	syncCaches(t)
}

func found(t *testing.T, namespace, release string) []string {
	t.Helper()
	var names []string
	wait.True(t, func() bool {
		r, err := admin().RbacV1().Roles(namespace).Get(t.Context(), "credentials-"+release, metav1.GetOptions{})
		return err == nil && json.Unmarshal([]byte(r.Annotations["credentials.cozystack.io/found"]), &names) == nil
	}, "the record of "+release)
	return names
}

func events(t *testing.T, namespace, reason string) []corev1.Event {
	t.Helper()
	list, err := admin().CoreV1().Events(namespace).List(t.Context(), metav1.ListOptions{})
	require.NoError(t, err)
	var matching []corev1.Event
	for _, e := range list.Items {
		if e.Reason == reason && e.InvolvedObject.Kind == "HelmRelease" {
			matching = append(matching, e)
		}
	}
	return matching
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

package migrate_test

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/migrate"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

type object = map[string]any

// everything has kube-apiserver record every request of ours, so that none is overlooked.
const everything = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules:
  - level: Metadata
    userGroups: ["system:masters"]
  - level: None
`

// withAccountSecrets is a chart that reads them. Those that have the names of kinds are old ones.
const withAccountSecrets = "with-account-secrets"

var cluster *sandbox.Sandbox

func TestMain(m *testing.M) {
	need.Tools(need.Package)
	cluster = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
		s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, AuditPolicy: everything, Log: os.Stderr})
		if err != nil {
			return nil, err
		}
		err = s.StartFlux(ctx, accountsecret.KindLabel)
		for _, name := range []string{"postgres", "mariadb", "clickhouse", "redis"} {
			if err == nil {
				err = s.LayChart(ctx, name, "testdata/old", "1.0.0")
			}
		}
		if err == nil {
			err = s.LayChart(ctx, withAccountSecrets, "testdata/new", "2.0.0")
		}
		if err != nil {
			return nil, errors.Join(err, s.Stop())
		}
		return s, nil
	})()
	suite.Main(m, 5)
}

// administrator is somebody who may do everything, and is named as a migrator.
func administrator(name string) *rest.Config {
	config := cluster.RESTConfig(sandbox.ClusterAdmin, 0)
	config.Impersonate = rest.ImpersonationConfig{UserName: name, Groups: []string{"system:masters", sandbox.MigratorsGroup}}
	return config
}

// A run is a migration and what it told.
type run struct {
	*migrate.Migration
	told []migrate.Note
}

// of is a migration of namespaces, by the definitions that are shipped.
func of(t *testing.T, config *rest.Config, namespaces ...string) *run {
	t.Helper()
	r := &run{Migration: &migrate.Migration{
		Client: kubernetes.NewForConfigOrDie(config), Objects: dynamic.NewForConfigOrDie(config),
		Definitions: map[string]*informers.Definition{}, Namespaces: namespaces, Random: rand.Reader,
	}}
	r.Tell = func(notes []migrate.Note) { r.told = append(r.told, notes...) }
	for _, kind := range []string{"postgres", "mariadb", "clickhouse", "redis"} {
		text, err := os.ReadFile(filepath.Join("..", "..", "deploy", "kinds", kind, "definition.yaml"))
		require.NoError(t, err)
		u := &unstructured.Unstructured{}
		require.NoError(t, yaml.Unmarshal(text, &u.Object))
		d := informers.ReadDefinition(u)
		require.NoError(t, d.Err)
		r.Definitions[d.Kind] = d
	}
	return r
}

func texts(notes []migrate.Note) []string {
	var all []string
	for _, n := range notes {
		all = append(all, n.String())
	}
	slices.Sort(all)
	return all
}

// tenant makes an enrolled namespace.
func tenant(t *testing.T, name string) string {
	t.Helper()
	require.NoError(t, cluster.AddTenant(t.Context(), name))
	_, err := admin().CoreV1().Secrets(name).Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "cozystack-values"}, StringData: map[string]string{"values.yaml": "{}"}}, metav1.CreateOptions{})
	require.NoError(t, err)
	return name
}

func users(names ...string) object {
	all := object{}
	for _, name := range names {
		all[name] = object{}
	}
	return object{"users": all}
}

func admin() kubernetes.Interface { return cluster.Kubernetes(sandbox.ClusterAdmin, 0) }

func releases(namespace string) dynamic.ResourceInterface {
	config := cluster.RESTConfig(sandbox.ClusterAdmin, 0)
	config.WarningHandler = rest.NoWarnings{} // about the name of Flux's finalizer
	return dynamic.NewForConfigOrDie(config).Resource(sandbox.HelmReleases).Namespace(namespace)
}

// lay lays an application as it runs with an old chart, which keeps passwords in a Secret that tenants see.
func lay(t *testing.T, namespace, kind, name string, values object, passwords map[string]string) string {
	t.Helper()
	release := suspend(t, namespace, kind, name, values, passwords)
	change(t, namespace, release, object{"spec": object{"suspend": false}})
	deployed(t, namespace, release, "1.0.0")
	return release
}

// keep lays the Secret of an application that is about to come.
func keep(t *testing.T, namespace, kind, name string, passwords map[string]string) (release string) {
	t.Helper()
	release = strings.ToLower(kind) + "-" + name
	end := "-credentials"
	if kind == "Redis" {
		end = "-auth"
	}
	_, err := admin().CoreV1().Secrets(namespace).Create(t.Context(), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: release + end, Labels: map[string]string{
			"internal.cozystack.io/managed-by-cozystack": "true", "internal.cozystack.io/tenantresource": "true",
		}},
		StringData: passwords,
	}, metav1.CreateOptions{})
	require.NoError(t, err)
	return release
}

// suspend lays an application that Flux leaves alone, with passwords that no chart would make.
// If helm-controller had to add its finalizer, it would reconcile again 750 ms later, and be briefly not ready in mid-test.
func suspend(t *testing.T, namespace, kind, name string, values object, passwords map[string]string) string {
	t.Helper()
	release := keep(t, namespace, kind, name, passwords)
	_, err := releases(namespace).Create(t.Context(), &unstructured.Unstructured{Object: object{
		"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": object{"name": release, "finalizers": []any{"finalizers.fluxcd.io"}},
		"spec": object{"interval": "5m", "suspend": true, "chartRef": object{"kind": "ExternalArtifact", "name": "any"}},
	}}, metav1.CreateOptions{})
	require.NoError(t, err)
	_, err = cluster.InstallRelease(t.Context(), namespace, kind, name, values)
	require.NoError(t, err)
	return release
}

// deployed waits until an application runs as it is laid, with this version of its chart.
func deployed(t *testing.T, namespace, name, version string) {
	t.Helper()
	flux(t, namespace, name, version, metav1.ConditionTrue)
}

// flux waits until Flux has done with an application what it can, and has this to say.
func flux(t *testing.T, namespace, name, version string, ready metav1.ConditionStatus) {
	t.Helper()
	wait.For(t, func() error {
		u, err := releases(namespace).Get(t.Context(), name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		var is struct {
			Status struct {
				LastAttemptedGeneration int64
				ObservedGeneration      int64 // comes last
				Conditions              []metav1.Condition
				History                 []struct{ ChartVersion string }
			}
		}
		text, err := u.MarshalJSON()
		if err != nil {
			return err
		}
		if err := json.Unmarshal(text, &is); err != nil {
			return err
		}
		s := is.Status
		if s.LastAttemptedGeneration != u.GetGeneration() || !meta.IsStatusConditionPresentAndEqual(s.Conditions, "Ready", ready) || len(s.History) == 0 || s.History[0].ChartVersion != version ||
			ready == metav1.ConditionTrue && s.ObservedGeneration != u.GetGeneration() {
			return fmt.Errorf("%s is %+v, with generation %d", name, s, u.GetGeneration())
		}
		return nil
	})
}

func change(t *testing.T, namespace, name string, patch object) {
	t.Helper()
	text, err := json.Marshal(patch)
	require.NoError(t, err)
	_, err = releases(namespace).Patch(t.Context(), name, types.MergePatchType, text, metav1.PatchOptions{})
	require.NoError(t, err)
}

// another gives an application a chart from another source; Flux has yet to deploy it.
func another(t *testing.T, namespace, name, chart string) {
	t.Helper()
	change(t, namespace, name, object{"spec": object{"chartRef": object{"name": chart}}})
}

func secretOf(t *testing.T, namespace, name string) *corev1.Secret {
	t.Helper()
	s, err := admin().CoreV1().Secrets(namespace).Get(t.Context(), name, metav1.GetOptions{})
	require.NoError(t, err)
	return s
}

func valuesOf(t *testing.T, namespace, release string) object {
	t.Helper()
	u, err := releases(namespace).Get(t.Context(), release, metav1.GetOptions{})
	require.NoError(t, err)
	values, _, err := unstructured.NestedMap(u.Object, "spec", "values")
	require.NoError(t, err)
	return values
}

func TestAPlanSendsNoWriteButDryRunsAndSaysWhatConvertDoes(t *testing.T) {
	namespace := tenant(t, "tenant-plan")
	suspend(t, namespace, "Postgres", "shop", users("app", "reader", "new"), map[string]string{"app": "one", "reader": "two"})
	lay(t, namespace, "ClickHouse", "dwh", users("ana"), map[string]string{"ana": "three", "backup": "four"})
	lay(t, namespace, "Redis", "cache", object{"authEnabled": true}, map[string]string{"password": "five"})
	plan := of(t, administrator("planner"), namespace)
	left, err := plan.Plan(t.Context())
	require.NoError(t, err)
	const new = "tenant-plan/postgres-shop new: no password is known: mint one when its clients can be updated"
	assert.Equal(t, []string{new}, texts(left))
	assert.Equal(t, []string{
		"tenant-plan/clickhouse-dwh ana: can be converted",
		"tenant-plan/clickhouse-dwh: ready, chart ExternalArtifact/cozy-system/clickhouse 1.0.0",
		"tenant-plan/clickhouse-dwh: tenants can read other passwords in the Secret clickhouse-dwh-credentials: backup",
		"tenant-plan/postgres-shop app: can be converted",
		"tenant-plan/postgres-shop reader: can be converted",
		"tenant-plan/postgres-shop: suspended, chart ExternalArtifact/cozy-system/postgres ",
		"tenant-plan/redis-cache default: can be converted",
		"tenant-plan/redis-cache: ready, chart ExternalArtifact/cozy-system/redis 1.0.0",
	}, texts(plan.told))

	_, err = plan.Client.CoreV1().Namespaces().Get(t.Context(), "the-last-of-the-plan", metav1.GetOptions{})
	require.Error(t, err)
	dryRuns := 0
	for _, e := range requests(t, "planner", "the-last-of-the-plan") {
		if slices.Contains([]string{"get", "list", "watch"}, e.Verb) {
			continue
		}
		assert.Contains(t, e.RequestURI, "dryRun=All", e.Verb)
		dryRuns++
	}
	assert.Equal(t, 4+3, dryRuns, "an account each, and the record of an application")

	converted := of(t, administrator("converter"), namespace)
	left, err = converted.Convert(t.Context())
	require.NoError(t, err)
	assert.Equal(t, []string{new}, texts(left))
	assert.Len(t, converted.told, dryRuns-3)
	written, err := admin().CoreV1().ConfigMaps(namespace).List(t.Context(), metav1.ListOptions{LabelSelector: migrate.IncompleteLabel + "=true"})
	require.NoError(t, err)
	require.Len(t, written.Items, 1)
	assert.Equal(t, map[string]string{"left-out": new + "\n"}, written.Items[0].Data)
}

type request struct {
	Verb, RequestURI string
	ImpersonatedUser struct{ Username string }
}

// requests are somebody's by the audit log, up to one that names the last.
func requests(t *testing.T, user, last string) (all []request) {
	t.Helper()
	wait.For(t, func() error {
		text, err := os.ReadFile(cluster.AuditLog(0))
		require.NoError(t, err)
		all = nil
		for line := range strings.Lines(string(text)) {
			var r request
			if !strings.HasSuffix(line, "\n") || json.Unmarshal([]byte(line), &r) != nil || r.ImpersonatedUser.Username != user {
				continue
			}
			if strings.HasSuffix(r.RequestURI, last) {
				return nil
			}
			all = append(all, r)
		}
		return errors.New("the audit log has not all requests")
	})
	return all
}

// killed runs a command that gets SIGKILL when so many of its writes are carried out, and never hears of the last.
func killed(t *testing.T, after int, command, namespace string, more ...string) {
	t.Helper()
	config := administrator("killed")
	transport, err := rest.TransportFor(config)
	require.NoError(t, err)
	apiserver, err := url.Parse(config.Host)
	require.NoError(t, err)
	process := exec.CommandContext(t.Context(), cluster.Binary(), append([]string{"migrate", command, namespace, "--definition=../../deploy/kinds/clickhouse/definition.yaml"}, more...)...)
	var writes atomic.Int64
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		ErrorLog:  log.New(io.Discard, "", 0),
		Transport: transport,
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(apiserver) },
		ModifyResponse: func(answer *http.Response) error {
			if answer.Request.Method == http.MethodGet || writes.Add(1) < int64(after) {
				return nil
			}
			return errors.Join(errors.New("it is killed"), process.Process.Kill())
		},
	})
	defer proxy.Close()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, clientcmd.WriteToFile(clientcmdapi.Config{
		Clusters: map[string]*clientcmdapi.Cluster{"proxy": {Server: proxy.URL}}, Contexts: map[string]*clientcmdapi.Context{"proxy": {Cluster: "proxy"}}, CurrentContext: "proxy",
	}, kubeconfig))
	process.Args = append(process.Args, "--kubeconfig="+kubeconfig)
	said, _ := process.CombinedOutput()
	require.GreaterOrEqual(t, writes.Load(), int64(1), "%s", said)
}

// state is what an application has, without what is drawn by chance or differs by its name.
func state(t *testing.T, namespace, release string) []string {
	t.Helper()
	secrets, err := admin().CoreV1().Secrets(namespace).List(t.Context(), metav1.ListOptions{})
	require.NoError(t, err)
	var all []string
	for _, s := range secrets.Items {
		if !strings.HasPrefix(s.Name, release) {
			continue
		}
		notes := slices.Sorted(maps.Keys(s.Annotations))
		book, _ := ledger.Parse(s.Annotations[ledger.Annotation])
		all = append(all, fmt.Sprint(strings.TrimPrefix(s.Name, release), slices.Sorted(maps.Keys(s.Data)), notes, s.Labels["internal.cozystack.io/tenantresource"],
			len(s.OwnerReferences), len(book.Entries), book.Newest().Operation))
	}
	u, err := releases(namespace).Get(t.Context(), release, metav1.GetOptions{})
	require.NoError(t, err)
	return append(all, fmt.Sprint(valuesOf(t, namespace, release), slices.Sorted(maps.Keys(u.GetAnnotations()))))
}

// states are what an application has after each command. Each was killed after so many writes, and then run again; 0: it was
// run once.
func states(t *testing.T, after int) map[string][]string {
	t.Helper()
	namespace := tenant(t, fmt.Sprint("tenant-killed-", after))
	release := lay(t, namespace, "ClickHouse", "dwh", object{"users": object{"ana": object{"password": "one"}, "bob": object{}, "eve": object{}}},
		map[string]string{"ana": "one", "bob": "two", "eve": "three", "backup": "four"})
	all := map[string][]string{}
	step := func(command string, again func(*run) ([]migrate.Note, error), more ...string) {
		if after > 0 {
			killed(t, after, command, namespace, more...)
		}
		left, err := again(of(t, administrator("again"), namespace))
		require.NoError(t, err)
		assert.Empty(t, left)
		all[command] = state(t, namespace, release)
	}
	convert := func(r *run) ([]migrate.Note, error) { return r.Convert(t.Context()) }
	step("convert", convert)
	step("undo", func(r *run) ([]migrate.Note, error) { return r.Undo(t.Context()) })
	step("convert", convert)
	another(t, namespace, release, withAccountSecrets)
	deployed(t, namespace, release, "2.0.0")
	step("finish", func(r *run) ([]migrate.Note, error) { return r.Finish(t.Context(), []string{"backup"}, 5*time.Minute) }, "--rotate=backup", "--timeout=0")
	return all
}

func TestWhoeverIsKilledBetweenTwoWritesEndsAtTheSameWhenRunAgain(t *testing.T) {
	want := states(t, 0)
	t.Log(want)
	for after := 1; after < 6; after++ { // no command sends more writes about one application
		t.Run(fmt.Sprint("after ", after), func(t *testing.T) {
			t.Parallel()
			assert.Equal(t, want, states(t, after))
		})
	}
}

func TestAnApplicationOnItsOldChartLosesNothingWhateverItsVersion(t *testing.T) {
	namespace := tenant(t, "tenant-old")
	release := lay(t, namespace, "MariaDB", "shop", object{"users": object{"app": object{"password": "one"}}}, map[string]string{"app": "one"})
	_, err := of(t, administrator("admin"), namespace).Convert(t.Context())
	require.NoError(t, err)
	for _, version := range []string{"1.0.0", "1.1.0"} { // any upgrade of the platform brings a new version
		require.NoError(t, cluster.LayChart(t.Context(), "mariadb", "testdata/old", version))
		deployed(t, namespace, release, version)
		before := secretOf(t, namespace, release+"-credentials")
		left, err := of(t, administrator("admin"), namespace).Finish(t.Context(), []string{"app"}, time.Minute)
		require.NoError(t, err)
		assert.Equal(t, []string{"tenant-old/mariadb-shop: its passwords stay readable until it runs with a new chart: it is ready, with ExternalArtifact/cozy-system/mariadb " + version}, texts(left))
		assert.Equal(t, before, secretOf(t, namespace, release+"-credentials"))
		assert.Equal(t, "one", string(before.Data["app"]))
	}
	undone, err := of(t, administrator("admin"), namespace).Undo(t.Context())
	require.NoError(t, err)
	assert.Len(t, undone, 1, "who knows whether it reads the account Secret now")

	require.NoError(t, cluster.LayChart(t.Context(), "mariadb", "testdata/new", "2.0.0"))
	deployed(t, namespace, release, "2.0.0")
	named := of(t, administrator("admin"), namespace)
	named.Converted = map[string]string{"MariaDB": "2.0.0"}
	left, err := named.Finish(t.Context(), nil, time.Minute)
	require.NoError(t, err)
	assert.Empty(t, left)
	assert.NotContains(t, secretOf(t, namespace, release+"-credentials").Data, "app")
	assert.Equal(t, users("app"), valuesOf(t, namespace, release))
}

func TestPasswordsInValuesGoAlsoWhereTheNewChartHasTakenTheOldSecretAway(t *testing.T) {
	namespace := tenant(t, "tenant-without")
	release := lay(t, namespace, "Postgres", "shop", object{"users": object{"app": object{"password": "one"}}}, map[string]string{"app": "one"})
	left, err := of(t, administrator("admin"), namespace).Convert(t.Context())
	require.NoError(t, err)
	require.Empty(t, left)
	another(t, namespace, release, withAccountSecrets)
	left, err = of(t, administrator("admin"), namespace).Finish(t.Context(), nil, 5*time.Minute)
	require.NoError(t, err)
	assert.Empty(t, left)
	assert.Equal(t, users("app"), valuesOf(t, namespace, release))
	_, err = admin().CoreV1().Secrets(namespace).Get(t.Context(), release+"-credentials", metav1.GetOptions{})
	assert.True(t, apierrors.IsNotFound(err), err)
}

func TestWhatRunsDecidesNotWhetherFluxCallsItReady(t *testing.T) {
	namespace := tenant(t, "tenant-not-ready")
	require.NoError(t, cluster.LayChart(t.Context(), "of-the-same-version", "testdata/new", "1.0.0"))
	broken, mended := object{"spec": object{"values": object{"broken": true}}}, object{"spec": object{"values": object{"broken": nil}}}
	for name, c := range map[string]struct {
		switches func(release string)
		finished bool
	}{
		"never upgraded": {switches: func(release string) { // Flux takes it for what runs already
			another(t, namespace, release, "of-the-same-version")
			deployed(t, namespace, release, "1.0.0")
		}},
		"failed": {switches: func(release string) {
			change(t, namespace, release, broken)
			deployed(t, namespace, release, "1.0.0")
			another(t, namespace, release, withAccountSecrets)
			flux(t, namespace, release, "1.0.0", metav1.ConditionFalse)
		}},
		"left behind": {finished: true, switches: func(release string) { // as helm-controller up to 1.4 leaves it
			another(t, namespace, release, withAccountSecrets)
			deployed(t, namespace, release, "2.0.0")
			for _, values := range []object{broken, mended} {
				change(t, namespace, release, values)
				flux(t, namespace, release, "2.0.0", metav1.ConditionFalse)
			}
		}},
	} {
		release := lay(t, namespace, "ClickHouse", strings.ReplaceAll(name, " ", "-"), users("app"), map[string]string{"app": "one"})
		_, err := of(t, administrator("admin"), namespace).Convert(t.Context())
		require.NoError(t, err)
		c.switches(release)
		_, err = of(t, administrator("admin"), namespace).Finish(t.Context(), nil, 0)
		require.NoError(t, err)
		_, kept := secretOf(t, namespace, release+"-credentials").Data["app"]
		assert.Equal(t, c.finished, !kept, name)
	}
}

// canary is a password that must be nowhere in the end.
const canary = "canary-in-the-mine"

// nowhere fails where the canary is in what kube-apiserver logged, or in an object of a namespace.
func nowhere(t *testing.T, namespace string) {
	t.Helper()
	logged, err := os.ReadFile(cluster.AuditLog(0))
	require.NoError(t, err)
	texts := []string{string(logged)}
	for _, resource := range []schema.GroupVersionResource{
		{Version: "v1", Resource: "secrets"}, {Version: "v1", Resource: "configmaps"}, {Version: "v1", Resource: "events"}, sandbox.HelmReleases,
	} {
		all, err := dynamic.NewForConfigOrDie(cluster.RESTConfig(sandbox.ClusterAdmin, 0)).Resource(resource).Namespace(namespace).List(t.Context(), metav1.ListOptions{})
		require.NoError(t, err)
		text, err := all.MarshalJSON()
		require.NoError(t, err)
		texts = append(texts, string(text))
	}
	for _, text := range texts {
		assert.NotContains(t, text, canary)
		assert.NotContains(t, text, base64.StdEncoding.EncodeToString([]byte(canary)))
	}
}

func TestFinishWaitsForAnUpgradeAndLeavesNoPasswordOfATenantReadable(t *testing.T) {
	namespace := tenant(t, "tenant-finish")
	release := lay(t, namespace, "ClickHouse", "dwh", object{"users": object{"ana": object{"password": canary, "readonly": true}}},
		map[string]string{"ana": canary, "backup": "two"})
	left, err := of(t, administrator("admin"), namespace).Convert(t.Context())
	require.NoError(t, err)
	require.Empty(t, left)
	kept := secretOf(t, namespace, release+"-credentials")

	another(t, namespace, release, withAccountSecrets)
	left, err = of(t, administrator("admin"), namespace).Finish(t.Context(), []string{"backup"}, 5*time.Minute)
	require.NoError(t, err)
	assert.Empty(t, left)
	kept = secretOf(t, namespace, kept.Name)
	assert.Equal(t, []string{"backup"}, slices.Sorted(maps.Keys(kept.Data)))
	assert.NotEqual(t, "two", string(kept.Data["backup"]), "the chart has made a new one")

	assert.Equal(t, object{"users": object{"ana": object{"readonly": true}}}, valuesOf(t, namespace, release))
	assert.Equal(t, "false", secretOf(t, namespace, kept.Name).Labels["internal.cozystack.io/tenantresource"])
	left, err = of(t, administrator("admin"), namespace).Finish(t.Context(), []string{"backup"}, time.Minute)
	require.NoError(t, err)
	assert.Empty(t, left)
	assert.Equal(t, kept.Data["backup"], secretOf(t, namespace, kept.Name).Data["backup"], "it is made anew once")
	left, err = of(t, administrator("admin"), namespace).Status(t.Context())
	require.NoError(t, err)
	assert.Empty(t, left)
	nowhere(t, namespace)
}

func TestWhatCannotBeConvertedIsLeftOutWithTheReasonAndTheRestGoesOn(t *testing.T) {
	namespace := tenant(t, "tenant-reasons")
	suspend(t, namespace, "Postgres", "shop", object{"users": object{
		"empty": object{}, "nul": object{}, "umlaut": object{}, "none": object{}, "taken": object{}, "postgres": object{},
		"a.b": object{}, "a-b": object{}, "other": object{"password": "chosen"},
	}}, map[string]string{
		"empty": "", "nul": "a\x00b", "umlaut": "pässwörd ﬁ\u00a0", "taken": "x", "postgres": "x", "a.b": "x", "a-b": "x", "other": "in use",
	})
	_, err := admin().CoreV1().Secrets(namespace).Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "postgres-shop.taken.account"}}, metav1.CreateOptions{})
	require.NoError(t, err)
	r := of(t, administrator("admin"), namespace)
	left, err := r.Convert(t.Context())
	require.NoError(t, err)
	assert.Equal(t, []string{"tenant-reasons/postgres-shop umlaut: converted"}, texts(r.told))
	all := strings.Join(texts(left), "\n")
	for _, reason := range []string{
		"empty: the format scram-sha-256: a password must not be empty", "nul: the format scram-sha-256: a password must not", "none: no password is known",
		"taken: another Secret has the name postgres-shop.taken.account", `"a.b"`, `"a-b"`, "other: the password in its values is not the one in use",
	} {
		assert.Contains(t, all, reason)
	}
	assert.Len(t, left, 7, all)
}

func TestOnlyMigratorsTakePasswordsOver(t *testing.T) {
	namespace := tenant(t, "tenant-forbidden")
	suspend(t, namespace, "Postgres", "shop", users("app"), map[string]string{"app": "one"})
	config := administrator("eve")
	config.Impersonate.Groups = []string{"system:masters"}
	left, err := of(t, config, namespace).Plan(t.Context())
	require.NoError(t, err)
	require.Len(t, left, 1)
	assert.Contains(t, left[0].String(), "policies.migrators")
}

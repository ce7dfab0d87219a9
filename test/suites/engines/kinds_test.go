package engines_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
	"github.com/mintlog/mintlog/test/suites/engines"
)

// A house is a sandbox in which mintlog runs and the kinds of deploy/kinds are defined.
type house struct {
	*sandbox.Sandbox
	releases dynamic.ResourceInterface
}

const tenant = sandbox.TenantAcme

var usersOf = sandbox.Values

// defined are the kinds that have a definition, by their folder, with how the sandbox's accounts of them are declared.
var defined = map[string]struct {
	kind     string
	values   object
	accounts int
}{
	"postgres":   {"Postgres", usersOf("shop.app", "Report.Reader"), 2},
	"mariadb":    {"MariaDB", usersOf("app"), 1},
	"clickhouse": {"ClickHouse", usersOf("app", "report_reader"), 2},
	"redis":      {"Redis", object{"authEnabled": true}, 1},
	"gallery":    {"Gallery", object{"visitors": []any{object{"name": "app"}, object{"name": "Curator"}}}, 2},
}

// operated are the objects in which engines' operators say what they applied.
var operated = map[string]schema.GroupVersionResource{
	"Cluster":                {Group: "postgresql.cnpg.io", Version: "v1", Resource: "clusters"},
	"ClickHouseInstallation": {Group: "clickhouse.altinity.com", Version: "v1", Resource: "clickhouseinstallations"},
	"User":                   {Group: "k8s.mariadb.com", Version: "v1alpha1", Resource: "users"},
}

func open(t *testing.T) *house {
	t.Helper()
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, Log: os.Stderr})
	_, err := s.RunAll(t.Context())
	require.NoError(t, err)
	client, err := dynamic.NewForConfig(s.RESTConfig(sandbox.ClusterAdmin, 0))
	require.NoError(t, err)
	h := &house{Sandbox: s, releases: client.Resource(sandbox.HelmReleases).Namespace(tenant)}
	for kind, resource := range operated {
		require.NoError(t, s.LayEngine(t.Context(), kind, resource))
	}
	require.NoError(t, s.StartFlux(t.Context(), "apps.cozystack.io/application.kind=ClickHouse")) // the others' charts take no passwords from it
	require.NoError(t, s.LayChart(t.Context(), "clickhouse", kinds+"clickhouse/chart", "1.0.0"))
	_, err = s.Apply(t.Context(), tenant, object{"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": "cozystack-values"}, "stringData": object{"values.yaml": "{}"}})
	require.NoError(t, err)
	for folder := range defined {
		manifest, err := os.ReadFile(kinds + folder + "/definition.yaml")
		require.NoError(t, err)
		require.NoError(t, s.ApplyManifest(t.Context(), "", manifest))
	}
	accounts := 0
	for _, k := range defined {
		require.NoError(t, s.AwaitFirstSight(t.Context(), k.kind))
		_, err := s.InstallRelease(t.Context(), tenant, k.kind, "shop", k.values)
		require.NoError(t, err)
		accounts += k.accounts
	}
	require.NoError(t, s.AwaitAccounts(t.Context(), tenant, accounts))
	made, err := s.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(tenant).List(t.Context(), metav1.ListOptions{LabelSelector: "credentials.cozystack.io/account=true"})
	require.NoError(t, err)
	var credentials []string
	for _, secret := range made.Items {
		credentials = append(credentials, strings.TrimSuffix(secret.Name, ".account"))
	}
	require.NoError(t, s.AwaitServed(t.Context(), tenant, credentials))
	return h
}

func (h *house) secret(ctx context.Context, name string) (*corev1.Secret, error) {
	return h.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(tenant).Get(ctx, name, metav1.GetOptions{})
}

// ask is what a tenant's admin types: kubectl credentials.
func (h *house) ask(t *testing.T, arguments ...string) string {
	t.Helper()
	out, err := h.Output(t.Context(), sandbox.Jane, "kubectl-credentials", arguments...)
	require.NoError(t, err)
	return strings.TrimSpace(out)
}

// rendered is what Flux makes of a release that takes nothing but its values.
func (h *house) rendered(ctx context.Context, folder, kind string) ([]object, error) {
	release, err := h.releases.Get(ctx, kind+"-shop", metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	values, _, _ := unstructured.NestedMap(release.Object, "spec", "values")
	return render(ctx, folder, kind, release.GetName(), values)
}

// installation is what Flux has deployed for ClickHouse. It is an error until that has the newest passwords.
func (h *house) installation(ctx context.Context) (object, error) {
	client, err := dynamic.NewForConfig(h.RESTConfig(sandbox.ClusterAdmin, 0))
	if err != nil {
		return nil, err
	}
	is, err := client.Resource(operated["ClickHouseInstallation"]).Namespace(tenant).Get(ctx, "clickhouse-shop", metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	users, _, _ := unstructured.NestedStringMap(is.Object, "spec", "configuration", "users")
	for _, account := range []string{"app", "report-reader"} {
		secret, err := h.secret(ctx, "clickhouse-shop."+account+".account")
		if err != nil {
			return nil, err
		}
		if users[string(secret.Data["username"])+"/password_sha256_hex"] != string(secret.Data["password"]) {
			return nil, errors.New("Flux has not deployed the newest passwords")
		}
	}
	return is.Object, nil
}

// An application is one of the sandbox's, with its engine and what stands in for the engine's operator.
type application struct {
	engine     engines.Engine
	credential string
	username   string
	applied    string // what the credential says when the operator has come by
	operate    func(ctx context.Context) error
	// load brings the operator's result into the engine. It is nil if the operator does that itself.
	load func(ctx context.Context) error
}

// apply takes every step between the account Secret and the engine.
func (a application) apply(ctx context.Context) error {
	if err := a.operate(ctx); err != nil || a.load == nil {
		return err
	}
	return a.load(ctx)
}

// say stores an object as its operator leaves it.
func (h *house) say(ctx context.Context, objects []object, kind string, status object) error {
	o, err := one(objects, kind)
	if err != nil {
		return err
	}
	o["status"] = status
	_, err = h.Apply(ctx, tenant, o)
	return err
}

func (h *house) applications(t *testing.T) map[string]application {
	t.Helper()
	folder := t.TempDir()
	postgresql, mariadb, clickhouse := running.postgresql(), running.mariadb(), running.clickhouse()
	redis, nginx := running.redis(), running.nginx()
	cluster := &cloudNativePG{server: postgresql, secrets: h.secret, applied: map[string]string{}, seen: map[string]string{}}
	installations, failovers := &altinity{server: clickhouse}, &spotahome{server: redis, secrets: h.secret}
	chart := func(kind string, operate func(context.Context, []object) error) func(context.Context) error {
		return func(ctx context.Context) error {
			objects, err := h.rendered(ctx, folder, kind)
			if err != nil {
				return err
			}
			return operate(ctx, objects)
		}
	}
	file := func(path string, operate func(context.Context, []object) error) func(context.Context) error {
		return func(ctx context.Context) error {
			manifest, err := os.ReadFile(kinds + path)
			if err != nil {
				return err
			}
			objects, err := documents(manifest)
			if err != nil {
				return err
			}
			return operate(ctx, objects)
		}
	}
	return map[string]application{
		"postgres": {postgresql, "postgres-shop.shop-app", "shop.app", "Applied", chart("postgres", func(ctx context.Context, objects []object) error {
			return errors.Join(cluster.reconcile(ctx, objects), h.say(ctx, objects, "Cluster", cluster.status()))
		}), nil},
		"clickhouse": {clickhouse, "clickhouse-shop.report-reader", "report_reader", "Unknown", func(ctx context.Context) error {
			is, err := h.installation(ctx)
			if err != nil {
				return err
			}
			status, err := installations.reconcile(is)
			if err != nil {
				return err
			}
			_, err = h.Apply(ctx, tenant, object{
				"apiVersion": is["apiVersion"], "kind": is["kind"], "metadata": object{"name": "clickhouse-shop"},
				"status": status,
			})
			return err
		}, installations.refreshVolume},
		"gallery": {nginx, "gallery-shop.curator", "Curator", "Unknown", chart("gallery", func(ctx context.Context, objects []object) error {
			return kubelet(ctx, nginx, h.secret, objects)
		}), nil},
		"mariadb": {mariadb, "mariadb-shop.app", "app", "Unknown", chart("mariadb", func(ctx context.Context, objects []object) error {
			status, err := mariadbOperator(ctx, mariadb, h.secret, objects)
			return errors.Join(err, h.say(ctx, objects, "User", status))
		}), nil},
		"redis": {redis, "redis-shop.default", "default", "Unknown", file("redis/failover.yaml", failovers.reconcile), failovers.restartPods},
	}
}

func TestAMintedPasswordWorksInItsEngineUntilItIsReplacedOrRevoked(t *testing.T) {
	h := open(t)
	applications := h.applications(t)
	for name, a := range applications {
		t.Run(name, func(t *testing.T) { h.walk(t, a) })
	}
	t.Run("the built-in status of ClickHouse is qualified", func(t *testing.T) { h.builtInClickHouse(t, applications["clickhouse"]) })
	t.Run("what a real account Secret holds is on the page", func(t *testing.T) { h.pageShows(t) })
	t.Run("nothing that reconciles changes a verifier", func(t *testing.T) { h.verifiersStay(t, applications) })
	t.Run("Cozystack's controller resets valuesFrom", func(t *testing.T) { h.resetValuesFrom(t, applications["clickhouse"]) })
	t.Run("mintlog is killed before it has asked Flux", func(t *testing.T) { h.killed(t, applications["clickhouse"]) })
}

func (h *house) walk(t *testing.T, a application) {
	wait.For(t, func() error { return a.apply(t.Context()) })
	require.ErrorIs(t, a.engine.Login(t.Context(), a.username, "guessed"), engines.ErrRefused, "nobody has a password yet")

	first := h.ask(t, "mint", a.credential)
	require.Len(t, first, 32)
	wait.For(t, func() error { return a.apply(t.Context()) })
	require.NoError(t, a.engine.Login(t.Context(), a.username, first))
	h.saysOfEngine(t, a, a.applied, "")

	second := h.ask(t, "mint", a.credential, "--yes")
	require.NoError(t, a.engine.Login(t.Context(), a.username, first), "the operator has not come by yet")
	if a.applied == "Applied" {
		h.saysOfEngine(t, a, "Pending", "")
	}
	wait.For(t, func() error { return a.apply(t.Context()) })
	if a.applied == "Applied" {
		require.Contains(t, h.ask(t, "wait", a.credential, "--for", "applied"), "new password, revision 3, applied")
	}
	require.NoError(t, a.engine.Login(t.Context(), a.username, second))
	require.ErrorIs(t, a.engine.Login(t.Context(), a.username, first), engines.ErrRefused, "the replaced password")

	h.ask(t, "revoke", a.credential, "--yes")
	if a.load != nil {
		h.finishesEarly(t, a, second)
	}
	wait.For(t, func() error { return a.apply(t.Context()) })
	require.ErrorIs(t, a.engine.Login(t.Context(), a.username, second), engines.ErrRefused, "the revoked password")
}

// finishesEarly requires that nothing claims a change which the operator has finished and the engine does not have.
func (h *house) finishesEarly(t *testing.T, a application, oldPassword string) {
	wait.For(t, func() error { return a.operate(t.Context()) })
	require.NoError(t, a.engine.Login(t.Context(), a.username, oldPassword))
	refusal := startPlugin(t, h.Sandbox, "", "wait", a.credential, "--for=applied").requireExit(t, 1)
	require.Contains(t, refusal.messages(), "try to log in")
}

// builtInClickHouse uses the status that earlier releases documented, and that existing definitions still name.
func (h *house) builtInClickHouse(t *testing.T, a application) {
	example, err := os.ReadFile(kinds + "clickhouse/definition.yaml")
	require.NoError(t, err)
	withoutStatus, _, found := strings.Cut(string(example), "    status:")
	require.True(t, found)
	require.NoError(t, h.ApplyManifest(t.Context(), "", []byte(withoutStatus+"    status: {name: clickhouse}\n")))
	defer func() { require.NoError(t, h.ApplyManifest(t.Context(), "", example)) }()

	password := h.ask(t, "mint", a.credential, "--yes")
	wait.For(t, func() error { return a.operate(t.Context()) })
	h.saysOfEngine(t, a, "Applied", "a minute or more later")
	require.ErrorIs(t, a.engine.Login(t.Context(), a.username, password), engines.ErrRefused)
	const warning = "Warning: .*its pods can get the password a minute or more later"
	require.Regexp(t, warning, startPlugin(t, h.Sandbox, "", "wait", a.credential, "--for=applied").requireExit(t, 0).messages())

	const other = "clickhouse-shop.app"
	run := startPlugin(t, h.Sandbox, "", "switch", a.credential, other, "--idle="+other, "--to-secret=clickhouse-login")
	run.awaitMessage(t, "Minted "+other)
	wait.For(t, func() error { return a.operate(t.Context()) })
	require.Regexp(t, warning, run.requireExit(t, 0).messages())
}

// saysOfEngine waits until the credential says whether the engine has its password.
func (h *house) saysOfEngine(t *testing.T, a application, want, why string) {
	t.Helper()
	wait.For(t, func() error {
		var c v1alpha1.Credential
		if err := json.Unmarshal([]byte(h.ask(t, "history", a.credential, "-o", "json")), &c); err != nil {
			return err
		}
		if got := c.Status.Engine; got == nil || got.State != want || !strings.Contains(got.Message, why) {
			return fmt.Errorf("%s: the engine is %+v", a.credential, got)
		}
		return nil
	})
}

// Poolers compare what the server stores with what they have: a verifier that is hashed anew with another salt breaks
// them, though the password is the same.
func (h *house) verifiersStay(t *testing.T, applications map[string]application) {
	postgresql := applications["postgres"]
	password := h.ask(t, "mint", postgresql.credential, "--yes")
	before := map[string]string{}
	for _, a := range applications {
		secret, err := h.secret(t.Context(), a.credential+".account")
		require.NoError(t, err)
		before[a.credential] = string(secret.Data["password"])
	}
	// A user is added, mintlog starts anew, and the definition is laid again.
	_, err := h.InstallRelease(t.Context(), tenant, "Postgres", "shop", usersOf("shop.app", "Report.Reader", "shop.new"))
	require.NoError(t, err)
	require.NoError(t, h.RestartAll(t.Context(), h.Process("mintlog")))
	wait.For(t, func() error {
		_, err := h.secret(t.Context(), "postgres-shop.shop-new.account")
		return err
	})
	for _, a := range applications {
		secret, err := h.secret(t.Context(), a.credential+".account")
		require.NoError(t, err)
		require.True(t, before[a.credential] == string(secret.Data["password"]), "%s has another stored form", a.credential)
	}
	server := running.postgresql()
	for range 3 {
		require.NoError(t, postgresql.apply(t.Context()))
		stored, err := server.Query(t.Context(), "SELECT rolpassword FROM pg_authid WHERE rolname = 'shop.app'")
		require.NoError(t, err)
		require.True(t, before[postgresql.credential] == stored, "PostgreSQL has another verifier than the account Secret")
	}
	require.NoError(t, server.Login(t.Context(), postgresql.username, password))
}

// Cozystack's controller writes spec.valuesFrom of every HelmRelease anew, with cozystack-values alone.
func (h *house) resetValuesFrom(t *testing.T, clickhouse application) {
	password := h.ask(t, "mint", clickhouse.credential, "--yes")
	wait.For(t, func() error { return clickhouse.apply(t.Context()) })
	require.NoError(t, clickhouse.engine.Login(t.Context(), clickhouse.username, password))

	entries := func() []any {
		release, err := h.releases.Get(t.Context(), "clickhouse-shop", metav1.GetOptions{})
		require.NoError(t, err)
		list, _, err := unstructured.NestedSlice(release.Object, "spec", "valuesFrom")
		require.NoError(t, err)
		return list
	}
	full := entries()
	text, err := os.ReadFile(kinds + "clickhouse/valuesfrom.yaml")
	require.NoError(t, err)
	want, err := documents(text)
	require.NoError(t, err)
	require.Equal(t, want[0]["valuesFrom"], full)
	_, err = h.releases.Patch(t.Context(), "clickhouse-shop", types.MergePatchType,
		[]byte(`{"spec": {"valuesFrom": [{"kind": "Secret", "name": "cozystack-values"}]}}`), metav1.PatchOptions{FieldManager: "cozystack-controller"})
	require.NoError(t, err)

	began := time.Now()
	wait.For(t, func() error {
		if is := entries(); !slices.EqualFunc(is, full, func(a, b any) bool { return fmt.Sprint(a) == fmt.Sprint(b) }) {
			return fmt.Errorf("spec.valuesFrom has %d entries", len(is))
		}
		return nil
	})
	t.Logf("put back within %s", time.Since(began).Round(10*time.Millisecond))
	// Flux may have come by in between: the rendering failed, and ClickHouse goes on with what it has.
	require.NoError(t, clickhouse.apply(t.Context()))
	require.NoError(t, clickhouse.engine.Login(t.Context(), clickhouse.username, password))
	password = h.ask(t, "mint", clickhouse.credential, "--yes")
	wait.For(t, func() error { return clickhouse.apply(t.Context()) })
	require.NoError(t, clickhouse.engine.Login(t.Context(), clickhouse.username, password))
}

// killed has the password of a mint reach its engine though nobody was left to tell Flux of it.
func (h *house) killed(t *testing.T, clickhouse application) {
	password := h.ask(t, "mint", clickhouse.credential, "--yes")
	h.Process("mintlog").Kill()
	require.NoError(t, h.RestartAll(t.Context(), h.Process("mintlog")))
	wait.For(t, func() error { return clickhouse.apply(t.Context()) })
	require.NoError(t, clickhouse.engine.Login(t.Context(), clickhouse.username, password))
}

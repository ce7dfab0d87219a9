package engines_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
	"github.com/mintlog/mintlog/test/suites/engines"
)

const (
	oldChartVersion = "0.9.0+5e1f00d"
	newChartVersion = "1.0.0+64c0a0d"
)

var redisFailovers = schema.GroupVersionResource{Group: "databases.spotahome.com", Version: "v1", Resource: "redisfailovers"}

// legacyValues are the values of the applications that predate mintlog, by kind.
var legacyValues = map[string]object{
	"postgres": {
		"users":     object{"writer": object{"password": "chosen pässword", "replication": true}, "reader": object{}, "leaked": object{}},
		"databases": object{"shop": object{"roles": object{"admin": []any{"writer"}, "readonly": []any{"reader"}}}},
	},
	"mariadb": {"users": object{"web": object{"password": "first"}}},
	"redis":   {"replicas": int64(2)},
}

// A migration is three applications that Flux deploys, with their real engines.
type migration struct {
	*house
	t       *testing.T
	objects dynamic.Interface
	cnpg    *cloudNativePG
	mariadb *engines.MariaDB
	redis   *engines.Redis
}

func startMigration(t *testing.T) *migration {
	ctx, s := t.Context(), sandbox.Open(t, sandbox.Options{Apiservers: 1, Log: os.Stderr})
	m := &migration{t: t, objects: dynamic.NewForConfigOrDie(s.RESTConfig(sandbox.ClusterAdmin, 0)), mariadb: running.mariadb(), redis: running.redis()}
	m.house = &house{Sandbox: s, releases: m.objects.Resource(sandbox.HelmReleases).Namespace(tenant)}
	postgresql, err := engines.StartPostgreSQL(ctx, nil) // the shared one has the marker role already
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, postgresql.Stop()) })
	m.cnpg = &cloudNativePG{server: postgresql, secrets: m.secret, applied: map[string]string{}, empties: true}
	require.NoError(t, errors.Join(s.LayEngine(ctx, "Cluster", operated["Cluster"]), s.LayEngine(ctx, "User", operated["User"]), s.LayEngine(ctx, "RedisFailover", redisFailovers)))
	require.NoError(t, s.StartFlux(ctx, "apps.cozystack.io/application.kind"))
	_, err = s.Apply(ctx, tenant, object{"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": "cozystack-values"}, "stringData": object{"values.yaml": "{}"}})
	require.NoError(t, err)
	for kind, values := range legacyValues {
		require.NoError(t, s.LayChart(ctx, kind, "testdata/"+kind, oldChartVersion))
		_, err := s.InstallRelease(ctx, tenant, defined[kind].kind, "shop", values)
		require.NoError(t, err)
		m.patchSpec(kind, oldChartVersion, `{"upgrade": {"disableHooks": true}}`) // there is no kubelet: the test runs them
		manifest, err := os.ReadFile(kinds + kind + "/definition.yaml")
		require.NoError(t, err)
		require.NoError(t, s.ApplyManifest(ctx, "", manifest))
	}
	_, err = s.RunAll(ctx)
	require.NoError(t, err)
	_, err = m.cnpg.server.Query(ctx, `CREATE ROLE shop_admin NOINHERIT; CREATE ROLE shop_readonly NOINHERIT;
		CREATE ROLE writer LOGIN REPLICATION IN ROLE shop_admin; CREATE ROLE reader LOGIN IN ROLE shop_readonly; CREATE ROLE leaked LOGIN;
		CREATE TABLE orders AS SELECT 1 AS id; ALTER TABLE orders OWNER TO shop_admin; GRANT SELECT ON orders TO shop_readonly;`)
	require.NoError(t, err)
	require.NoError(t, m.operate(ctx))
	return m
}

// patchSpec changes a HelmRelease and waits until it is deployed with a chart version.
func (m *migration) patchSpec(kind, version, spec string) {
	_, err := m.releases.Patch(m.t.Context(), kind+"-shop", types.MergePatchType, []byte(`{"spec": `+spec+`}`), metav1.PatchOptions{})
	require.NoError(m.t, err)
	m.awaitChart(kind, version)
}

func (m *migration) awaitChart(kind, version string) {
	wait.For(m.t, func() error {
		u, err := m.releases.Get(m.t.Context(), kind+"-shop", metav1.GetOptions{})
		if err != nil {
			return err
		}
		status := leaves(u.Object["status"], "")
		if status[".history.0.chartVersion"] != version || status[".history.0.status"] != "deployed" || status[".observedGeneration"] != fmt.Sprint(u.GetGeneration()) {
			return fmt.Errorf("%s has the status %v", kind, status)
		}
		return nil
	})
}

// operate applies what Flux has deployed, under either chart, as the engines' operators do.
func (m *migration) operate(ctx context.Context) error {
	get := func(resource schema.GroupVersionResource, name string) (*unstructured.Unstructured, error) {
		return m.objects.Resource(resource).Namespace(tenant).Get(ctx, name, metav1.GetOptions{})
	}
	user, err := get(operated["User"], "mariadb-shop-web")
	if err != nil {
		return err
	}
	failover, err := get(redisFailovers, "redis-shop")
	if err != nil {
		return err
	}
	_, err = mariadbOperator(ctx, m.mariadb, m.secret, []object{user.Object})
	redis := &spotahome{server: m.redis, secrets: m.secret}
	if err = errors.Join(err, redis.reconcile(ctx, []object{failover.Object})); err != nil {
		return err
	}
	if err := redis.restartPods(ctx); err != nil {
		return err
	}
	if cluster, err := get(operated["Cluster"], "postgres-shop"); err == nil {
		return m.cnpg.reconcile(ctx, []object{cluster.Object})
	} else if !apierrors.IsNotFound(err) {
		return err
	}
	legacy, err := m.secret(ctx, "postgres-shop-credentials")
	if err != nil {
		return err
	}
	for role, password := range legacy.Data {
		err = errors.Join(err, m.cnpg.server.SetPassword(ctx, role, string(password)))
	}
	return err
}

// psql runs as the superuser, unless environment names another.
func (m *migration) psql(ctx context.Context, environment []string, arguments ...string) error {
	command := exec.CommandContext(ctx, filepath.Join(m.cnpg.server.Programs(), "psql"), append([]string{"--no-psqlrc", "--set=ON_ERROR_STOP=1"}, arguments...)...)
	command.Env = append(m.cnpg.server.Environment(), environment...)
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("psql %v: %w: %s", arguments, err, out)
	}
	return nil
}

func (m *migration) legacyPassword(secretName, key string) string {
	secret, err := m.secret(m.t.Context(), secretName)
	require.NoError(m.t, err)
	return string(secret.Data[key])
}

// clients returns a function that lets the operators act and then logs in everywhere, with the passwords of this moment.
func (m *migration) clients() func(context.Context) error {
	writer := []string{"PGUSER=writer", "PGPASSWORD=" + m.legacyPassword("postgres-shop-credentials", "writer")}
	reader := []string{"PGUSER=reader", "PGPASSWORD=" + m.legacyPassword("postgres-shop-credentials", "reader")}
	mariadb, redis := m.legacyPassword("mariadb-shop-credentials", "web"), m.legacyPassword("redis-shop-auth", "password")
	return func(ctx context.Context) error {
		return errors.Join(
			m.operate(ctx),
			m.psql(ctx, writer, "--command=UPDATE orders SET id = 1"),
			m.psql(ctx, writer, "--dbname=dbname=postgres replication=database", "--command=IDENTIFY_SYSTEM"),
			m.psql(ctx, reader, "--command=SELECT id FROM orders"),
			m.mariadb.Login(ctx, "web", mariadb),
			m.redis.Login(ctx, "default", redis),
		)
	}
}

// during requires the clients to succeed before a step, repeatedly while it runs, and after it.
func (m *migration) during(clients func(context.Context) error, step func()) {
	m.t.Helper()
	ctx := m.t.Context()
	require.NoError(m.t, clients(ctx), "before")
	running, stop := context.WithCancel(ctx)
	defer stop()
	result := make(chan error, 1)
	go func() {
		err := clients(ctx)
		for ; err == nil && running.Err() == nil; time.Sleep(100 * time.Millisecond) {
			err = clients(ctx)
		}
		result <- err
	}()
	step()
	stop()
	require.NoError(m.t, <-result, "during")
	require.NoError(m.t, clients(ctx), "after")
}

func (m *migration) run(status int, person, program string, arguments ...string) string {
	m.t.Helper()
	command := m.Command(m.t.Context(), person, program, arguments...)
	out, _ := command.CombinedOutput()
	require.Equal(m.t, status, command.ProcessState.ExitCode(), "%v:\n%s", arguments, out)
	return string(out)
}

func (m *migration) migrate(status int, command string) string {
	m.t.Helper()
	return m.run(status, sandbox.ClusterAdmin, "mintlog", "migrate", command, tenant)
}

// switchCharts follows docs/guides/migrate-passwords.md.
func (m *migration) switchCharts() {
	t, ctx, folder := m.t, m.t.Context(), m.t.TempDir()
	objects, err := m.rendered(ctx, folder, "postgres")
	require.NoError(t, err)
	_, err = runJob(ctx, objects, "pre-upgrade", m.cnpg.server)
	require.Error(t, err, "the roles are not marked yet")
	require.NoError(t, m.psql(ctx, nil, `--set=declared=["writer", "reader", "leaked"]`, "--file="+kinds+"postgres/mark-existing.sql"))
	out, err := runJob(ctx, objects, "pre-upgrade", m.cnpg.server)
	require.NoError(t, err, out)
	for kind, chart := range map[string]string{"postgres": filepath.Join(folder, "postgres"), "mariadb": "testdata/mariadb", "redis": "testdata/redis"} {
		require.NoError(t, m.LayChart(ctx, kind, chart, newChartVersion))
		m.awaitChart(kind, newChartVersion)
	}
	out, err = runJob(ctx, objects, "post-upgrade", m.cnpg.server)
	require.NoError(t, err, out)
}

func TestClientsLogInBeforeDuringAndAfterAMigration(t *testing.T) {
	m, ctx := startMigration(t), t.Context()
	m.during(m.clients(), func() { m.migrate(0, "plan"); m.migrate(0, "convert") })

	// A revoke under the old chart has no effect yet, and says so.
	const leaked, stillWorks = "postgres-shop.leaked", "the old password still works"
	revoke := func() string { return m.run(0, sandbox.Jane, "kubectl-credentials", "revoke", leaked, "--yes") }
	require.NoError(t, m.AwaitServed(ctx, tenant, []string{leaked}))
	require.Contains(t, revoke(), stillWorks)
	m.saysOfEngine(t, application{credential: leaked}, "Pending", stillWorks)
	assert.Contains(t, m.migrate(1, "status"), stillWorks)
	require.NoError(t, m.operate(ctx))
	require.NoError(t, m.cnpg.server.Login(ctx, "leaked", m.legacyPassword("postgres-shop-credentials", "leaked")))

	// Tenants go on changing passwords under the old charts.
	m.patchSpec("postgres", oldChartVersion, `{"values": {"users": {"leaked": {"password": "newer"}}}}`)
	assert.Contains(t, m.migrate(1, "convert"), "changed after the last mint or revoke")
	revoke()
	m.patchSpec("mariadb", oldChartVersion, `{"values": {"users": {"web": {"password": "second"}}}}`)

	clients := m.clients()
	m.during(clients, func() { assert.Contains(t, m.migrate(0, "convert"), "mariadb-shop web: converted again") })
	m.during(clients, m.switchCharts)
	m.during(clients, func() { m.migrate(0, "finish"); m.migrate(0, "status") })

	for _, name := range []string{"postgres-shop-credentials", "redis-shop-auth"} {
		_, err := m.secret(ctx, name)
		assert.True(t, apierrors.IsNotFound(err), "%s: %v", name, err)
	}
	assert.Empty(t, m.legacyPassword("mariadb-shop-credentials", "web"))
	assert.NotEmpty(t, m.legacyPassword("mariadb-shop-credentials", "root"))
	require.ErrorIs(t, m.cnpg.server.Login(ctx, "leaked", "newer"), engines.ErrRefused)
	assert.NotContains(t, revoke(), stillWorks)
	wait.True(t, func() bool { return !strings.Contains(m.ask(t, "history", leaked, "-o", "json"), stillWorks) }, "the warning is gone")

	minted := m.ask(t, "mint", "mariadb-shop.web", "--yes")
	require.NoError(t, m.operate(ctx))
	require.NoError(t, m.mariadb.Login(ctx, "web", minted))
	require.ErrorIs(t, m.mariadb.Login(ctx, "web", "second"), engines.ErrRefused)
}

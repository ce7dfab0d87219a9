package migrate_test

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/migrate"
	"github.com/mintlog/mintlog/mint/webhook"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A scenario is one application, in a namespace of its own, that is migrated with the mintlog command.
type scenario struct {
	*testing.T
	namespace, release, legacyName string
}

// newScenario installs the old chart, from a source that is named after the namespace.
func newScenario(t *testing.T, name, kind string, values object, passwords map[string]string) scenario {
	t.Parallel()
	s := scenario{T: t, namespace: tenant(t, "tenant-"+name)}
	require.NoError(t, cluster.LayChart(t.Context(), s.namespace, "testdata/old", "1.0.0"))
	suspend(t, s.namespace, kind, "shop", values, passwords)
	s.release = strings.ToLower(kind) + "-shop"
	if s.legacyName = s.release + "-credentials"; kind == "Redis" {
		s.legacyName = s.release + "-auth"
	}
	change(t, s.namespace, s.release, object{"spec": object{"suspend": false, "chartRef": object{"name": s.namespace}}})
	deployed(t, s.namespace, s.release, "1.0.0")
	return s
}

// migrate runs a subcommand as a migrator, checks its exit status and returns its output.
func (s scenario) migrate(status int, arguments ...string) string {
	s.Helper()
	config, err := clientcmd.LoadFromFile(cluster.Kubeconfig(sandbox.ClusterAdmin, 0))
	require.NoError(s, err)
	for _, user := range config.AuthInfos {
		user.Impersonate, user.ImpersonateGroups = "migrator", []string{"system:masters", sandbox.MigratorsGroup}
	}
	kubeconfig := filepath.Join(s.TempDir(), "kubeconfig")
	require.NoError(s, clientcmd.WriteToFile(*config, kubeconfig))
	command := cluster.Command(s.Context(), sandbox.ClusterAdmin, "mintlog", append([]string{"migrate"}, arguments...)...)
	command.Args = append(command.Args, s.namespace, "--kubeconfig="+kubeconfig, "--definition=deploy/kinds/"+strings.TrimSuffix(s.release, "-shop")+"/definition.yaml")
	out, _ := command.CombinedOutput()
	require.Equal(s, status, command.ProcessState.ExitCode(), "migrate %v:\n%s", arguments, out)
	require.NotContains(s, string(out), canary)
	return string(out)
}

// publish makes a chart the next version of the application's source.
func (s scenario) publish(chart, version string) {
	s.Helper()
	require.NoError(s, cluster.LayChart(s.Context(), s.namespace, chart, version))
	deployed(s.T, s.namespace, s.release, version)
}

func (s scenario) switchSource() {
	s.Helper()
	another(s.T, s.namespace, s.release, withAccountSecrets)
	deployed(s.T, s.namespace, s.release, "2.0.0")
}

func (s scenario) setValues(version string, values object) {
	s.Helper()
	change(s.T, s.namespace, s.release, object{"spec": object{"values": values}})
	deployed(s.T, s.namespace, s.release, version)
}

func (s scenario) legacy() *corev1.Secret { return secretOf(s.T, s.namespace, s.legacyName) }

func (s scenario) setLegacy(key, password string) {
	secret := s.legacy()
	secret.Data[key] = []byte(password)
	_, err := admin().CoreV1().Secrets(s.namespace).Update(s.Context(), secret, metav1.UpdateOptions{})
	require.NoError(s, err)
}

func (s scenario) stored(account string) string {
	return string(secretOf(s.T, s.namespace, s.release+"."+account+".account").Data["password"])
}

func withPassword(password any) object {
	return object{"users": object{"web": object{"password": password}}}
}

func TestASchemaDefaultDeclaresAnAccount(t *testing.T) {
	s := newScenario(t, "default", "Redis", object{"replicas": int64(2)}, map[string]string{"password": canary})
	s.migrate(0, "convert")
	assert.Equal(t, canary, s.stored("default"))
}

func TestAnUnclaimedPasswordIsReportedAndSurvivesTheNewChart(t *testing.T) {
	s := newScenario(t, "unclaimed", "Redis", object{"authEnabled": false}, map[string]string{"password": canary})
	const report = "no account claims the key password of the Secret redis-shop-auth"
	assert.Contains(t, s.migrate(1, "plan"), report)
	assert.Contains(t, s.migrate(1, "convert"), report)
	s.switchSource()
	assert.Contains(t, s.migrate(1, "finish"), report)
	assert.Equal(t, canary, string(s.legacy().Data["password"]))
	require.NoError(t, cluster.DeleteRelease(t.Context(), s.namespace, s.release))
	assert.Contains(t, s.migrate(1, "status"), "delete the Secret redis-shop-auth")
}

func TestAPasswordChangedBeforeTheSwitchIsConvertedAgain(t *testing.T) {
	s := newScenario(t, "changed", "Postgres", withPassword("first"), nil)
	s.migrate(0, "convert")
	first := s.stored("web")
	s.migrate(0, "convert")
	s.setValues("1.0.0", withPassword(canary))
	assert.Contains(t, s.migrate(1, "status"), "its password changed after it was converted")
	assert.Contains(t, s.migrate(0, "plan"), "can be converted again")
	assert.Equal(t, first, s.stored("web"))
	assert.Contains(t, s.migrate(0, "convert"), "converted again")
	assert.True(t, postgres.Opens(canary, s.stored("web")))
}

func TestFinishKeepsAChangedPasswordThatTheNewChartNoLongerRenders(t *testing.T) {
	s := newScenario(t, "missed", "Postgres", users("web"), nil)
	s.migrate(0, "convert")
	s.setLegacy("web", canary)
	s.publish("testdata/new", "1.1.0")
	assert.Contains(t, s.migrate(1, "finish"), "its password changed after it was converted")
	s.migrate(0, "convert")
	assert.True(t, postgres.Opens(canary, s.stored("web")))
	s.migrate(0, "finish")
	s.migrate(0, "status")
	nowhere(t, s.namespace)
}

func TestFinishKeepsAValueThatDiffersFromTheStoredPassword(t *testing.T) {
	s := newScenario(t, "differs", "Postgres", withPassword("first"), nil)
	s.migrate(0, "convert")
	s.switchSource()
	s.setValues("2.0.0", withPassword(canary))
	assert.Contains(t, s.migrate(1, "finish"), "the value users.web.password differs")
	assert.Equal(t, withPassword(canary), valuesOf(t, s.namespace, s.release))
}

func TestStatusNamesTheRoleAndValueThatExposeAPlatformPassword(t *testing.T) {
	s := newScenario(t, "exposed", "MariaDB", object{"dashboard": true, "users": object{"web": object{}, "root": object{"password": canary}}}, nil)
	s.migrate(0, "convert")
	s.switchSource()
	for _, command := range []string{"finish", "status"} {
		out := s.migrate(1, command)
		assert.Contains(t, out, "the Role mariadb-shop-dashboard-resources lets tenants read root")
		assert.Contains(t, out, "the value users.root.password")
		assert.NotContains(t, out, "backup-job")
	}
	s.setValues("2.0.0", object{"dashboard": nil, "users": object{"root": nil}})
	s.migrate(0, "status")
	assert.Equal(t, map[string][]byte{"root": []byte(canary)}, s.legacy().Data)
	assert.NotContains(t, s.legacy().Annotations, "helm.sh/resource-policy")
}

func TestFinishKeepsAValueThatTheSchemaRequires(t *testing.T) {
	s := newScenario(t, "schema", "MariaDB", withPassword(canary), nil)
	s.migrate(0, "convert")
	strict := t.TempDir()
	require.NoError(t, os.CopyFS(strict, os.DirFS("testdata/new")))
	schema := `{"properties": {"users": {"additionalProperties": {"required": ["password"]}}}}`
	require.NoError(t, os.WriteFile(filepath.Join(strict, "values.schema.json"), []byte(schema), 0o600))
	s.publish(strict, "2.0.0")
	for _, command := range []string{"finish", "status"} {
		assert.Contains(t, s.migrate(1, command, "--chart-version=MariaDB=2.0.0"), "users.web.password stays, because the chart's values.schema.json requires it")
	}
	assert.Equal(t, withPassword(canary), valuesOf(t, s.namespace, s.release))
	s.publish("testdata/new", "2.0.1")
	s.migrate(0, "finish", "--chart-version=MariaDB=2.0.0")
	nowhere(t, s.namespace)
}

func TestFinishRestoresAValueWithoutWhichTheUpgradeFails(t *testing.T) {
	values := withPassword(canary)
	values["needsPasswords"] = true
	s := newScenario(t, "restored", "MariaDB", values, nil)
	s.migrate(0, "convert")
	s.switchSource()
	s.migrate(1, "finish", "--timeout=0") // ends after the removal, as an interrupted run would
	s.migrate(1, "status")
	assert.Contains(t, s.migrate(1, "finish"), "users.web.password was restored")
	// The failed upgrade's retry may still be queued, and helm-controller reports not ready while it reconciles.
	wait.True(t, func() bool { return strings.Contains(s.migrate(0, "plan"), "mariadb-shop: ready") }, "the release is not ready")
	assert.Equal(t, values, valuesOf(t, s.namespace, s.release))
	assert.Equal(t, canary, string(s.legacy().Data["web"]))
}

func TestChartVersionCoversBuildMetadataAndLaterVersions(t *testing.T) {
	for name, version := range map[string]string{"build": "1.12.0+64c0a0d", "later": "1.12.1"} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, name, "MariaDB", users("web"), map[string]string{"web": canary})
			const flag = "--chart-version=MariaDB=1.12.0"
			s.migrate(0, "convert")
			s.publish("testdata/old", "1.9.0")
			assert.Contains(t, s.migrate(0, "undo", flag), "web:")
			assert.NotContains(t, s.legacy().Annotations, "helm.sh/resource-policy")
			s.migrate(0, "convert")
			s.publish("testdata/new", version)
			s.migrate(1, "undo", flag)
			assert.Contains(t, s.migrate(1, "undo", "--chart-version=MariaDB=latest"), "must be a semantic version")
			s.migrate(0, "finish", flag, "--timeout=0")
			nowhere(t, s.namespace)
		})
	}
}

func TestAnOldChartIsRecognizedWhateverVersionIsNamed(t *testing.T) {
	s := newScenario(t, "misnamed", "MariaDB", users("web"), map[string]string{"web": canary})
	s.migrate(0, "convert")
	s.migrate(1, "finish", "--chart-version=MariaDB=1.0.0")
	assert.Equal(t, canary, string(s.legacy().Data["web"]))
}

func TestFinishKeepsALegacySecretThatTheNewChartStillRefersTo(t *testing.T) {
	s := newScenario(t, "referred", "Redis", object{"authEnabled": true, "passwordSecret": "redis-shop-auth"}, map[string]string{"password": canary})
	s.migrate(0, "convert")
	s.switchSource()
	s.migrate(1, "finish")
	assert.Equal(t, canary, string(s.legacy().Data["password"]))
}

func TestAPasswordThatTheNewChartRegeneratesIsNotConverted(t *testing.T) {
	s := newScenario(t, "regenerated", "MariaDB", users("web"), nil)
	s.migrate(0, "convert")
	before := s.stored("web")
	s.switchSource()
	s.migrate(0, "finish")
	s.setValues("2.0.0", object{"generate": "web"})
	assert.Contains(t, s.migrate(1, "convert"), "the new chart still generates a password")
	assert.Equal(t, before, s.stored("web"))
}

func TestARegeneratedPasswordIsNotConvertedAfterAPartialFinish(t *testing.T) {
	s := newScenario(t, "partial", "MariaDB", users("web"), nil)
	s.migrate(0, "convert")
	before := s.stored("web")
	s.switchSource()
	s.setLegacy("stray", "unclaimed")
	s.migrate(1, "finish")
	s.setValues("2.0.0", object{"generate": "web"})
	assert.Contains(t, s.migrate(1, "convert"), "the new chart still writes a different password")
	assert.Equal(t, before, s.stored("web"))
}

func TestARoleBindingOfAnyNameEnrollsForMigration(t *testing.T) {
	require.NoError(t, cluster.AddNamespace(t.Context(), "own-binding"))
	_, err := cluster.Apply(t.Context(), "own-binding", object{
		"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": object{"name": "my-mint"},
		"roleRef":  object{"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "mintlog-mint"},
		"subjects": []any{object{"kind": "ServiceAccount", "namespace": "mintlog", "name": "mint"}},
	})
	require.NoError(t, err)
	enrolled, err := migrate.Enrolled(t.Context(), admin(), nil)
	require.NoError(t, err)
	assert.Contains(t, enrolled, "own-binding")
}

// saltingWebhook never returns the same stored form twice.
type saltingWebhook struct{ definition.Webhooks }

func (saltingWebhook) Format(context.Context, string, webhook.Config, string, string, string) (string, error) {
	return rand.Text(), nil
}

func TestASaltedWebhookFormatIsConvertedOncePerPassword(t *testing.T) {
	s := newScenario(t, "webhook", "Postgres", users("web"), nil)
	r := of(t, administrator("admin"), s.namespace)
	r.Webhooks = saltingWebhook{}
	r.Definitions["Postgres"].Block.Format = definition.Format{Name: "salted", Kind: definition.Webhook, Webhook: &definition.Reference{}}
	convert := func() string {
		left, err := r.Convert(t.Context())
		require.NoError(t, err)
		require.Empty(t, left)
		return s.stored("web")
	}
	first := convert()
	assert.Equal(t, first, convert())
	s.setLegacy("web", canary)
	assert.NotEqual(t, first, convert())
	s.switchSource()
	left, err := r.Finish(t.Context(), nil, time.Minute)
	require.NoError(t, err)
	assert.Empty(t, left)
	nowhere(t, s.namespace)
}

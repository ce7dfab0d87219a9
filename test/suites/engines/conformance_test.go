package engines_test

import (
	"context"
	"flag"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/mintlog/mintlog/test/framework/debian"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
	"github.com/mintlog/mintlog/test/suites/engines"
)

var slowEngines = flag.Bool("slow-engines", false, "include MongoDB, OpenSearch and RabbitMQ in TestConformance")

type listeningEngine interface {
	engines.Engine
	Address() string
}

type conformanceCase struct {
	start        func(*testing.T) listeningEngine
	slow         bool
	policy       bool     // the server rejects an alphanumeric password
	invalidNames []string // both the server and the definition must refuse them
	missing      missingSecret
	special      func(*conformance, *testing.T)
}

// conformanceCases has a row for each file in deploy/definitions that names an engine, and for the ClickHouse example.
var conformanceCases = map[string]conformanceCase{
	"clickhouse":   {start: fromDebian(engines.StartClickHouse)},
	"htpasswd":     {start: fromDebian(startGallery)},
	"mariadb":      {start: startMariaDBWithPolicy},
	"mongodb":      {start: fromConda(new(engines.MongoDB)), slow: true, special: (*conformance).arbiter},
	"mysql":        {start: fromConda(new(engines.MySQL)), policy: true, missing: skipsLaterUsers, invalidNames: []string{strings.Repeat("a", 33)}, special: (*conformance).sessionsAndLockout},
	"nats":         {start: func(t *testing.T) listeningEngine { return started(t, new(engines.NATS)) }},
	"opensearch":   {start: startOpenSearch, slow: true, policy: true, special: (*conformance).shortUsername},
	"postgres":     {start: withPasswordCheck(fromDebian(engines.StartPostgreSQL)), invalidNames: []string{"public", "none"}},
	"postgresrole": {start: withPasswordCheck(startLatestPostgreSQL), special: (*conformance).postgresSessions, invalidNames: []string{"public", "none"}},
	"rabbitmq":     {start: fromConda(new(engines.RabbitMQ)), slow: true, special: (*conformance).virtualHosts},
	"valkey":       {start: fromConda(new(engines.Valkey)), missing: skipsAllUsers, special: (*conformance).userWithoutPassword},
	"valkeyhashed": {start: fromConda(new(engines.Valkey)), missing: skipsAllUsers, special: (*conformance).valkeyCluster},
}

// A conformance is the run of one case.
type conformance struct {
	conformanceCase
	sandbox    *sandbox.Sandbox
	core       corev1client.CoreV1Interface
	engine     listeningEngine
	name, kind string // the name is that of the definition, the AccountSet and the target Secret
	hashed     bool
	passwords  map[string]string // by username
}

func TestConformance(t *testing.T) {
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1})
	_, err := s.RunAll(t.Context())
	require.NoError(t, err)
	_, err = s.Apply(t.Context(), tenant, object{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": object{"name": "default"}})
	require.NoError(t, err)
	files, err := filepath.Glob("../../../deploy/definitions/*.yaml")
	require.NoError(t, err)
	files = slices.DeleteFunc(files, func(file string) bool { return filepath.Base(file) == "plaintext.yaml" }) // it names no engine
	// The tests of test/suites/applier run these against their servers.
	files = slices.DeleteFunc(files, func(file string) bool { return strings.HasPrefix(filepath.Base(file), "external") })
	files = append(files, kinds+"clickhouse/definition.yaml")
	require.Len(t, conformanceCases, len(files), "every definition needs a case")

	for _, file := range files {
		c := &conformance{sandbox: s, core: s.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1(), passwords: map[string]string{}}
		c.install(t, file)
		require.Contains(t, conformanceCases, c.name)
		c.conformanceCase = conformanceCases[c.name]
		t.Run(c.name, c.run)
	}
}

// install applies a definition without its status and valuesPath, so that only the engine can tell whether a password works.
func (c *conformance) install(t *testing.T, file string) {
	manifest, err := os.ReadFile(file)
	require.NoError(t, err)
	objects, err := documents(manifest)
	require.NoError(t, err)
	definition := objects[0]
	text := func(path ...string) string {
		value, _, _ := unstructured.NestedString(definition, path...)
		return value
	}
	c.name, c.kind = text("metadata", "name"), text("spec", "application", "kind")
	c.hashed = text("spec", "credentials", "format", "name") != "plaintext"
	unstructured.RemoveNestedField(definition, "spec", "credentials", "status")
	unstructured.RemoveNestedField(definition, "spec", "credentials", "valuesPath")
	_, err = c.sandbox.Apply(t.Context(), "", definition)
	require.NoError(t, err)
}

func (c *conformance) run(t *testing.T) {
	if c.slow && !*slowEngines {
		t.Skip(`belongs to "make test-engines"`)
	}
	c.engine = c.start(t)
	version, err := c.engine.Version(t.Context())
	require.NoError(t, err)
	t.Log("version:", strings.TrimSpace(version))
	if c.policy {
		require.ErrorContains(t, c.engine.Apply(t.Context(), "weak", "OnlyLettersAndDigits0123456789"), "policy")
	}
	step := func(name string, test func(*testing.T)) {
		if !t.Run(name, test) {
			t.FailNow()
		}
	}
	step("seed", c.seed)
	step("mint", c.mint)
	step("switch", c.switchUnderLoad)
	step("revoke", c.revoke)
	for _, name := range c.invalidNames {
		step("invalid name", func(t *testing.T) { c.invalidName(t, name) })
	}
	step("mint after a revoke", c.mint)
	if c.special != nil {
		step("special", func(t *testing.T) { c.special(c, t) })
	}
	step("TLS failure", func(t *testing.T) {
		c.check(t, c.passwords["blue"], "--tls=verify-full", "--tls-name=other.example").awaitMessage(t, "TLS handshake")
	})
	if open, ok := c.engine.(interface{ AdmitAnyone(context.Context) error }); ok {
		require.NoError(t, open.AdmitAnyone(t.Context()))
		step("server admits anyone", c.openServer)
	}
	step("server is down", func(t *testing.T) {
		require.NoError(t, c.engine.Stop())
		c.check(t, c.passwords["blue"], "--tls=disable", "--tls-ca=", "--tls-name=").awaitMessage(t, "is unreachable")
	})
}

// withCheck starts a command with a login check. It never passes --engine.
func (c *conformance) withCheck(t *testing.T, stdin, verb string, arguments ...string) *pluginRun {
	tls := []string{"--tls=disable"}
	if server, ok := c.engine.(interface{ CA() string }); ok {
		tls = []string{"--tls-ca=" + server.CA(), "--tls-name=" + engines.TLSName}
	}
	if _, pausesLong := c.engine.(*engines.OpenSearch); pausesLong {
		arguments = append(arguments, "--login-backoff=1s")
	}
	return startPlugin(t, c.sandbox, stdin, slices.Concat([]string{verb, "--timeout=1m", "--address=" + c.engine.Address()}, tls, arguments)...)
}

func (c *conformance) check(t *testing.T, password string, flags ...string) *pluginRun {
	return c.withCheck(t, password, "wait", append(flags, "--for=login", c.name+".blue")...)
}

func (c *conformance) requireRefused(t *testing.T, username, password string) {
	t.Helper()
	require.ErrorIs(t, c.engine.Login(t.Context(), username, password), engines.ErrRefused)
}

func (c *conformance) seed(t *testing.T) {
	_, err := c.sandbox.ApplyAccountSet(t.Context(), tenant, c.kind, c.name, "blue", "green")
	require.NoError(t, err)
	c.applyAccount(t, "blue")
	c.applyAccount(t, "green")
	require.Error(t, c.engine.Login(t.Context(), "blue", ""))
	c.requireRefused(t, "blue", c.storedPassword(t, c.name+".green.account"))
	if c.hashed { // a plaintext seed is a password, which only readers of the Secret know
		c.requireRefused(t, "blue", c.storedPassword(t, c.name+".blue.account"))
	}
}

func (c *conformance) mint(t *testing.T) {
	mint := c.withCheck(t, "", "mint", c.name+".blue", "--yes")
	mint.awaitMessage(t, "rejects the password")
	c.applyAccount(t, "blue")
	password := strings.TrimSpace(mint.requireExit(t, 0).stdout.String())
	require.NoError(t, c.engine.Login(t.Context(), "blue", password))
	assert.NotContains(t, mint.messages(), password)
	assert.Equal(t, c.policy, strings.Contains(password, "-"), "only kinds with a policy get a symbol")
	c.passwords["blue"] = password
}

// switchUnderLoad stalls the operator after the mint, and again after the revoke.
func (c *conformance) switchUnderLoad(t *testing.T) {
	old := c.passwords["blue"]
	_, err := c.sandbox.Apply(t.Context(), tenant, object{
		"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": c.name}, "stringData": object{"username": "blue", "password": old},
	})
	require.NoError(t, err)
	removePod, stopOldClient := c.startDrainingPod(t), c.startClient(t, "blue", old)

	run := c.withCheck(t, "", "switch", c.name+".blue", c.name+".green", "--to-secret="+c.name, "--restart=auto")
	run.awaitMessage(t, "rejects the password")
	require.True(t, c.storedPassword(t, c.name) == old, "it published a password that does not work")
	c.applyAccount(t, "green")

	run.awaitMessage(t, "still holds")
	c.passwords["green"] = c.storedPassword(t, c.name)
	c.startClient(t, "green", c.passwords["green"])
	c.applyAccount(t, "blue") // an early revoke would now lock the old client out
	require.NoError(t, c.engine.Login(t.Context(), "blue", old))
	stopOldClient()
	removePod()

	run.awaitMessage(t, "still accepts the old password")
	require.NotContains(t, run.messages(), "Revoked")
	c.applyAccount(t, "blue")
	assert.Contains(t, run.requireExit(t, 0).messages(), "The engine refuses the old password.\nRevoked "+c.name+".blue.")
	c.requireRefused(t, "blue", old)
}

func (c *conformance) revoke(t *testing.T) {
	startPlugin(t, c.sandbox, "", "revoke", c.name+".green", "--yes").requireExit(t, 0)
	if c.missing != skipsThatUser {
		c.reconcile(t, "undeclared", "green")
		require.NoError(t, c.engine.Login(t.Context(), "green", c.passwords["green"]))
		startPlugin(t, c.sandbox, "", "wait", c.name+".green", "--for=applied").requireExit(t, 1)
	}
	c.reconcile(t, "green")
	c.requireRefused(t, "green", c.passwords["green"])
}

func (c *conformance) invalidName(t *testing.T, name string) {
	require.Error(t, c.engine.Apply(t.Context(), name, c.storedPassword(t, c.name+".blue.account")))
	set := c.name + "-" + name
	_, err := c.sandbox.Apply(t.Context(), tenant, sandbox.AccountSet(c.kind, set, name))
	require.NoError(t, err)
	_, err = c.sandbox.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "wait", "-n", tenant, "accountset/"+set,
		`--for=jsonpath={.status.conditions[?(@.type=="Ready")].reason}=AccountRefused`, "--timeout=1m")
	require.NoError(t, err)
}

func (c *conformance) openServer(t *testing.T) {
	var run *pluginRun
	wait.True(t, func() bool { // a reload is asynchronous
		run = c.check(t, c.passwords["blue"])
		wait.True(t, run.exited.Load)
		return !run.command.ProcessState.Success()
	}, "the check passes")
	assert.Regexp(t, "a login proves nothing|insecure or unsupported", run.requireExit(t, 1).messages())
}

// lockout uses an account that a single failed login locks.
func (c *conformance) lockout(t *testing.T) {
	require.NoError(t, c.engine.(*engines.MySQL).Execute(t.Context(), "ALTER USER blue FAILED_LOGIN_ATTEMPTS 1 PASSWORD_LOCK_TIME 1"))
	c.check(t, c.passwords["blue"]).requireExit(t, 0)
	require.NoError(t, c.engine.Login(t.Context(), "blue", c.passwords["blue"]))
	c.check(t, "mistyped").awaitMessage(t, "unlock the account")
}

func (c *conformance) virtualHosts(t *testing.T) {
	c.check(t, c.passwords["blue"], "--database=shop").requireExit(t, 0)
	c.check(t, c.passwords["blue"], "--database=/").requireExit(t, 1).awaitMessage(t, "denies it access")
}

func (c *conformance) userWithoutPassword(t *testing.T) {
	require.NoError(t, c.engine.(*engines.Valkey).SetRule(t.Context(), "blue", "nopass"))
	c.openServer(t)
	c.applyAccount(t, "blue")
}

type startableEngine interface {
	listeningEngine
	Start(context.Context) error
}

func started(t *testing.T, engine startableEngine) listeningEngine {
	t.Cleanup(func() { assert.NoError(t, engine.Stop()) })
	require.NoError(t, engine.Start(t.Context()))
	return engine
}

func fromConda(engine startableEngine) func(*testing.T) listeningEngine {
	return func(t *testing.T) listeningEngine {
		need.Command(t, "install micromamba, which provides this engine", "micromamba", "--version")
		return started(t, engine)
	}
}

func fromDebian[E listeningEngine](start func(context.Context, io.Writer) (E, error)) func(*testing.T) listeningEngine {
	return func(t *testing.T) listeningEngine {
		engine, err := start(t.Context(), os.Stderr)
		require.NoError(t, err)
		t.Cleanup(func() { assert.NoError(t, engine.Stop()) })
		return engine
	}
}

func startMariaDBWithPolicy(t *testing.T) listeningEngine {
	need.SystemPackage(t, func(ctx context.Context) error {
		return debian.Need(ctx, os.Stderr, "mariadb-server", func() bool {
			_, err := os.Stat(engines.MariaDBPolicyPlugin)
			return err == nil
		})
	})
	server := fromDebian(engines.StartMariaDB)(t).(*engines.MariaDB)
	require.NoError(t, server.EnablePolicy(t.Context()))
	require.ErrorContains(t, server.ApplyPlaintext(t.Context(), "weak", "short"), "1819")
	return server
}

func startLatestPostgreSQL(t *testing.T) listeningEngine {
	postgres.NeedLatest(t)
	return fromDebian(engines.StartLatestPostgreSQL)(t)
}

func withPasswordCheck(start func(*testing.T) listeningEngine) func(*testing.T) listeningEngine {
	return func(t *testing.T) listeningEngine {
		server := start(t).(*engines.PostgreSQL)
		_, err := server.Query(t.Context(), "ALTER ROLE ALL SET session_preload_libraries = passwordcheck;")
		require.NoError(t, err)
		_, err = server.Query(t.Context(), "CREATE USER weak PASSWORD 'short';")
		require.ErrorContains(t, err, "too short")
		return server
	}
}

func startOpenSearch(t *testing.T) listeningEngine {
	compose, err := os.ReadFile(kinds + "gallery/chart/files/compose.sh")
	require.NoError(t, err)
	return fromConda(&engines.OpenSearch{Site: engines.Site{Compose: string(compose)}})(t)
}

// An arbiter checks no password, and the driver sends it none.
func (c *conformance) arbiter(t *testing.T) {
	address, err := c.engine.(*engines.MongoDB).StartArbiter(t.Context())
	require.NoError(t, err)
	run := startPlugin(t, c.sandbox, "wrong", "wait", "--for=login", c.name+".blue", "--address="+address, "--tls=disable", "--timeout=1m")
	run.awaitMessage(t, "as an arbiter never does")
}

// shortUsername uses a login that most random passwords resemble. The operator would retry a rejected one forever.
func (c *conformance) shortUsername(t *testing.T) {
	_, err := c.sandbox.ApplyAccountSet(t.Context(), tenant, c.kind, c.name, "blue", "green", "a")
	require.NoError(t, err)
	c.applyAccount(t, "a")
	for range 5 {
		for _, verb := range []string{"mint", "revoke"} {
			startPlugin(t, c.sandbox, "", verb, c.name+".a", "--yes").requireExit(t, 0)
			c.applyAccount(t, "a")
		}
	}
}

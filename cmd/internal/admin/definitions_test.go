package admin

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/mint/webhook"
	"github.com/mintlog/mintlog/mint/webhook/webhooktest"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

const definitionsData = "testdata/definitions"

// runDefinitions runs "mintlog definitions check" with that standard input.
func runDefinitions(t *testing.T, stdin string, arguments ...string) (out string, err error) {
	t.Helper()
	return program.Said(t, stdin, append([]string{"definitions", "check"}, arguments...)...)
}

func definitionsFile(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(definitionsData, name))
	require.NoError(t, err)
	return string(content)
}

func TestACheckOfDefinitionsPrintsWhatStandsInTheGoldenFiles(t *testing.T) {
	f := func(golden, problems string, arguments ...string) {
		t.Helper()
		out, err := runDefinitions(t, definitionsFile(t, "kinds.yaml"), arguments...)
		if problems == "" {
			require.NoError(t, err)
		} else {
			require.EqualError(t, err, "problems found: "+problems)
		}
		if *update {
			require.NoError(t, os.WriteFile(filepath.Join(definitionsData, golden+".table"), []byte(out), 0o600))
		}
		assert.Equal(t, definitionsFile(t, golden+".table"), out)
		assert.NotContains(t, out, "hunter2")
	}
	values := filepath.Join(definitionsData, "values.yaml")
	f("kinds", "", "-")
	f("accounts", "6", "-", "--values", values)
	f("broken", "4", filepath.Join(definitionsData, "broken.yaml"))
}

func TestACheckOfAnApplicationTakesItsNames(t *testing.T) {
	out, err := runDefinitions(t, "users: {app: {}}\n", filepath.Join(definitionsData, "kinds.yaml"), "--values", "-", "--release", "postgres-orders")
	require.NoError(t, err)
	assert.Regexp(t, `Postgres\s+tenant-example\s+postgres-orders\s+app\s+app\s+postgres-orders.app.account\s+<none>\s+served`, out)
	out, err = runDefinitions(t, "", filepath.Join(definitionsData, "kinds.yaml"), "--release", strings.Repeat("x", 64))
	require.Error(t, err, "a name that makes no Secret name")
	assert.Contains(t, out, "a part of its Secret's name has 64 characters")
	assert.Contains(t, out, "the expression reads a field that is absent from the values, at 1:5")
}

func TestACheckFailsExactlyWhenSomethingIsWrongWithADefinition(t *testing.T) {
	const definition = "apiVersion: cozystack.io/v1alpha1\nkind: ApplicationDefinition\nmetadata: {name: a}\nspec: {application: {kind: A, openAPISchema: '{}'}, credentials: {format: {name: sha256}, accounts: [{kind: ValuesMap, path: users}]}}\n"
	file := func(name, content string) string {
		path := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
		return path
	}
	f := func(want, stdin string, arguments ...string) {
		t.Helper()
		_, err := runDefinitions(t, stdin, arguments...)
		if want == "" {
			require.NoError(t, err, "%v", arguments)
			return
		}
		require.ErrorContains(t, err, want, "%v", arguments)
	}
	good := file("good.yaml", definition)
	f("", definition, "-")
	f("", "", good, file("other.yaml", strings.Replace(definition, "kind: A,", "kind: B,", 1)))
	f("problems found: 2", definition, good, "-") // one kind, two definitions
	f("", `{"apiVersion": "v1", "kind": "List", "items": [{"apiVersion": "cozystack.io/v1alpha1", "kind": "ApplicationDefinition", "metadata": {"name": "a"},`+
		`"spec": {"application": {"kind": "A", "openAPISchema": "{}"}, "credentials": {"format": {"name": "scram-sha-256", "parameters": {"iterations": 8192}}, "accounts": [{"kind": "ValuesMap", "path": "users"}]}}}]}`, "-")
	f("no ApplicationDefinition with spec.credentials", "", "-")
	f("no ApplicationDefinition with spec.credentials", "kind: ConfigMap\n", "-")
	f("no ApplicationDefinition with spec.credentials", strings.Replace(definition, "credentials", "credential", 1), "-")
	f("problems found: 1", strings.Replace(definition, "sha256", "rot13", 1), "-")
	notInSchema := strings.Replace(definition, "'{}'", `'{"properties": {"visitors": {"type": "object"}}}'`, 1)
	f("", notInSchema, "-", "--values", file("values.yaml", "users: {app: {}}\n"))
	f("problems found: 1", notInSchema, "-", "--strict")
	many := "users: {" + strings.Join(sandbox.Users(201), ": {}, ") + ": {}}"
	f("problems found: 1", many, good, "--values", "-")
	f("", many, good, "--values", "-", "--accounts-per-application=201")
	f("must contain one YAML document", "users: {a: {}}\n---\nusers: {b: {}}\n", good, "--values", "-")
	f("only once", definition, "-", "--values", "-")
	f("-: document 2: ", definition+"---\n{", "-")
	f("-: document 2: must be an object", definition+"---\n- a\n", "-")
	f("-: document 1: ", strings.Replace(definition, "metadata:", "kind: Twice\nmetadata:", 1), "-")
	f("missing.yaml", definition, "-", filepath.Join(t.TempDir(), "missing.yaml"))
	f("problems found: 1", "", good, "--values", file("values.yaml", "users: [app]\n"))
	f("problems found: 1", strings.Replace(definition, "accounts:", "valuesPath: '_hashes.{username}', accounts:", 1), "-", "--values", file("values.yaml", "users: {app: {}}\n_hashes: {app: x}\n"))
	f("", "", good, "--values", file("values.yaml", ""))
	f("--values", "", good, "--values", filepath.Join(t.TempDir(), "missing.yaml"))
	f("must be an object", "", good, "--values", file("values.yaml", "- hunter2\n"))
	f("line 2: duplicate key", "", good, "--values", file("values.yaml", "hunter2: 1\nhunter2: 2\n"))
	f("only the spec.values of the HelmRelease", "", good, "--values",
		file("values.yaml", "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nspec: {values: {users: {}}}\n"))
	f("only the spec of the Postgres", "", good, "--values", file("values.yaml", "apiVersion: apps.cozystack.io/v1alpha1\nkind: Postgres\nspec: {users: {}}\n"))
	f("name the files", "")
	f("--cluster", "", "--cluster", good)
	f("--cluster", "", "--cluster", "--values", good)
	f("--kubeconfig", "", "--cluster", "--kubeconfig", filepath.Join(t.TempDir(), "missing"))
}

func TestADefinitionToStartFromPassesItsCheck(t *testing.T) {
	initial := func(arguments ...string) (string, error) {
		return program.Output(t, append([]string{"definitions", "init"}, arguments...)...)
	}
	values := filepath.Join(t.TempDir(), "values.yaml")
	require.NoError(t, os.WriteFile(values, []byte("senders: {app: {}}\n"), 0o600))
	for _, name := range format.Names() {
		start, err := initial("MailRelay", "--users", "senders", "--format", name)
		require.NoError(t, err)
		for _, text := range []string{start, strings.Replace(start, "# valuesPath", "valuesPath", 1)} {
			out, err := runDefinitions(t, text, "-", "--values", values)
			require.NoError(t, err, out)
			assert.Regexp(t, `MailRelay\s+tenant-example\s+mailrelay-example\s+app\s+app\s+mailrelay-example.app.account\s+\S+\s+served`, out)
		}
	}
	for want, arguments := range map[string][]string{
		"--format must say how the engine stores a password: apr1, bcrypt": {"MailRelay"},
		"KIND must be a word like MailRelay":                               {"mail relay", "--format", "bcrypt"},
		"--users must be the name of a value":                              {"MailRelay", "--format", "bcrypt", "--users", `a": {}, "b`},
	} {
		_, err := initial(arguments...)
		require.ErrorContains(t, err, want)
	}
}

func TestWhatATerminalWouldActOnIsNotPrinted(t *testing.T) {
	values := filepath.Join(t.TempDir(), "values.yaml")
	require.NoError(t, os.WriteFile(values, []byte("users: {\"a\\e[31m\": {}, \"b\\u202e\": {}}\n"), 0o600))
	out, err := runDefinitions(t, definitionsFile(t, "kinds.yaml"), "-", "--values", values)
	require.Error(t, err)
	assert.NotContains(t, out, "\x1b")
	assert.NotContains(t, out, "\u202e")
}

func TestACheckOfAClusterLooksAtAllItsDefinitionsAndApplications(t *testing.T) {
	need.Sandbox(t)
	servers, err := sandbox.Start(t.Context(), sandbox.Options{Apiservers: 1})
	require.NoError(t, err, "the real servers are needed: make tools")
	t.Cleanup(func() { require.NoError(t, servers.Stop()) })
	require.NoError(t, servers.LayDefinition(t.Context()))
	require.NoError(t, servers.InstallDefinition(t.Context(), "Redis", nil))
	require.NoError(t, servers.InstallDefinition(t.Context(), "Wiki", map[string]any{"format": map[string]any{"name": "rot13"}}))
	const elsewhere = "tenant-elsewhere" // a namespace that is not enrolled
	require.NoError(t, servers.AddNamespace(t.Context(), elsewhere))
	for namespace, users := range map[string]map[string]any{
		sandbox.TenantAcme: {"Bob.Smith": nil, "app": nil},
		elsewhere:          {"app": nil},
	} {
		_, err := servers.InstallRelease(t.Context(), namespace, "Postgres", "orders", map[string]any{"users": users})
		require.NoError(t, err)
	}
	_, err = servers.InstallRelease(t.Context(), sandbox.TenantAcme, "Postgres", "broken", map[string]any{"users": []any{"app"}})
	require.NoError(t, err)
	_, err = servers.Apply(t.Context(), elsewhere, sandbox.AccountSet("Postgres", "shop", "blue"))
	require.NoError(t, err)
	taken := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: "postgres-orders.bob-smith.account", Labels: map[string]string{accountsecret.Label: "true"}},
		Type:       corev1.SecretTypeBasicAuth, StringData: map[string]string{"username": "bob-smith", "password": "x"},
	}
	_, err = servers.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme).Create(t.Context(), taken, metav1.CreateOptions{})
	require.NoError(t, err)

	out, err := runDefinitions(t, "", "--cluster", "--kubeconfig", servers.Kubeconfig(sandbox.ClusterAdmin, 0))
	require.EqualError(t, err, "problems found: 3")
	assert.Regexp(t, `Redis\s+redis\s+<none>\s+no spec.credentials`, out)
	assert.Regexp(t, `Wiki\s+wiki\s+<none>\s+not served: spec.credentials.format.name: Unsupported value: "rot13"`, out)
	assert.Regexp(t, `Postgres\s+tenant-acme\s+postgres-broken\s+<none>\s+<none>\s+<none>\s+<none>\s+the accounts are not known: spec.credentials.accounts\[0\]: the value at users must be a map`, out)
	assert.Regexp(t, `Postgres\s+tenant-acme\s+postgres-orders\s+app\s+app\s+postgres-orders.app.account\s+<none>\s+served`, out)
	assert.Regexp(t, `Postgres\s+tenant-acme\s+postgres-orders\s+Bob.Smith\s+Bob.Smith\s+<none>\s+<none>\s+refused: .*the Secret of its name holds another username`, out)
	assert.Regexp(t, `Postgres\s+tenant-elsewhere\s+postgres-orders\s+app\s+app\s+postgres-orders.app.account\s+<none>\s+served`, out)
	assert.Regexp(t, `shop.blue.account\s+<none>\s+served`, out)
	assert.NotContains(t, out, "note:")

	_, err = runDefinitions(t, "", "--cluster", "--kubeconfig", servers.Kubeconfig("jane", 0))
	require.ErrorContains(t, err, "list applicationdefinitions")
}

func TestTheReadyMadeDefinitionsPassTheStrictCheck(t *testing.T) {
	files, err := filepath.Glob("../../../deploy/definitions/*.yaml")
	require.NoError(t, err)
	out, err := runDefinitions(t, "users: {blue: {}}", append(files, "--strict", "--values", "-", "--release", "orders")...)
	require.NoError(t, err, out)
	assert.Equal(t, len(files), strings.Count(out, "orders.blue.account"))
}

func TestDefinitionsCheckCallsWebhooksOnRequestAndPrintsJSON(t *testing.T) {
	hook := webhooktest.Serve(t, webhook.Account{Name: "bot"})
	reference, err := json.Marshal(hook.Reference(5))
	require.NoError(t, err)
	manifest := strings.ReplaceAll(`{apiVersion: cozystack.io/v1alpha1, kind: ApplicationDefinition, metadata: {name: a}, spec: {
  application: {kind: A, openAPISchema: "{}"},
  credentials: {format: {kind: Webhook, name: own, webhook: HOOK}, accounts: [{kind: Webhook, webhook: HOOK}]}}}`, "HOOK", string(reference))
	_, err = runDefinitions(t, manifest, "-", "--release=r")
	require.NoError(t, err)
	assert.Empty(t, hook.Asked())

	out, err := runDefinitions(t, manifest, "-", "--release=r", "--ask-webhooks", "--namespace=shop", "-o", "json")
	require.NoError(t, err)
	assert.Len(t, hook.Shown(), 1)
	assert.JSONEq(t, `{"problems": 0, "definitions": [{"name": "a", "kind": "A", "from": "-", "hasBlock": true,
		"format": {"name": "own", "kind": "Webhook", "shape": "<what the webhook answers>"},
		"applications": [{"namespace": "shop", "release": "r", "accounts": [
			{"name": "bot", "username": "bot", "served": true, "credential": "r.bot", "secret": "r.bot.account"}]}]}]}`,
		out[strings.Index(out, "{"):]) // after the deprecation notices
}

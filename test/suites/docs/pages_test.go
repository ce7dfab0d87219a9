package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// installed is set when mintlog runs as the quickstart has it, with its definitions and its tenant.
var (
	install   sync.Once
	installed bool
)

// quickstart installs mintlog once, and enrolls the sandbox's tenants.
func quickstart(t *testing.T) {
	t.Helper()
	useCluster(t)
	install.Do(func() {
		installExample(t)
		out, err := tool(t, sandbox.ClusterAdmin, "mintlog", "enroll", sandbox.TenantRootNamespace, sandbox.TenantAcme, sandbox.TenantBeta)
		require.NoError(t, err, out)
		require.NoError(t, cluster.AwaitFirstSight(t.Context(), "Postgres"))
		layApplication(t, sandbox.TenantAcme, "orders")
		layApplication(t, sandbox.TenantBeta, "orders")
		require.NoError(t, cluster.AwaitAccounts(t.Context(), sandbox.TenantAcme, len(logins)))
		require.NoError(t, cluster.AwaitAccounts(t.Context(), sandbox.TenantBeta, len(logins)))
		caughtUp(t, sandbox.TenantAcme)
		caughtUp(t, sandbox.TenantBeta)
		installed = true
	})
	require.True(t, installed, "the quickstart failed, and everything else stands on it")
}

// installExample installs the chart with the quickstart's values and tenant, and mints a password as jane.
func installExample(t *testing.T) {
	t.Helper()
	const examples = "deploy/examples/quickstart/"
	admin := openShell(t, environment(t, sandbox.ClusterAdmin)...)
	admin.must(t, "kubectl apply -f "+examples+"tenant.yaml")
	admin.must(t, "helm upgrade --install mintlog deploy/chart/mintlog --namespace mintlog --create-namespace --values "+examples+"values.yaml")
	startPod(t)
	admin.must(t, "kubectl apply -f "+examples+"accountset.yaml")
	admin.must(t, "kubectl wait accountset/orders --namespace tenant-demo --for condition=Ready --timeout 2m")
	caughtUp(t, "tenant-demo")
	admin.must(t, "kubectl credentials mint orders.app --namespace tenant-demo --as jane")
	admin.await(t, "mintlog who orders.app --namespace tenant-demo --by jane -o json | grep Signed")
}

// tool runs one of the binaries as a person, and returns what it printed.
func tool(t *testing.T, person, name string, arguments ...string) (string, error) {
	t.Helper()
	c := exec.CommandContext(t.Context(), filepath.Join(root, "bin", name), arguments...)
	c.Env, c.Dir = environment(t, person), root
	out, err := c.CombinedOutput()
	return redacted(string(out)), err
}

func TestThePagesDoWhatTheyShow(t *testing.T) {
	quickstart(t)
	for _, page := range []struct { // inPlace is of the blocks that are not run: what stands for them
		name, person string
		inPlace      map[string]func()
	}{
		{"README.md", sandbox.ClusterAdmin, map[string]func(){"git clone": nil, "go install": nil}},
		{"docs/tutorials/find-who-read-a-secret.md", sandbox.ClusterAdmin, map[string]func(){"git clone": nil}}, // test/suites/install does
		{"docs/guides/give-a-team-access.md", sandbox.ClusterAdmin, nil},
		{"docs/guides/mint-a-password.md", sandbox.Jane, map[string]func(){"kubectl credentials wait": nil}}, // there is no engine; test/suites/engines waits for real ones
		{"docs/reference/kubectl-plugin.md", sandbox.Jane, map[string]func(){
			"kubectl credentials wait": nil, // as above
			"ln -s \"$(command":        nil,
		}},
		{"docs/guides/temporary-access.md", sandbox.Jane, map[string]func(){"kubectl apply": nil}}, // there is no kubelet
		{"docs/guides/declare-accounts.md", sandbox.ClusterAdmin, nil},
		{"docs/guides/back-up-and-restore.md", sandbox.ClusterAdmin, map[string]func(){
			"etcdutl snapshot restore": nil, // test/suites/ha takes etcd back
			"curl -fsS -X POST":        nil, // projector/verify runs this block and the next ones
			"mv \"$DATA":               nil,
		}},
		{"docs/guides/recover-from-a-loss.md", sandbox.ClusterAdmin, map[string]func(){
			"kubectl --namespace mintlog patch daemonset": nil, // there is no kubelet
			"kubectl delete jobs":                         nil, // test/suites/cluster replaces the volume
			"mintlog replay":                              nil,
			"helm upgrade":                                nil, // test/suites/cluster replaces a key
			"mintlog gaps accept":                         nil, // projector/verify runs these blocks
		}},
		{"docs/explanation/security-model.md", sandbox.ClusterAdmin, map[string]func(){"kubectl apply": nil}}, // test/suites/cluster/rotation runs it after the tutorial
		{"docs/guides/mint-from-ci.md", sandbox.ClusterAdmin, map[string]func(){"kubectl config view": nil}},  // it prints a whole certificate
	} {
		t.Run(page.name, func(t *testing.T) {
			if page.person == sandbox.Jane {
				layOrders(t)
			}
			terminal := openShell(t, environment(t, page.person)...)
			namespace := sandbox.TenantAcme
			if page.name == "docs/guides/declare-accounts.md" {
				namespace = "finance"
			}
			follow(t, page.name, namespace, terminal, page.inPlace)
			if page.name == "docs/guides/declare-accounts.md" { // it deletes billing, whose Secrets must not disappear during a later page
				wait.True(t, func() bool {
					names, err := cluster.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "get", "secrets", "-n", namespace, "-o", "name")
					return err == nil && !strings.Contains(names, "secret/billing.")
				}, "the Secrets of the AccountSet billing still exist")
			}
		})
	}
}

// layOrders lays jane's application orders, anew if it is there: nobody has a password of its accounts.
func layOrders(t *testing.T) {
	t.Helper()
	require.NoError(t, cluster.DeleteRelease(t.Context(), sandbox.TenantAcme, "postgres-orders"))
	secrets := cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme)
	wait.True(t, func() bool { // the garbage collector takes them
		left, err := secrets.List(t.Context(), metav1.ListOptions{LabelSelector: "credentials.cozystack.io/account=true"})
		return err == nil && len(left.Items) == 0
	})
	layApplication(t, sandbox.TenantAcme, "orders")
	require.NoError(t, cluster.AwaitAccounts(t.Context(), sandbox.TenantAcme, len(logins)))
}

// logins are the accounts of each application.
var logins = map[string]any{"app": map[string]any{}, "Report.Reader": map[string]any{}, "blue": map[string]any{}, "green": map[string]any{}, "oncall": map[string]any{}}

func layApplication(t *testing.T, namespace, name string) {
	t.Helper()
	_, err := cluster.InstallRelease(t.Context(), namespace, "Postgres", name, map[string]any{"users": logins})
	require.NoError(t, err)
}

// ours are files and folders that a page names by their path from the top folder.
var ours = regexp.MustCompile(`(?:\bdeploy|\./cmd)/[A-Za-z0-9_./-]*[A-Za-z0-9]`)

func TestThePagesLinkToWhatIsThere(t *testing.T) {
	all := pages(t)
	for page, text := range all {
		for _, target := range links(text) {
			path := page
			if target.file != "" {
				path = filepath.Join(filepath.Dir(page), target.file)
			}
			_, err := os.Stat(filepath.Join(root, path))
			assert.NoError(t, err, "%s links to %s", page, path)
			if target.section != "" {
				assert.Contains(t, sections(all[path]), target.section, "%s links to a section of %s", page, path)
			}
		}
		for _, path := range ours.FindAllString(text, -1) {
			if strings.HasPrefix(path, "deploy/mintlog") || path == "deploy/orders" || path == "deploy/NAME" { // kubectl's word for a Deployment
				continue
			}
			_, err := os.Stat(filepath.Join(root, path))
			assert.NoError(t, err, "%s names %s", page, path)
		}
	}
}

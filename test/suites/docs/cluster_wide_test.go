package docs

import (
	"testing"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// TestClusterWidePages has the pages whose output describes the whole installation. The name of this file makes it run
// before the tests that add namespaces and accounts.
func TestClusterWidePages(t *testing.T) {
	quickstart(t)
	admin := openShell(t, environment(t, sandbox.ClusterAdmin)...)
	t.Run("add a kind", func(t *testing.T) {
		follow(t, "docs/guides/add-a-kind.md", sandbox.TenantAcme, admin, nil)
	})
	t.Run("install", func(t *testing.T) {
		follow(t, "docs/guides/install.md", sandbox.TenantAcme, admin, map[string]func(){
			"make build release":                nil, // there is no registry; deploy/release tests the archive
			"kubectl create namespace":          nil, // test/suites/cluster installs
			"mintlog enroll tenant-acme":        nil, // the guide "Declare accounts" runs it
			"mintlog enrolled":                  nil, // test/suites/cluster uninstalls
			"mintlog doctor":                    nil, // test/suites/cluster/rotation compares its output in pods
			"kubectl create clusterrolebinding": nil, // test/suites/e2e binds the role
		})
	})
	t.Run("verify the archive", func(t *testing.T) {
		admin.await(t, "mintlog verify --strict")
		admin.must(t, `cd && kubectl get configmap mintlog-seals --namespace mintlog -o jsonpath='{.data.public-keys}' > public-keys`)
		admin.await(t, `curl -fsS "$MINTLOG_VICTORIALOGS/select/logsql/query" -d 'query={log_source=~"audit_log|mintlog_seal|mintlog_watermark"}' > rows.json &&
			mintlog verify --strict --export rows.json --public-key "$(cat public-keys)"`)
		admin.must(t, `sed 's/"jane"/"olga"/' rows.json > edited.json`)
		follow(t, "docs/guides/verify-the-archive.md", sandbox.TenantAcme, admin, map[string]func(){
			"openssl genpkey": nil, // a new key needs a restart; test/robustness rotates the key
			"leaked=":         nil, // the later pages need this key
		})
	})
}

package docs

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// TestIncidentGuides starts with a password of noor's that an administrator has replaced in her name.
func TestIncidentGuides(t *testing.T) {
	quickstart(t)
	const namespace = "payments"
	const mint = "kubectl credentials mint invoices.app -n payments --yes"
	require.NoError(t, cluster.AddUser("noor"))
	admin, noor := openShell(t, environment(t, sandbox.ClusterAdmin)...), openShell(t, environment(t, "noor")...)
	admin.must(t, "kubectl create namespace payments && mintlog enroll payments")
	for _, role := range []string{"mintlog-credentials-view", "mintlog-credentials-admin"} {
		admin.must(t, "kubectl create rolebinding "+role+" -n payments --user noor --clusterrole "+role)
	}
	_, err := cluster.ApplyAccountSet(t.Context(), namespace, "Postgres", "invoices", "app")
	require.NoError(t, err)
	require.NoError(t, cluster.AwaitAccounts(t.Context(), namespace, 1))
	caughtUp(t, namespace)
	noor.await(t, mint+" --dry-run=server")
	noor.must(t, mint)
	caughtUp(t, namespace)
	admin.must(t, mint+" --as noor")

	t.Run("find who changed a password", func(t *testing.T) {
		follow(t, "docs/guides/find-who-changed-a-password.md", namespace, admin, map[string]func(){"jq -r": nil}) // test/suites/attribution runs it
	})
	t.Run("fix a failed login", func(t *testing.T) {
		follow(t, "docs/guides/fix-a-failed-login.md", namespace, noor, nil)
	})
	t.Run("respond to a leak", func(t *testing.T) {
		follow(t, "docs/guides/respond-to-a-leak.md", namespace, noor, map[string]func(){
			"kubectl credentials wait": nil, // test/suites/engines waits for real databases
			"primary=":                 nil, // test/suites/cluster/rotation has the database and its clients
		})
	})
}

//go:build cluster

package rotation

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const acrossGuide guide = "rotate-across-namespaces"

// TestClientInAnotherNamespace follows that guide for a client that reads a copy of the owner's Secret.
func TestClientInAnotherNamespace(t *testing.T) {
	n := node.Start(t)
	install(t, n)
	const cluster = "{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: orders, namespace: shop}, spec: {instances: 1, storage: {size: 1Gi}}}"
	n.Run(t, "kubectl apply -f - <<<'"+cluster+"'; kubectl -n shop wait --for=condition=Ready --timeout=9m clusters.postgresql.cnpg.io/orders")
	save := func(namespace, secret string) {
		n.Run(t, strings.NewReplacer("-n shop", "-n "+namespace, "orders-db", secret).Replace(saveLogin))
	}
	query := strings.Replace(psql, "-d orders", "-d app", 1)
	save("shop", "orders-app")
	n.Eventually(t, query+"'CREATE TABLE writes (login text DEFAULT session_user)'")
	n.Run(t, `kubectl create namespace apps; . ~/login
		kubectl -n apps create secret generic orders-app --from-literal username=app --from-file password=<(printf %s "$PGPASSWORD")`)
	deploy := func(secret string) {
		client := strings.NewReplacer("namespace: shop", "namespace: apps", "orders-db", secret, "value: orders}", "value: app}").Replace(deployment)
		n.Run(t, "kubectl apply -f - <<'END'\n"+client+"\nEND\nkubectl -n apps rollout status deploy/orders --timeout 3m")
	}
	// ends requires that an action ends the password in the client's Secret.
	ends := func(username string, action func() string) {
		t.Helper()
		save("apps", "orders-db")
		require.Equal(t, username, n.Run(t, query+"'SELECT session_user'"))
		t.Log(action())
		_, err := n.Try(query + "'SELECT 1'")
		require.ErrorContains(t, err, "password authentication failed")
	}
	deploy("orders-app")

	adopt := acrossGuide.command(t, "adopt cluster/orders") + " --yes 2>&1"
	t.Log(n.Run(t, adopt))
	n.Run(t, `kubectl -n shop patch cronjob orders-rotation -p '{"spec": {"suspend": true}}'`) // only the test starts Jobs
	n.Run(t, "kubectl -n shop apply --dry-run=server -f deploy/examples/rotation/networkpolicy.yaml")
	ends("blue", func() string { return runCopy(t, n, "orders-rotation", "first", "1s") })
	assert.Contains(t, n.Run(t, "kubectl -n shop get pods -l mintlog.github.io/rotates=orders -o name"), "pod/first")
	for _, request := range []string{"-n shop get secret/orders-db", "-n shop list pods", "-n apps get secret/orders-app", "-n apps create secrets"} {
		assert.Equal(t, "no", n.Run(t, "kubectl auth can-i "+request+" --as "+rotationJob+" || true"), request)
	}

	deploy("orders-db") // the edited manifest is applied again, and the copy is no longer needed
	n.Run(t, "kubectl apply -f - <<<'"+cluster+"'; kubectl -n apps delete secret orders-app")
	assert.Contains(t, n.Run(t, adopt), "Nothing to do")
	ends("green", func() string {
		procedure := replace(t, leakProcedure(t), "--to-secret orders-db", "--to-secret orders-db --target-namespace apps")
		require.Contains(t, procedure, acrossGuide.command(t, "--leaked"))
		return n.Run(t, "exec 2>&1\n"+procedure)
	})
	ends("blue", func() string { return runCopy(t, n, "orders-rotation", "second", "1s") })

	// The example for another cluster, which here is this one under another address.
	n.Run(t, `kubectl config set-context east --cluster "$(kubectl config get-clusters | tail -n1)" --user "$(kubectl config get-users | tail -n1)"
		kubectl -n shop delete cronjob orders-rotation; kubectl -n apps delete role,rolebinding -l mintlog.github.io/rotates=shop.orders
		kubectl -n apps annotate secret orders-db mintlog.github.io/switch-`)
	n.Run(t, adoptedLogins.Replace(acrossGuide.block(t, "sh", "accountset orders")))
	n.Run(t, replace(t, acrossGuide.block(t, "sh", "target.yaml"), "east.example.org:6443", "kubernetes.default.svc"))
	n.Run(t, "sed 's/--database=orders/--database=app/; s/orders[.]orders-/orders./g' deploy/examples/rotation/other-cluster/cronjob.yaml | kubectl apply -n shop -f -")
	ends("green", func() string { return runCopy(t, n, "orders-rotation", "east", "1s") })

	n.Run(t, "kubectl -n apps delete deploy/orders --cascade=foreground")
	attempts := n.Run(t, "cat "+results+"/attempts") + "\n"
	assert.Empty(t, strings.ReplaceAll(attempts, "ok\n", ""), "failed queries")
	t.Logf("%d queries", strings.Count(attempts, "ok\n"))
}

//go:build cluster

package rotation

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

// exportJob is a client that cannot be restarted. It keeps its results apart from those of the Deployments.
const exportJob = `
apiVersion: batch/v1
kind: Job
metadata: {name: export, namespace: shop}
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: writer
          image: localhost/writer:1
          env:
            - {name: PGHOST, value: orders-rw.shop.svc.cluster.local.}
            - {name: PGDATABASE, value: orders}
            - {name: PGSSLMODE, value: disable}
            - {name: PGUSER, valueFrom: {secretKeyRef: {name: orders-db, key: username}}}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: orders-db, key: password}}}
          volumeMounts: [{name: results, mountPath: /results}]
      volumes: [{name: results, hostPath: {path: ` + results + `/job, type: DirectoryOrCreate}}]`

// exampleLogins adapts commands for adopt's logins to those of the examples, and adoptedLogins does the reverse.
var (
	exampleLogins = strings.NewReplacer("orders.blue", "orders.orders-blue", "orders.green", "orders.orders-green", "'green'", "'orders_green'")
	adoptedLogins = strings.NewReplacer("orders.orders-", "orders.")
)

func leakProcedure(t *testing.T) string {
	t.Helper()
	return leakGuide.block(t, "sh", "--leaked orders.green")
}

func TestLeakedPassword(t *testing.T) {
	n := node.Start(t)
	followGuide(t, n)

	// leakGreen requires that the procedure ends the Secret's password, and that no restartable client notices.
	leakGreen := func(t *testing.T) string {
		n.Run(t, saveLogin)
		require.Equal(t, "orders_green", n.Run(t, psql+"'SELECT session_user'"))
		output := n.Run(t, "exec 2>&1\n"+exampleLogins.Replace(leakProcedure(t)))
		t.Log(output)
		require.Equal(t, 2, strings.Count(output, "The leaked password of orders.orders-green is revoked"))
		_, err := n.Try(psql + "'SELECT 1'")
		require.ErrorContains(t, err, "password authentication failed")
		n.Run(t, saveLogin)
		require.Equal(t, "orders_blue", n.Run(t, psql+"'SELECT session_user'"))
		return output
	}

	t.Run("after a switch that timed out", func(t *testing.T) {
		n.Apply(t, strings.NewReplacer("{name: orders, namespace", "{name: unschedulable, namespace", "app: orders", "app: unschedulable",
			"      containers:", "      nodeSelector: {absent: label}\n      containers:").Replace(deployment))
		n.Eventually(t, "kubectl -n shop get pods -l app=unschedulable -o jsonpath='{.items[*].status.conditions}' | grep Unschedulable")
		output := n.Run(t, switchOnce+"--restart auto --timeout 60s || echo exit $?")
		t.Log(output)
		for _, want := range []string{"deployment/unschedulable is not healthy", "Wrote orders.orders-green", "exit 7"} {
			require.Contains(t, output, want)
		}
		leakGreen(t)
		n.Run(t, "kubectl -n shop delete deploy/unschedulable --cascade=foreground")
	})
	t.Run("with a running Job", func(t *testing.T) {
		n.Run(t, switchOnce+"--restart auto")
		n.Apply(t, exportJob)
		n.Eventually(t, "grep -q ok "+results+"/job/attempts")
		require.Contains(t, leakGreen(t), "of job/export cannot be restarted")
		n.Eventually(t, "grep -q 'password authentication failed' "+results+"/job/attempts")
		require.Contains(t, n.Run(t, switchOnce+"--restart auto --strict-pods"), "Revoked orders.orders-blue", "the Job's revoked login blocks nothing")
	})

	n.Run(t, "kubectl -n shop delete deploy/orders --cascade=foreground")
	attempts := n.Run(t, "cat "+results+"/attempts") + "\n"
	require.Empty(t, strings.ReplaceAll(attempts, "ok\n", ""), "failed queries")
	require.Greater(t, strings.Count(attempts, "ok\n"), 100)
	t.Logf("%d queries and no failure", strings.Count(attempts, "ok\n"))
}

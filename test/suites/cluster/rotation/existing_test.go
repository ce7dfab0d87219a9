//go:build cluster

package rotation

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	database   = "kubectl -n shop get clusters.postgresql.cnpg.io orders"
	superuser  = `kubectl -n shop exec "$(` + database + ` -o jsonpath='{.status.currentPrimary}')" -c postgres -- psql -XAt -d app -c `
	switchOnce = "kubectl credentials switch -n shop orders.orders-blue orders.orders-green --to-secret orders-db 2>&1 "
)

func TestExistingDatabase(t *testing.T) {
	n := node.Start(t)
	steps := guide("adopt-manually").blocks(t, "sh")
	require.Len(t, steps, 6)
	login := strings.Replace(psql, "-d orders", "-d app", 1)
	client := strings.NewReplacer("- name: writer", "- name: orders", "value: orders}", "value: app}").Replace(deployment)

	install(t, n)
	n.Apply(t, "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: orders, namespace: shop}\nspec: {instances: 2, storage: {size: 1Gi}}")
	n.Run(t, "kubectl -n shop wait --for=jsonpath='{.status.readyInstances}'=2 --timeout=9m clusters.postgresql.cnpg.io/orders")
	n.Eventually(t, superuser+`"SELECT state FROM pg_stat_replication" | grep streaming`)
	n.Run(t, strings.Replace(saveLogin, "orders-db", "orders-app", 1))
	n.Eventually(t, login+"'CREATE TABLE writes (login text DEFAULT session_user)'")
	n.Apply(t, strings.ReplaceAll(client, "orders-db", "orders-app"))
	n.Run(t, "kubectl -n shop rollout status deploy/orders --timeout 3m")

	noFailures := func(after string) int {
		t.Helper()
		attempts := n.Run(t, "cat "+results+"/attempts") + "\n"
		require.Empty(t, strings.ReplaceAll(attempts, "ok\n", ""), "failed queries after %s", after)
		t.Logf("%d queries and no failure after %s", strings.Count(attempts, "ok\n"), after)
		return strings.Count(attempts, "ok\n")
	}
	for _, step := range steps {
		t.Log(n.Run(t, "exec 2>&1\n"+step))
	}
	n.Run(t, `kubectl -n shop patch cronjob orders-rotation -p '{"spec": {"suspend": true}}'`) // only the test starts Jobs
	n.Eventually(t, "("+login+"'SELECT 1' 2>&1 || true) | grep 'pg_hba.conf rejects connection'")
	require.Contains(t, runJob(t, n, "not-due"), "Nothing to do")
	noFailures("the guide")

	n.Run(t, saveLogin)
	n.Run(t, `echo "{\"data\": $(kubectl -n shop get secret orders-db -o jsonpath='{.data}')}" > ~/saved`)
	session := n.Command(t.Context(), login+`"SET ROLE NONE" -c "SELECT pg_sleep(600)"`)
	require.NoError(t, session.Start())
	n.Eventually(t, superuser+`"SELECT usename FROM pg_stat_activity WHERE wait_event = 'PgSleep'" | grep orders_green`)
	t.Log(n.Run(t, "exec 2>&1\n"+exampleLogins.Replace(leakProcedure(t))))
	require.Error(t, session.Wait(), "the leaked session is terminated")
	noFailures("the leak")

	n.Apply(t, strings.NewReplacer("{name: orders, namespace", "{name: reports, namespace", "app: orders", "app: reports").Replace(client))
	n.Run(t, "kubectl -n shop rollout status deploy/reports --timeout 3m")
	_, err := n.Try(switchOnce + "--restart deploy/orders")
	require.ErrorContains(t, err, "of deployment/reports")
	n.Run(t, "kubectl -n shop delete deploy/reports --cascade=foreground")
	noFailures("the unlisted client")

	n.Run(t, "kubectl -n shop patch secret orders-db --patch-file ~/saved")
	require.Contains(t, runJob(t, n, "reverted"), "was reverted")
	noFailures("the revert")

	n.Run(t, `kubectl -n shop delete accountset orders
		kubectl -n shop wait --for=delete secret/orders.orders-blue.account secret/orders.orders-green.account
		kubectl apply -n shop -f deploy/examples/rotation/accountset.yaml
		kubectl -n shop wait --for=create secret/orders.orders-blue.account`)
	n.Eventually(t, "kubectl -n shop get accountset orders | grep MintRequired")
	n.Eventually(t, "kubectl credentials -n shop wait orders.orders-blue --for applied")
	require.Contains(t, runJob(t, n, "reapplied"), "Revoked orders.orders-green")
	n.Run(t, "kubectl -n shop wait --for=condition=Ready accountset/orders")

	n.Run(t, "kubectl -n shop delete deploy/orders --cascade=foreground")
	queries := noFailures("the re-applied AccountSet")
	assert.Equal(t, strconv.Itoa(queries)+"|3", n.Run(t, superuser+"'SELECT count(*), count(DISTINCT login) FROM writes'"))

	t.Run("failover to a lagging replica", func(t *testing.T) { failOver(t, n, login) })
}

// failOver loses the revoke of a DatabaseRole's password.
func failOver(t *testing.T, n *node.Node, login string) {
	n.Run(t, "kubectl apply -f deploy/definitions/postgresrole.yaml; mintlog enroll shop --accounts extra.reader --add")
	n.Apply(t, `
apiVersion: mintlog.github.io/v1alpha1
kind: AccountSet
metadata: {name: extra, namespace: shop}
spec: {kind: PostgresRole, users: {reader: {}}}`)
	n.Run(t, "kubectl -n shop wait --for=condition=Ready accountset/extra")
	n.Apply(t, `
apiVersion: postgresql.cnpg.io/v1
kind: DatabaseRole
metadata: {name: extra-reader, namespace: shop}
spec: {cluster: {name: orders}, name: reader, login: true, passwordSecret: {name: extra.reader.account}}`)
	const applied = "kubectl credentials -n shop wait extra.reader --for applied"
	n.Run(t, `echo "export PGUSER=reader PGPASSWORD=$(kubectl credentials -n shop mint extra.reader)" > ~/login; `+applied)
	n.Eventually(t, "kubectl -n shop exec orders-2 -c postgres -- psql -XAt -c 'TABLE pg_roles' | grep ^reader")
	n.Run(t, login+"'SELECT 1'")

	n.Run(t, `kubectl -n shop annotate clusters.postgresql.cnpg.io orders 'cnpg.io/fencedInstances=["orders-2"]'`)
	n.Eventually(t, superuser+"'SELECT count(*) FROM pg_stat_replication' | grep -x 0")
	n.Run(t, "kubectl credentials -n shop revoke --yes extra.reader; kubectl credentials -n shop wait extra.reader --for attributed; "+applied)
	n.Run(t, `kubectl -n shop delete pvc orders-1 --wait=false
		kubectl -n shop delete pod orders-1 --grace-period=1
		kubectl -n shop annotate clusters.postgresql.cnpg.io orders cnpg.io/fencedInstances-`)
	n.Eventually(t, database+" -o jsonpath='{.status.currentPrimary}' | grep orders-2")
	n.Eventually(t, login+"'SELECT 1'") // the revoked password
	n.Eventually(t, "kubectl -n shop get credential extra.reader -o jsonpath='{.status.engine}' | grep 'not known to be applied'")

	n.Run(t, "kubectl -n shop annotate secret extra.reader.account reapply=1; "+applied)
	_, err := n.Try(login + "'SELECT 1'")
	require.ErrorContains(t, err, "password authentication failed")
}

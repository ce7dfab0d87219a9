//go:build cluster

package rotation

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	adoptOrders  = "kubectl credentials adopt cluster/orders -n shop --every 30d 2>&1 "
	adoptBilling = "kubectl credentials adopt cluster/billing -n shop --every 30d 2>&1 "

	// nightly never starts by itself. It takes a URI from the owner's Secret.
	nightly = `
apiVersion: batch/v1
kind: CronJob
metadata: {name: nightly, namespace: shop}
spec:
  schedule: "0 0 1 1 *"
  suspend: true
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: report
              image: IMAGE
              command: [psql, -XAtw, $(URI), -c, "SELECT session_user, current_user, current_setting('search_path'), count(*) > 0 FROM writes"]
              env: [{name: URI, valueFrom: {secretKeyRef: {name: billing-app, key: uri}}}]`

	// intern may read everything and run psql, and may write nothing.
	intern = `kubectl create clusterrole reader --verb get,list --resource '*.*'
		kubectl create clusterrolebinding reader --clusterrole reader --user intern
		kubectl -n shop create role exec --verb create --resource pods/exec
		kubectl -n shop create rolebinding exec --role exec --user intern`
)

func TestAdopt(t *testing.T) {
	n := node.Start(t)
	disable, wayBack := adoptionGuide(t, n)
	sql := func(cluster, statement string) string {
		return fmt.Sprintf("kubectl -n shop exec %s-1 -c postgres -- psql -XAt -d app -c %q", cluster, statement)
	}
	// snapshot changes with every write to an object that adopt can change.
	snapshot := func() string {
		return n.Run(t, `kubectl -n shop get deploy,cronjob,accountset,clusters.postgresql.cnpg.io -o jsonpath='{range .items[*]}{.metadata.name}={.metadata.generation} {end}'
			kubectl -n shop get role,rolebinding,serviceaccount -o jsonpath='{range .items[*]}{.metadata.name}={.metadata.resourceVersion} {end}'
			kubectl -n shop get secret -o jsonpath='{range .items[*]}{.metadata.name}={.data}{end}' | sha256sum`)
	}
	refused := func(command string, code int, reason string) {
		t.Helper()
		before := snapshot()
		_, err := n.Try(command)
		if assert.ErrorContains(t, err, fmt.Sprint("exit status ", code)) {
			assert.ErrorContains(t, err, reason)
		}
		assert.Equal(t, before, snapshot(), "%s changed something", command)
	}

	install(t, n)
	n.Apply(t, `
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders, namespace: shop}
spec: {instances: 1, storage: {size: 1Gi}}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: billing, namespace: shop}
spec: {instances: 1, storage: {size: 1Gi}, managed: {roles: [{name: auditor}]}}`)
	n.Run(t, "kubectl -n shop wait --for=condition=Ready --timeout=9m clusters.postgresql.cnpg.io --all")
	n.Run(t, sql("billing", "REVOKE CONNECT ON DATABASE app FROM PUBLIC; ALTER ROLE app SET search_path = public, archive"))
	for _, name := range []string{"orders", "billing"} {
		n.Eventually(t, `kubectl -n shop get secret `+name+`-app -o go-template='export PGUSER=app PGPASSWORD={{base64decode .data.password}}' > ~/login
			`+strings.NewReplacer("orders-rw", name+"-rw", "-d orders", "-d app").Replace(psql)+"'CREATE TABLE writes (login text DEFAULT session_user)'")
		n.Apply(t, strings.NewReplacer("orders-db", name+"-app", "value: orders}", "value: app}", "orders", name).Replace(deployment))
	}
	n.Apply(t, strings.NewReplacer("orders-db", "orders-app", "key: username", "key: user",
		"{name: orders, namespace", "{name: idle, namespace", "app: orders", "app: idle", "\nspec:", "\nspec:\n  replicas: 0").Replace(deployment))
	n.Apply(t, strings.Replace(nightly, "IMAGE", n.Run(t, "kubectl -n shop get clusters.postgresql.cnpg.io billing -o jsonpath='{.status.image}'"), 1))
	n.Run(t, "kubectl -n shop rollout status deploy/orders deploy/billing --timeout 3m")
	n.Run(t, intern)

	refused(adoptOrders, 2, "pass --yes")
	refused(adoptOrders+"--yes --as intern", 3, "create on credentials/mint")
	refused(disable, 2, "deployment/idle references secret/orders-app")
	n.Run(t, "kubectl -n shop label deploy/idle kustomize.toolkit.fluxcd.io/name=shop")
	refused(adoptOrders+"--yes", 2, "Flux manages deployment/idle")
	assert.Contains(t, n.Run(t, adoptOrders+"--dry-run -o yaml --as intern"), "kind: CronJob")
	n.Run(t, "kubectl -n shop label deploy/idle kustomize.toolkit.fluxcd.io/name-")

	killed := n.Run(t, `kubectl-credentials adopt cluster/orders -n shop --every 30d --yes 2>~/killed & pid=$!
		until grep -q '] Wait for the rollout of deployment/orders' ~/killed; do kill -0 $pid || { cat ~/killed; exit 1; }; sleep 0.05; done
		kill -KILL $pid; cat ~/killed`)
	t.Log(killed)
	require.NotContains(t, killed, "Done.")
	t.Log(n.Run(t, adoptOrders+"--yes"))
	t.Log(n.Run(t, "kubectl credentials adopt cluster/billing -n shop --prepare --yes 2>&1"))
	t.Log(n.Run(t, adoptBilling+"--yes"))
	n.Run(t, `kubectl -n shop patch cronjob orders-rotation billing-rotation -p '{"spec": {"suspend": true}}'`) // only the test starts Jobs

	before := snapshot()
	assert.Contains(t, n.Run(t, adoptOrders), "Nothing to do")
	assert.Contains(t, n.Run(t, adoptBilling), "Nothing to do")
	assert.Equal(t, before, snapshot())
	assert.Equal(t, "auditor blue green", n.Run(t, "kubectl -n shop get clusters.postgresql.cnpg.io billing -o jsonpath='{.spec.managed.roles[*].name}'"))
	assert.Equal(t, `["idle","orders"]`, n.Run(t, `kubectl -n shop get role orders-rotation -o jsonpath='{.rules[?(@.apiGroups[0]=="apps")].resourceNames}'`))

	for _, name := range []string{"orders", "billing"} {
		t.Log(n.Run(t, "exec 2>&1\n"+strings.ReplaceAll(disable, "orders", name)))
		assert.Equal(t, "{app}", n.Run(t, sql(name, "SELECT user_name FROM pg_hba_file_rules WHERE auth_method = 'reject'")))
		assert.Contains(t, runCopy(t, n, name+"-rotation", name+"-not-due", "30d"), "Nothing to do")
		assert.Contains(t, runCopy(t, n, name+"-rotation", name+"-due", "1s"), "Revoked "+name+".blue")
	}
	assert.Equal(t, "green|app|public, archive|t", runCopy(t, n, "nightly", "nightly", ""))

	t.Log(n.Run(t, "exec 2>&1\n"+wayBack))
	n.Eventually(t, sql("orders", "SELECT login FROM writes ORDER BY ctid DESC LIMIT 1")+" | grep -x app")

	n.Run(t, "kubectl -n shop delete deploy/orders deploy/billing --cascade=foreground")
	attempts := n.Run(t, "cat "+results+"/attempts") + "\n"
	assert.Empty(t, strings.ReplaceAll(attempts, "ok\n", ""), "failed queries")
	rows := 0
	for _, name := range []string{"orders", "billing"} {
		assert.Equal(t, "3", n.Run(t, sql(name, "SELECT count(DISTINCT login) FROM writes")))
		count, err := strconv.Atoi(n.Run(t, sql(name, "SELECT count(*) FROM writes")))
		require.NoError(t, err)
		rows += count
	}
	assert.Equal(t, strings.Count(attempts, "ok\n"), rows)
	t.Logf("%d queries", rows)
}

// adoptionGuide returns the guide's commands that disable the old login, and that return to it.
func adoptionGuide(t *testing.T, n *node.Node) (disable, wayBack string) {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(n.Root, "docs", "guides", "rotate-an-existing-database.md"))
	require.NoError(t, err)
	block := func(heading string) string {
		match := regexp.MustCompile("(?s)\n## " + heading + "\n.*?```sh\n(.*?)```").FindSubmatch(page)
		require.NotNil(t, match, heading)
		return strings.TrimSpace(string(match[1]))
	}
	return block("Disable the old login") + " --yes", block("Return to the old login")
}

// runCopy runs a Job from a CronJob, with another value for --if-older, and returns the log of its first pod, which must succeed.
func runCopy(t *testing.T, n *node.Node, cronJob, name, ifOlder string) string {
	t.Helper()
	n.Run(t, fmt.Sprintf("kubectl -n shop create job --from cronjob/%s %s --dry-run=client -o yaml | sed 's/--if-older=.*/--if-older=%s/' | kubectl create -f -", cronJob, name, ifOlder))
	phase := n.Eventually(t, "kubectl -n shop get pods -l job-name="+name+" -o jsonpath='{.items[*].status.phase}' | grep -E 'Succeeded|Failed'")
	log := n.Run(t, "kubectl -n shop logs --tail=-1 -l job-name="+name)
	require.Equal(t, "Succeeded", phase, log)
	return log
}

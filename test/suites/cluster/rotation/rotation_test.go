//go:build cluster

// Package rotation tests rotation, alone and among the other guides, with real pods, PostgreSQL and the CloudNativePG operator.
package rotation

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	results = "/var/lib/rotation-results"

	deployment = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders, namespace: shop}
spec:
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      containers:
        - name: writer
          image: localhost/writer:1
          env:
            - {name: PGHOST, value: orders-rw.shop.svc.cluster.local.}
            - {name: PGDATABASE, value: orders}
            - {name: PGSSLMODE, value: disable}
            - {name: PGUSER, valueFrom: {secretKeyRef: {name: orders-db, key: username}}}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: orders-db, key: password}}}
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
          volumeMounts: [{name: results, mountPath: /results}]
      volumes: [{name: results, hostPath: {path: ` + results + `, type: DirectoryOrCreate}}]`

	// saveLogin stores the Secret's login for psql, without passing the password through the test's output.
	saveLogin = `kubectl -n shop get secret orders-db -o go-template='export PGUSER={{base64decode .data.username}} PGPASSWORD={{base64decode .data.password}}' > ~/login`
	psql      = `. ~/login; psql -XAtw -h "$(kubectl -n shop get service orders-rw -o jsonpath='{.spec.clusterIP}')" -d orders -c `
)

// TestRotationUnderAClient is the test in pods that .ci/run includes. Two switches take each login out of use once.
func TestRotationUnderAClient(t *testing.T) {
	n := node.Start(t)
	followGuide(t, n)
	rotateUnderClient(t, n, 2)
}

func TestScheduledSwitchesCauseNoFailedLogin(t *testing.T) {
	n := node.Start(t)
	followGuide(t, n)
	checkNamedAccess(t, n)
	rotateUnderClient(t, n, 10)
	t.Run("StatefulSet and DaemonSet", func(t *testing.T) { switchOtherWorkloads(t, n) })
}

// rotateUnderClient runs the example CronJob, and then stops the client. Each switch must end the old password, fail no
// login, and be attributed to the Job.
func rotateUnderClient(t *testing.T, n *node.Node, switches int) {
	t.Helper()
	require.Contains(t, runJob(t, n, "not-due"), "Nothing to do")

	for i := range switches {
		n.Run(t, saveLogin)
		require.Equal(t, []string{"orders_blue", "orders_green"}[i%2], n.Run(t, psql+"'SELECT session_user'"))
		log := n.Run(t, replace(t, scheduleGuide.block(t, "sh", "rotate-now"), "rotate-now", fmt.Sprint("switch-", i)))
		t.Log(log)
		assert.Regexp(t, `had none in the last \S+, and orders\S+ is in use`, log)
		assert.NotContains(t, log, "Warning")
		if i == 0 { // only the first one needs the default
			n.Run(t, `kubectl -n shop patch cronjob orders-rotation --type json -p '[{"op": "add", "path": "/spec/jobTemplate/spec/template/spec/containers/0/args/-", "value": "--quiet-period=5s"}]'`)
		}
		_, err := n.Try(psql + "'SELECT 1'")
		require.ErrorContains(t, err, "password authentication failed", "the old password after switch %d", i+1)
	}

	n.Run(t, "kubectl -n shop delete deploy/orders --cascade=foreground")
	attempts := n.Run(t, "cat "+results+"/attempts") + "\n"
	assert.Empty(t, strings.ReplaceAll(attempts, "ok\n", ""), "failed logins or writes")
	logins := strings.Count(attempts, "ok\n")
	assert.Greater(t, logins, 20*switches)
	n.Run(t, saveLogin)
	assert.Equal(t, strconv.Itoa(logins)+"|2", n.Run(t, psql+"'SELECT count(*), count(DISTINCT login) FROM writes'"))
	t.Logf("%d successful logins across %d switches", logins, switches)

	for _, name := range []string{"orders.orders-blue", "orders.orders-green"} { // each switch mints one and revokes the other
		n.Run(t, "kubectl credentials -n shop wait --for attributed "+name)
		users := n.Run(t, fmt.Sprintf("kubectl -n shop get credential %s -o jsonpath='{.status.history[:%d].by} {.status.findings}'", name, switches))
		assert.Equal(t, strings.Repeat("system:serviceaccount:shop:orders-rotation ", switches), users+" ")
	}
}

// checkNamedAccess requires that mintlog can read the account Secrets and none of the application's.
func checkNamedAccess(t *testing.T, n *node.Node) {
	t.Helper()
	canI := func(serviceAccount, request string) string {
		return n.Run(t, "kubectl auth can-i -n shop "+request+" --as system:serviceaccount:mintlog:"+serviceAccount+" || true")
	}
	require.Equal(t, "yes", canI("mintlog", "get secret/orders.orders-blue.account"))
	others := strings.Fields(n.Run(t, `kubectl -n shop get secrets -l '!credentials.cozystack.io/account' -o name`))
	require.Contains(t, others, "secret/orders-db")
	for _, serviceAccount := range strings.Fields(n.Run(t, "kubectl -n mintlog get serviceaccounts -o jsonpath='{.items[*].metadata.name}'")) {
		for _, verb := range []string{"list", "watch"} {
			assert.Equal(t, "no", canI(serviceAccount, verb+" secrets"), "%s may %s Secrets", serviceAccount, verb)
		}
		for _, secret := range others {
			assert.Equal(t, "no", canI(serviceAccount, "get "+secret), "%s may get %s", serviceAccount, secret)
		}
	}
}

func switchOtherWorkloads(t *testing.T, n *node.Node) {
	for _, kind := range []string{"StatefulSet", "DaemonSet"} {
		n.Apply(t, strings.NewReplacer("Deployment", kind, "app: orders", "app: "+kind).Replace(deployment))
		n.Run(t, "kubectl -n shop rollout status --timeout 3m "+kind+"/orders")
	}
	require.Contains(t, n.Run(t, "kubectl credentials switch -n shop orders.orders-blue orders.orders-green --to-secret orders-db --restart sts/orders,ds/orders 2>&1"),
		"Revoked orders.orders-blue")
	n.Run(t, "kubectl -n shop delete sts/orders ds/orders --cascade=foreground")
	assert.Equal(t, "ok", n.Run(t, "sort -u "+results+"/attempts"))
}

// followGuide installs the prerequisites and runs the commands in docs/guides/rotate-on-a-schedule.md.
func followGuide(t *testing.T, n *node.Node) {
	t.Helper()
	createDatabase := scheduleGuide.block(t, "sh", "rotation/database.yaml")
	firstSwitch := scheduleGuide.block(t, "sh", "credentials switch")
	schedule := scheduleGuide.block(t, "sh", "rotation/cronjob.yaml")

	install(t, n)
	n.Run(t, createDatabase)
	t.Log(n.Run(t, "exec 2>&1\n"+firstSwitch))
	n.Run(t, saveLogin)
	n.Eventually(t, psql+"'SELECT 1'") // the Service has its endpoint
	n.Apply(t, deployment)
	n.Run(t, "kubectl -n shop rollout status deploy/orders --timeout 3m")
	n.Run(t, schedule)
	n.Run(t, `kubectl -n shop patch cronjob orders-rotation -p '{"spec": {"suspend": true}}'`) // only the test starts Jobs
}

// runJob runs a Job from the CronJob, requires its first pod to succeed, and returns the pod's log.
func runJob(t *testing.T, n *node.Node, name string) string {
	t.Helper()
	n.Run(t, "kubectl -n shop create job --from cronjob/orders-rotation "+name)
	phase := n.Eventually(t, "kubectl -n shop get pods -l job-name="+name+" -o jsonpath='{.items[*].status.phase}' | grep -E 'Succeeded|Failed'")
	log := n.Run(t, "kubectl -n shop logs --tail=-1 -l job-name="+name)
	require.Equal(t, "Succeeded", phase, log)
	return log
}

// install sets up CloudNativePG, mintlog and the image of the client.
func install(t *testing.T, n *node.Node, helmFlags ...string) {
	t.Helper()
	installOperator(t, n)
	n.ImportMintlog(t)
	n.Volume(t, "first")
	n.Volume(t, "second")
	n.Volume(t, "third")
	n.Run(t, `kubectl create namespace shop
		helm install mintlog deploy/chart/mintlog -n mintlog --create-namespace --wait --set definitions.postgres=true `+strings.Join(helmFlags, " "))
	n.Eventually(t, "kubectl apply -n shop --dry-run=server -f deploy/examples/rotation/database.yaml") // the operator's webhook
	t.Log("mintlog and CloudNativePG are ready")
	importWriter(t, n)
}

func importWriter(t *testing.T, n *node.Node) {
	t.Helper()
	writer := filepath.Join(t.TempDir(), "writer")
	runGo(t, n, "build", "-tags", "cluster", "-o", writer, "./test/suites/cluster/rotation/writer")
	n.Import(t, node.Image{Name: "localhost/writer:1", Entrypoint: []string{"/writer"}, Files: map[string]string{"/writer": writer}})
}

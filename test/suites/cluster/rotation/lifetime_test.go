//go:build cluster

package rotation

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/debian"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	// ordersCluster ends with its roles, so that more can be appended.
	ordersCluster = `
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders}
spec:
  instances: 2
  storage: {size: 1Gi}
  smartShutdownTimeout: 1
  managed:
    roles:
    - {name: auditor}
`
	ordersCopy = `
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: copy, namespace: shop}
spec:
  instances: 1
  storage: {size: 1Gi}
  bootstrap: {pg_basebackup: {source: orders}}
  externalClusters:
    - name: orders
      connectionParameters: {host: orders-rw, user: streaming_replica, sslmode: verify-full}
      sslKey: {name: orders-replication, key: tls.key}
      sslCert: {name: orders-replication, key: tls.crt}
      sslRootCert: {name: orders-ca, key: ca.crt}`

	fromAllKeys = `envFrom: [{secretRef: {name: orders-app}}], env: [{name: INTERVAL, value: 500ms}, {name: PGHOST, value: $(host)},
  {name: PGDATABASE, value: $(dbname)}, {name: PGUSER, value: $(user)}, {name: PGPASSWORD, value: $(password)}]`
	fromKey = `env: [{name: INTERVAL, value: 500ms}, {name: DATABASE_URL, valueFrom: {secretKeyRef: {name: orders-app, key: %s}}}]`
)

func clientManifest(kind, name, image, login string) string {
	apiVersion, selector, restartPolicy := "apps/v1", "selector: {matchLabels: {app: "+name+"}},", "Always"
	if kind == "Job" {
		apiVersion, selector, restartPolicy = "batch/v1", "", "Never"
	}
	return fmt.Sprintf(`---
apiVersion: %s
kind: %s
metadata: {name: %s}
spec: {%s template: {metadata: {labels: {app: %[3]s}}, spec: {restartPolicy: %[5]s,
  containers: [{name: main, image: "localhost/%s:1", %s,
    readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}, volumeMounts: [{name: results, mountPath: /results}]}],
  volumes: [{name: results, hostPath: {path: %s/%[3]s, type: DirectoryOrCreate}}]}}}
`, apiVersion, kind, name, selector, restartPolicy, image, login, results)
}

func printedRoles(output string) string {
	return strings.Join(regexp.MustCompile(`(?m)^    - .*\n`).FindAllString(output, -1), "")
}

// TestLifeOfAnAdoptedDatabase takes one database through everything that follows an adoption, under running clients.
func TestLifeOfAnAdoptedDatabase(t *testing.T) {
	n := node.Start(t)
	importJDBCWriter(t, n)
	install(t, n)
	run := func(t *testing.T, script string) string {
		t.Helper()
		output := n.Run(t, "exec 2>&1\n"+script)
		t.Log(output)
		return output
	}
	apply := func(t *testing.T, manifests string) { n.Run(t, "kubectl apply -n shop -f - <<'END'\n"+manifests+"END") }
	const awaitRollouts, awaitInstances = "kubectl -n shop rollout status deploy --timeout 5m",
		"kubectl -n shop wait --for=jsonpath='{.status.readyInstances}'=2 --timeout=9m clusters.postgresql.cnpg.io/orders"
	login := strings.Replace(psql, "-d orders", "-d app", 1)
	saveOwnerLogin := strings.Replace(saveLogin, "orders-db", "orders-app", 1)
	clients := clientManifest("Deployment", "web", "writer", fromAllKeys) +
		clientManifest("Deployment", "api", "writer", fmt.Sprintf(fromKey, "uri")) +
		clientManifest("Deployment", "java", "jdbc-writer", fmt.Sprintf(fromKey, "jdbc-uri"))
	moved := strings.NewReplacer("orders-app", "orders-db").Replace
	disable, wayBack := adoptionGuide(t, n)

	apply(t, ordersCluster)
	n.Run(t, awaitInstances+"\n"+saveOwnerLogin)
	n.Eventually(t, login+"'CREATE TABLE writes (login text DEFAULT session_user)'")
	n.Run(t, superuser+"'ALTER ROLE app CONNECTION LIMIT 80'")
	apply(t, clients)
	n.Run(t, awaitRollouts)

	// newAttempts waits until every Deployment has written again, and returns the outcomes since the last call.
	queries, consumed := 0, map[string]int{}
	newAttempts := func(t *testing.T) (outcomes string) {
		n.Eventually(t, `for name in $(kubectl -n shop get deploy -o jsonpath='{.items[*].metadata.name}'); do
			timeout 20 grep -qxm1 ok < <(timeout 20 tail -n0 -f `+results+`/$name/attempts 2>&1); done`)
		for file := range strings.FieldsSeq(n.Run(t, "ls "+results+"/*/attempts")) {
			all := n.Run(t, "cat "+file) + "\n"
			outcomes, consumed[file] = outcomes+all[consumed[file]:], len(all)
		}
		queries += strings.Count(outcomes, "ok\n")
		return outcomes
	}
	stage := func(name string, steps func(t *testing.T)) {
		require.True(t, t.Run(name, func(t *testing.T) {
			steps(t)
			require.Empty(t, strings.ReplaceAll(newAttempts(t), "ok\n", ""), "failed queries")
		}))
	}
	// refusedRun returns the log of a run that is not due, and must fail.
	refusedRun := func(t *testing.T, name string) string {
		n.Run(t, "kubectl -n shop create job --from cronjob/orders-rotation "+name+"; kubectl -n shop wait --for=condition=Failed --timeout 3m job/"+name)
		return run(t, "kubectl -n shop logs job/"+name)
	}
	endsPassword := func(t *testing.T, script string) {
		n.Run(t, saveLogin+"\n"+login+"'SELECT 1'")
		run(t, script)
		_, err := n.Try(login + "'SELECT 1'")
		require.ErrorContains(t, err, "password authentication failed")
	}
	const startDueRun = "kubectl -n shop create job --from cronjob/orders-rotation %s --dry-run=client -o json | sed 's|--if-older=30d|--if-older=1s%s|' | kubectl create -f -\n"
	const awaitRun = "kubectl -n shop wait --for=condition=Complete --timeout 5m job/%s; kubectl -n shop logs job/%[1]s"
	dueRun := func(name string) string { return fmt.Sprintf(startDueRun, name, "") + fmt.Sprintf(awaitRun, name) }

	var roles string
	stage("adoption", func(t *testing.T) {
		output := run(t, adoptOrders+"--yes --schedule '0 0 29 2 *' --time-zone Europe/Berlin") // only the test starts Jobs
		assert.Contains(t, output, "Nothing to do: the password of orders.blue", "the log of the first Job")
		assert.Contains(t, output, "deployment/api, deployment/java, deployment/web: replace orders-app with orders-db")
		roles = printedRoles(output)
		assert.Equal(t, "80", n.Run(t, superuser+`"SELECT rolconnlimit FROM pg_roles WHERE rolname = 'green'"`))
		assert.Contains(t, run(t, adoptedLogins.Replace(switchOnce)+"--to-secret mistyped || echo exit $?"), "exit 2")
	})
	stage("rotation", func(t *testing.T) { endsPassword(t, dueRun("first")) })
	stage("the edited manifests", func(t *testing.T) {
		assert.Contains(t, run(t, disable+" || true"), "the next kubectl apply would return deployment/web")
		apply(t, ordersCluster+roles+moved(clients))
		assert.Contains(t, run(t, adoptOrders), "Nothing to do")
	})
	stage("an overlapping Job", func(t *testing.T) {
		apply(t, moved(clientManifest("Job", "nightly", "writer", fromAllKeys)))
		n.Eventually(t, "grep -q ok "+results+"/nightly/attempts")
		n.Run(t, fmt.Sprintf(startDueRun, "overlapping", ""))
		n.Eventually(t, "kubectl -n shop logs job/overlapping | grep 'of job/nightly still holds orders.green'")
		assert.Contains(t, run(t, "kubectl -n shop delete job nightly\n"+fmt.Sprintf(awaitRun, "overlapping")), "Revoked orders.green")
	})
	stage("a renamed Deployment", func(t *testing.T) {
		n.Run(t, "kubectl -n shop delete deploy/api --cascade=foreground")
		assert.Contains(t, runJob(t, n, "deleted"), "deployment/api does not exist")
		clients = strings.NewReplacer(": api}", ": backend}", "/api,", "/backend,").Replace(clients)
		apply(t, moved(clients))
		n.Run(t, awaitRollouts)
		_, command, found := strings.Cut(refusedRun(t, "renamed"), "add the workload with: ")
		require.True(t, found)
		assert.Contains(t, run(t, command+" --yes"), `"0 0 29 2 *" (Europe/Berlin)`)
	})
	stage("a failover", func(t *testing.T) {
		n.Eventually(t, superuser+`"SELECT state FROM pg_stat_replication" | grep streaming`)
		n.Run(t, "kubectl -n shop delete pod orders-1 --grace-period=5")
		n.Eventually(t, database+" -o jsonpath='{.status.currentPrimary}' | grep orders-2")
		n.Run(t, awaitInstances)
		n.Eventually(t, "! find "+results+" -name attempts -exec tail -qn 50 {} + | grep -vx ok") // longer than the timeout of a query
		assert.NotContains(t, newAttempts(t), "authentication failed")
		endsPassword(t, dueRun("after-failover"))
	})
	stage("disabling the old login", func(t *testing.T) {
		run(t, disable)
		_, err := n.Try(saveOwnerLogin + "\n" + login + "'SELECT 1'")
		assert.ErrorContains(t, err, "pg_hba.conf rejects connection")
		assert.Equal(t, "t", n.Run(t, superuser+`"SELECT rolcanlogin FROM pg_roles WHERE rolname = 'app'"`), "background workers need LOGIN")
	})
	stage("the leak procedure", func(t *testing.T) {
		endsPassword(t, leakProcedure(t))
	})
	stage("the command that exposure prints", func(t *testing.T) {
		n.Run(t, "kubectl -n shop get secret orders-db --as jane --as-group system:masters")
		const exposure = "mintlog-audit exposure jane --log /var/log/audit/kube/audit.log"
		command := regexp.MustCompile(`kubectl credentials switch .*`).FindString(run(t, exposure))
		require.NotEmpty(t, command)
		endsPassword(t, command)
		assert.NotContains(t, run(t, exposure), command)
	})
	stage("the arguments of a CronJob from 0.5.0", func(t *testing.T) {
		endsPassword(t, fmt.Sprintf(startDueRun, "released", `", "--uri=postgresql://orders-rw.shop:5432/app`)+fmt.Sprintf(awaitRun, "released"))
	})
	t.Logf("%d queries succeeded, and none failed outside the failover", queries)

	t.Run("the unedited manifests", func(t *testing.T) {
		apply(t, ordersCluster+clients)
		assert.Contains(t, refusedRun(t, "undone"), "does not read the login from secret/orders-db")
		assert.Contains(t, run(t, adoptOrders+"--yes"), "it is declared again")
		endsPassword(t, dueRun("repaired"))
	})
	t.Run("a physical copy", func(t *testing.T) {
		n.Run(t, "kubectl -n shop delete deploy/java deploy/backend")
		n.Volume(t, "fourth")
		n.Apply(t, ordersCopy)
		n.Run(t, "kubectl -n shop wait --for=condition=Ready --timeout=9m clusters.postgresql.cnpg.io/copy")
		onCopy := strings.NewReplacer("orders-", "copy-").Replace
		n.Eventually(t, onCopy(saveOwnerLogin+"\n"+login+"'SELECT 1'"))
		assert.Contains(t, run(t, "kubectl credentials adopt cluster/copy -n shop --every 30d --yes"), "the clients cannot be seen")
		_, err := n.Try(saveLogin + "\n" + onCopy(login) + "'SELECT 1'")
		assert.ErrorContains(t, err, "password authentication failed", "the original's password")
	})
	t.Run("a CronJob that cannot work", func(t *testing.T) {
		n.Run(t, `kubectl -n shop patch cronjob copy-rotation -p '{"spec": {"jobTemplate": {"spec": {"template": {"spec": {"automountServiceAccountToken": false}}}}}}'`)
		_, err := n.Try("kubectl credentials adopt cluster/copy -n shop --every 30d --yes")
		assert.ErrorContains(t, err, "the schedule would not rotate")
	})
	t.Run("the way back", func(t *testing.T) {
		newAttempts(t)
		run(t, strings.Replace(wayBack, "deploy/orders", "deploy/web", 1)+"\n"+awaitRollouts)
		assert.Empty(t, strings.ReplaceAll(newAttempts(t), "ok\n", ""), "failed queries")
		n.Run(t, saveOwnerLogin+"\n"+login+"'SELECT 1'")
	})
	t.Run("a second database in a Helm chart", func(t *testing.T) {
		n.Volume(t, "fifth")
		release := func(manifests string) {
			manifests = strings.NewReplacer("orders", "billing", "instances: 2", "instances: 1").Replace(manifests)
			n.Run(t, `mkdir -p ~/chart/templates; echo '{apiVersion: v2, name: billing, version: 1.0.0}' >~/chart/Chart.yaml
				cat >~/chart/templates/all.yaml <<'END'`+manifests+"END\nhelm upgrade --install billing ~/chart -n shop")
		}
		client := clientManifest("Deployment", "billing", "writer", fromAllKeys)
		release(ordersCluster)
		n.Run(t, "kubectl -n shop wait --for=condition=Ready --timeout=9m clusters.postgresql.cnpg.io/billing")
		release(ordersCluster + client)
		edited := ordersCluster + printedRoles(run(t, adoptBilling+"--yes || true"))
		release(edited + client)
		run(t, adoptBilling+"--prepare --yes --timeout 2m")
		release(edited + moved(client))
		assert.Contains(t, run(t, adoptBilling+"--yes"), "Done.")
	})
}

// importJDBCWriter builds an image from testdata/Writer.java, a minimal Java runtime and PostgreSQL's JDBC driver.
func importJDBCWriter(t *testing.T, n *node.Node) {
	t.Helper()
	const jdk, driver = "/usr/lib/jvm/default-java/bin/", "/usr/share/java/postgresql.jar"
	need.SystemProgram(t, "default-jdk-headless", jdk+"jlink")
	need.SystemPackage(t, func(ctx context.Context) error {
		return debian.Need(ctx, os.Stderr, "libpostgresql-jdbc-java", func() bool {
			_, err := os.Stat(driver)
			return err == nil
		})
	})
	work := t.TempDir()
	for _, command := range [][]string{
		{"javac", "-d", work, "testdata/Writer.java"},
		{"jlink", "--add-modules", "java.sql,java.naming,java.management,jdk.crypto.ec", "--output", work + "/runtime"},
	} {
		output, err := exec.CommandContext(t.Context(), jdk+command[0], command[1:]...).CombinedOutput()
		require.NoError(t, err, "%s", output)
	}
	n.Import(t, node.Image{
		Name: "localhost/jdbc-writer:1", Files: map[string]string{"/java": work, "/driver.jar": driver},
		Entrypoint: []string{"/java/runtime/bin/java", "-Xmx64m", "-XX:TieredStopAtLevel=1", "-Duser.timezone=UTC", "-cp", "/java:/driver.jar", "Writer"},
	})
}

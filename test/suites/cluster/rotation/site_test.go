//go:build cluster

package rotation

import (
	"context"
	"encoding/csv"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	firstRelease, firstReleaseCommit = "0.5.0", "c2f4b0c"

	imageRepository = "registry.example.org/mintlog"
	auditLogs       = "/var/log/audit/kube/"
	secondAuditLog  = auditLogs + "second.log"
	clientAttempts  = results + "/orders/attempts"
)

// A site is a cluster with two kube-apiservers, VictoriaLogs, Prometheus, a database with a running client, and its people.
type site struct {
	*node.Node
	doctor      string // the command line for the installed release
	installedAt time.Time
	passwords   map[string]bool // the logins whose current password a person holds, in ~/LOGIN.password
	changes     []change        // what the test has done, in order

	queries          int // of the client, that have been checked
	delayedByOutages int // attributions that took over a minute
}

type change struct{ who, operation, credential string }

func newSite(t *testing.T) *site {
	t.Helper()
	need.SystemProgram(t, "prometheus", "prometheus")
	need.SystemProgram(t, "curl", "curl")
	s := &site{Node: node.Start(t), passwords: map[string]bool{}}
	installOperator(t, s.Node)
	s.StartSecondAPIServer(t, secondAuditLog)
	s.ImportVictoriaLogs(t)
	importWriter(t, s.Node)
	s.Volume(t, "database")
	s.Run(t, `kubectl create namespace shop; kubectl create namespace tenant-acme
		sed 's/: logs}/: monitoring}/' deploy/examples/quickstart/victoria-logs.yaml | kubectl apply -f -
		kubectl apply -f test/suites/cluster/rotation/testdata/permissions.yaml`)
	s.write(t, "database.yaml", replace(t, ordersCluster, "instances: 2", "instances: 1"))
	s.Eventually(t, "kubectl apply -n shop -f ~/database.yaml") // the operator's webhook

	for _, p := range []person{administrator, developer, leaver, onCall, investigator, responder, verifier, compliance} {
		s.createUser(t, p)
	}
	s.grant(t, administrator, clusterWide, "cluster-admin")
	s.installPrometheus(t)
	s.useRelease(t, firstRelease, s.firstReleasePrograms(t))
	s.Run(t, "mkdir -p ~/deploy/chart; tar -xC ~/deploy/chart -f test/suites/chart/testdata/mintlog-"+firstRelease+".tgz")

	s.Run(t, "kubectl -n shop wait --for=condition=Ready --timeout=9m clusters.postgresql.cnpg.io/orders")
	s.saveSecret(t, "orders-app", "app")
	s.Eventually(t, sqlAs("app", "SELECT 1"))
	s.deployClient(t, "orders-app")
	return s
}

// firstReleasePrograms returns their directory. It builds them from the git history, unless $MINTLOG_RELEASES is set.
func (s *site) firstReleasePrograms(t *testing.T) string {
	t.Helper()
	if releases := os.Getenv("MINTLOG_RELEASES"); releases != "" {
		return filepath.Join(releases, firstRelease, "bin")
	}
	source := t.TempDir()
	output, err := exec.CommandContext(t.Context(), "bash", "-o", "pipefail", "-c", `git -C "$0" archive "$1" | tar -xC "$2"`,
		s.Root, firstReleaseCommit, source).CombinedOutput()
	require.NoError(t, err, "this test requires the full git history, or MINTLOG_RELEASES: %s", output)
	runGo(t, s.Node, "-C", source, "build", "-o", "bin/", "./cmd/mintlog", "./cmd/kubectl-credentials")
	return filepath.Join(source, "bin")
}

// useRelease imports the image of a release, and puts its programs in everyone's PATH.
func (s *site) useRelease(t *testing.T, version, programs string) {
	t.Helper()
	s.Import(t, node.Image{
		Name: imageRepository + ":" + version, Entrypoint: []string{"/mintlog"}, User: "65532:65532",
		Files: map[string]string{"/mintlog": programs + "/mintlog", "/kubectl-credentials": programs + "/kubectl-credentials"},
	})
	s.Run(t, fmt.Sprintf("ln -sfn %q ~/bin", programs))
}

// write creates a file in the working directory.
func (s *site) write(t *testing.T, name, content string) {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(s.Home, name), []byte(content), 0o600))
}

func (s *site) deployClient(t *testing.T, secret string) {
	t.Helper()
	s.write(t, "client.yaml", replace(t, clientManifest("Deployment", "orders", "writer", fmt.Sprintf(fromKey, "uri")), "orders-app", secret))
	s.Run(t, "kubectl apply -n shop -f ~/client.yaml; kubectl -n shop rollout status deploy/orders --timeout 3m")
}

// addDatabaseRole points the operator at the account Secret of a login.
func (s *site) addDatabaseRole(t *testing.T, login string) {
	t.Helper()
	s.Run(t, fmt.Sprintf(`kubectl -n shop patch clusters.postgresql.cnpg.io orders --type json -p '[{"op": "add", "path": "/spec/managed/roles/-",
		"value": {"name": "%s", "login": true, "passwordSecret": {"name": "orders.%[1]s.account"}}}]'`, login))
}

// archiveVariable is a shell command for the programs that cannot find VictoriaLogs by themselves.
func (s *site) archiveVariable(t *testing.T) string {
	t.Helper()
	return s.Run(t, "kubectl -n monitoring get service victoria-logs -o jsonpath='export MINTLOG_VICTORIALOGS=http://{.spec.clusterIP}:9428'") + "\n"
}

// sqlAs logs in with the password in ~/LOGIN.password.
func sqlAs(login, statement string) string {
	return fmt.Sprintf(`PGPASSWORD=$(<~/%s.password) PGCONNECT_TIMEOUT=10 psql -XAtw -U %[1]s -d app -c %q \
		-h "$(kubectl -n shop get service orders-rw -o jsonpath='{.spec.clusterIP}')"`, login, statement)
}

func (s *site) saveSecret(t *testing.T, secret, login string) {
	t.Helper()
	s.Run(t, fmt.Sprintf("kubectl -n shop get secret %s -o go-template='{{base64decode .data.password}}' >~/%s.password", secret, login))
}

func (s *site) requireLockedOut(t *testing.T, login string) {
	t.Helper()
	_, err := s.Try(sqlAs(login, "SELECT 1"))
	require.ErrorContains(t, err, "password authentication failed")
}

// expect notes a change that the audit must list.
func (s *site) expect(who, operation, login string) {
	s.changes = append(s.changes, change{who, operation, "orders." + login})
}

// expectSwitch requires that an action ends the password in the client's Secret.
func (s *site) expectSwitch(t *testing.T, who, from, to string, action func()) {
	t.Helper()
	s.saveSecret(t, "orders-db", from)
	s.Run(t, sqlAs(from, "SELECT 1"))
	action()
	s.expect(who, "Mint", to)
	s.expect(who, "Revoke", from)
	s.requireLockedOut(t, from)
}

// checkChanges requires that a CSV file of "who" has exactly the expected changes, and returns its rows by column name.
func (s *site) checkChanges(t *testing.T, file string) (rows []map[string]string) {
	t.Helper()
	records, err := csv.NewReader(strings.NewReader(s.as(t, auditor, "cat "+file))).ReadAll()
	require.NoError(t, err)
	require.NotEmpty(t, records)
	var listed []change
	for _, record := range slices.Backward(records[1:]) {
		row := map[string]string{}
		for i, column := range records[0] {
			row[column] = record[i]
		}
		assert.Equal(t, "Done", row["EFFECT"], record)
		assert.Empty(t, row["THROUGH"], record)
		rows, listed = append(rows, row), append(listed, change{row["WHO"], row["OPERATION"], row["CREDENTIAL"]})
	}
	byCredential := func(changes []change) []change { // accounts are created concurrently
		return slices.SortedStableFunc(slices.Values(changes), func(a, b change) int { return strings.Compare(a.credential, b.credential) })
	}
	assert.Equal(t, byCredential(s.changes), byCredential(listed))
	return rows
}

// failedQueries waits until the client has written again, and returns its errors since the last call.
func (s *site) failedQueries(t *testing.T) []string {
	t.Helper()
	s.Eventually(t, "timeout 20 grep -qxm1 ok < <(timeout 20 tail -n0 -f "+clientAttempts+" 2>&1)")
	outcomes := strings.Split(s.Run(t, "cat "+clientAttempts), "\n")[s.queries:]
	s.queries += len(outcomes)
	return slices.DeleteFunc(outcomes, func(outcome string) bool { return outcome == "ok" })
}

func (s *site) checkClients(t *testing.T) {
	t.Helper()
	assert.Empty(t, s.failedQueries(t), "failed queries")
	for login := range s.passwords {
		s.Run(t, sqlAs(login, "SELECT 1"))
	}
}

// runDoctor accepts no warning, because doctor only warns if it cannot run a check.
func (s *site) runDoctor(t *testing.T) error {
	t.Helper()
	output, err := s.try(t, administrator, s.doctor)
	if err == nil && strings.Contains(output, "WARN") {
		return fmt.Errorf("doctor warns:\n%s", output)
	}
	return err
}

// awaitDoctor is for components that have just started. At any other time, doctor must pass at once.
func (s *site) awaitDoctor(t *testing.T) {
	t.Helper()
	settles(t, func() error { return s.runDoctor(t) })
}

func (s *site) checkHealth(t *testing.T) {
	t.Helper()
	stepEnd := time.Now()
	assert.NoError(t, s.runDoctor(t))
	settles(t, func() error { return s.checkAlerts(t, stepEnd) })
	s.checkClients(t)
}

// settles repeats a check for up to three minutes. The test goes on if it fails, so that one run shows every fault.
func settles(t *testing.T, check func() error) {
	t.Helper()
	var last error
	err := wait.PollUntilContextTimeout(t.Context(), 2*time.Second, 3*time.Minute, true, func(context.Context) (bool, error) {
		last = check()
		return last == nil, nil
	})
	assert.NoError(t, err, "%v", last)
}

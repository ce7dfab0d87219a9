package managed

import (
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

var record = flag.Bool("record", false, "write docs/sample-audit.log")

// send makes one request as a new administrator, and returns the response body.
func send(t *testing.T, user, agent, method, path string) string {
	t.Helper()
	require.NoError(t, cluster().AddUser(user, "system:masters"))
	config, err := clientcmd.BuildConfigFromFlags("", cluster().Kubeconfig(user, 0))
	require.NoError(t, err)
	config.UserAgent = agent
	client, err := rest.HTTPClientFor(config)
	require.NoError(t, err)
	var body io.Reader
	if method == http.MethodPatch {
		body = strings.NewReader("{}")
	}
	request, err := http.NewRequestWithContext(t.Context(), method, config.Host+path, body)
	require.NoError(t, err)
	request.Header.Set("Content-Type", "application/merge-patch+json")
	response, err := client.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return string(text)
}

func TestEveryRequestThatReturnsASecretIsFound(t *testing.T) {
	run(t, sandbox.ClusterAdmin, "kubectl create namespace billing")
	run(t, sandbox.ClusterAdmin, "kubectl -n billing create secret generic db --from-literal=password=example")
	const secrets = "/api/v1/namespaces/billing/secrets"
	want := map[string]string{}
	for _, r := range []struct{ user, method, path, access string }{
		{"get", "GET", secrets + "/db", "Read"},
		{"list-by-name", "GET", secrets + "?fieldSelector=metadata.name%3Ddb", "Read"},
		{"empty-patch", "PATCH", secrets + "/db", "Write"},
		{"dry-run-patch", "PATCH", secrets + "/db?dryRun=All", "Read"},
		{"list", "GET", secrets, "PossibleRead"},
		{"list-by-label", "GET", secrets + "?labelSelector=!other", "PossibleRead"},
		{"watch", "GET", secrets + "?watch=true&timeoutSeconds=2", "PossibleRead"},
		{"list-everywhere", "GET", "/api/v1/secrets", "PossibleRead"},
		{"other-name", "GET", secrets + "?fieldSelector=metadata.name%3Dother", ""},
		{"other-namespace", "GET", "/api/v1/namespaces/default/secrets", ""},
		{"deletecollection", "DELETE", secrets, "Write"},
	} {
		returned := strings.Contains(send(t, r.user, "probe", r.method, r.path), base64.StdEncoding.EncodeToString([]byte("example")))
		require.Equal(t, r.access != "", returned, "whether %s returns the value", r.user)
		if returned {
			want[r.user] = r.access
		}
	}
	require.Len(t, want, 9)
	finds := func(source string) {
		wait.For(t, func() error {
			got := map[string]string{}
			for line := range strings.Lines(run(t, sandbox.ClusterAdmin, "mintlog who secret/db -n billing -o json "+source)) {
				var row struct{ Who, Access, UserAgent string }
				if require.NoError(t, json.Unmarshal([]byte(line), &row)); row.UserAgent == "probe" {
					got[row.Who] += row.Access
				}
			}
			if !maps.Equal(want, got) {
				return fmt.Errorf("got %v, want %v", got, want)
			}
			return nil
		})
	}
	finds("--log " + filepath.Dir(cluster().AuditLog(0)))

	require.Contains(t, run(t, sandbox.ClusterAdmin, "mintlog who secret/db -n billing"), "VictoriaLogs has no reads of any Secret")
	var rows []map[string]any
	for _, line := range auditLines(t) {
		if strings.Contains(line, `"userAgent":"probe"`) {
			rows = append(rows, victorialogs.AsCozystack(t, []byte(line)))
		}
	}
	victorialogs.InsertAsCozystack(t, cluster().VictoriaLogsURL(), slices.Concat(rows, rows)...)
	finds("")
}

// TestTheSampleScenario plays what docs/sample-audit.log was recorded from. With -record it writes that file.
func TestTheSampleScenario(t *testing.T) {
	s := cluster()
	require.NoError(t, s.AddUser("ops", "system:masters"))
	run(t, "ops", "kubectl create namespace shop")
	run(t, "ops", "kubectl -n shop create role secrets --verb=get,patch --resource=secrets")
	run(t, "ops", "kubectl -n shop create rolebinding jane --role=secrets --user=jane")
	run(t, "ops", "kubectl -n shop create secret generic orders-db --from-literal=password=first")
	require.NoError(t, s.Sync(t.Context()))
	before := len(auditLines(t))
	for range 24 {
		send(t, "system:serviceaccount:velero:velero", "velero", "GET", "/api/v1/secrets?limit=500")
	}
	send(t, "system:node:worker-1", "kubelet", "GET", "/api/v1/namespaces/shop/secrets?fieldSelector=metadata.name%3Dorders-db&watch=true&timeoutSeconds=2")
	run(t, "ops", "kubectl -n shop get pods,configmaps")
	run(t, "ops", "kubectl -n shop get secret orders-db -o yaml")
	_, err := s.Output(t.Context(), sandbox.Ivan, "kubectl", "-n", "shop", "get", "secret", "orders-db")
	require.ErrorContains(t, err, "Forbidden")
	run(t, "ops", `kubectl -n shop --as jane patch secret orders-db -p {"stringData":{"password":"second"}}`)

	path := filepath.Join(t.TempDir(), "audit.log")
	if *record {
		path = filepath.Join(s.Root(), "docs", "sample-audit.log")
	}
	wait.True(t, func() bool {
		text := strings.Join(slices.DeleteFunc(auditLines(t)[before:], func(line string) bool {
			return !strings.Contains(line, "/namespaces/shop/") && !strings.Contains(line, "velero")
		}), "\n")
		require.NoError(t, os.WriteFile(path, []byte(text+"\n"), 0o644))
		return strings.Contains(text, `"verb":"patch"`)
	})
	for _, log := range []string{path, "docs/sample-audit.log"} {
		require.Regexp(t, `^WRITES
.* patch +ops, acting as jane +127.0.0.1 +kubectl
READS
.* get +ops, acting as jane .*
.* get +ops .*
.* watch +system:node:worker-1 .*
POSSIBLE READS .*
.* list +velero/velero \(24 times\) .*
1 refused request not shown; use --denied.
Covered .*: 1 file, \d+ lines, 0 unreadable.
$`, run(t, "nobody", "mintlog who secret/orders-db -n shop --log "+log))
	}
}

//go:build cluster

package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

// startDatabaseClient runs PostgreSQL on the first node with a minted verifier, and logs in twice a second. The returned
// function stops the client, and requires that no login has failed.
func (i *installation) startDatabaseClient(t *testing.T) (finish func(*testing.T)) {
	t.Helper()
	postgres.Need(t)
	programs, err := filepath.Glob("/usr/lib/postgresql/*/bin")
	require.NoError(t, err)
	require.NotEmpty(t, programs, "this test requires the Debian package postgresql")
	i.Eventually(t, "cd; kubectl credentials mint orders.app --namespace tenant-demo --yes --to-file password")
	i.Run(t, `install -d -o postgres /var/lib/database; cd /var/lib/database
		run() { runuser -u postgres -- `+programs[0]+`/"$@"; }
		run initdb --no-sync --auth-host scram-sha-256 --auth-local peer data
		run pg_ctl start --pgdata data --log log --options '-k /var/lib/database'
		verifier=$(kubectl get secret orders.app.account --namespace tenant-demo -o jsonpath='{.data.password}' | base64 -d)
		run psql --host /var/lib/database --quiet <<<"CREATE ROLE app LOGIN PASSWORD '$verifier'"`)
	config, err := pgconn.ParseConfig("host=127.0.0.1 user=app dbname=postgres sslmode=disable")
	require.NoError(t, err)
	config.Password, config.DialFunc = i.do(t, "cat password"), i.Dial

	var logins int
	var failures []error
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		wait.UntilWithContext(ctx, func(context.Context) {
			logins++
			if err := logIn(config); err != nil {
				failures = append(failures, err)
			}
		}, changeInterval)
	})
	return func(t *testing.T) {
		cancel()
		running.Wait()
		t.Logf("the database client logged in %d times", logins)
		assert.Positive(t, logins)
		assert.Empty(t, failures)
	}
}

func logIn(config *pgconn.Config) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return err
	}
	return errors.Join(conn.Exec(ctx, "SELECT 1").Close(), conn.Close(ctx))
}

const (
	prometheusConfig = `
global: {scrape_interval: 10s, scrape_timeout: 5s, evaluation_interval: 10s}
rule_files: [rules.yaml]
scrape_configs:
  - {job_name: mintlog-metrics, honor_labels: true, file_sd_configs: [{files: [pods.yaml]}]}
  - job_name: apiserver
    scrape_interval: 30s
    scheme: https
    tls_config: {ca_file: /etc/kubernetes/pki/ca.crt}
    authorization: {credentials_file: token}
    static_configs: [{targets: %s}]
    metric_relabel_configs: [{source_labels: [__name__], regex: "(aggregator|apiserver_audit)_.*", action: keep}]`

	// listMetricsPorts selects the pods that the chart's ServiceMonitor would.
	listMetricsPorts = `kubectl get pods --namespace mintlog -l app.kubernetes.io/name=mintlog,!job-name -o go-template='
{{- range .items}}{{if .status.podIP}}
- {targets: ["{{.status.podIP}}:9404"], labels: {pod: {{.metadata.name}}}}
{{- end}}{{end}}'`
)

// startPrometheus evaluates the chart's rules on the first node.
func (i *installation) startPrometheus(t *testing.T, nodes []*node.Node) {
	t.Helper()
	var apiServers []string
	for _, n := range nodes {
		if n.APIServer() != "" {
			apiServers = append(apiServers, n.APIServer())
		}
	}
	targets, err := json.Marshal(apiServers)
	require.NoError(t, err)
	i.do(t, `mkdir prometheus; cd prometheus
		kubectl create serviceaccount prometheus; kubectl create token prometheus --duration 24h >token
		kubectl create clusterrolebinding prometheus --clusterrole system:monitoring --serviceaccount default:prometheus
		helm template ../deploy/chart/mintlog --values ../values.yaml --set alerts.enabled=true --show-only templates/alerts.yaml | sed '1,/^spec:/d' >rules.yaml
		echo '`+fmt.Sprintf(prometheusConfig, targets)+`' >config.yaml
		`+listMetricsPorts+` >pods.yaml
		exec >>/var/log/prometheus.log 2>&1
		prometheus --config.file config.yaml --storage.tsdb.path data --web.listen-address 127.0.0.1:9090 &
		while sleep 10; do `+listMetricsPorts+` >pods.new && mv pods.new pods.yaml; done &`)
	i.Eventually(t, "curl -fsS 127.0.0.1:9090/api/v1/rules | grep -c MintlogLogGap")
}

func (i *installation) queryPrometheus(t *testing.T, expression string) model.Vector {
	t.Helper()
	var response struct{ Data struct{ Result model.Vector } }
	body := i.Run(t, "curl -fsS 127.0.0.1:9090/api/v1/query --data-urlencode "+strconv.Quote("query="+expression))
	require.NoError(t, json.Unmarshal([]byte(body), &response))
	return response.Data.Result
}

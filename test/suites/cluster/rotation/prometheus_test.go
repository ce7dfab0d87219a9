//go:build cluster

package rotation

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	prometheusAddress = "127.0.0.1:9090"
	prometheusConfig  = `
global: {scrape_interval: 3s, evaluation_interval: 3s}
rule_files: [rules*.yaml]
scrape_configs:
  - {job_name: mintlog-metrics, honor_labels: true, file_sd_configs: [{files: [pods.yaml]}]}
  - job_name: apiserver
    scrape_interval: 15s
    scheme: https
    tls_config: {ca_file: /etc/kubernetes/pki/ca.crt}
    authorization: {credentials_file: token}
    static_configs: [{targets: ["` + node.FirstAPIServer + `", "` + node.SecondAPIServer + `"]}]
    metric_relabel_configs: [{source_labels: [__name__], regex: "(aggregator|apiserver_audit)_.*", action: keep}]`

	// listTargets selects the pods that the chart's ServiceMonitor would.
	listTargets = `kubectl -n mintlog get pods -l app.kubernetes.io/name=mintlog -o go-template='
{{- range $pod := .items}}{{range (index .spec.containers 0).ports}}{{if and $pod.status.podIP (eq .name "metrics")}}
- {targets: ["{{$pod.status.podIP}}:{{.containerPort}}"], labels: {pod: {{$pod.metadata.name}}}}
{{- end}}{{end}}{{end}}'`

	// scrapeTargets counts two mint servers, accounts controllers, projectors, archivers and kube-apiservers, ingest and the stream.
	scrapeTargets = 12
)

func (s *site) installPrometheus(t *testing.T) {
	t.Helper()
	s.Run(t, `mkdir ~/prometheus
		kubectl -n monitoring create serviceaccount prometheus
		kubectl create clusterrolebinding prometheus --clusterrole system:monitoring --serviceaccount monitoring:prometheus
		kubectl -n monitoring create token prometheus --duration 24h >~/prometheus/token`)
	s.write(t, "prometheus/config.yaml", prometheusConfig)
	s.startPrometheus(t)
}

// startPrometheus runs it until the node stops.
func (s *site) startPrometheus(t *testing.T) {
	t.Helper()
	s.Run(t, `cd ~/prometheus; exec >>/var/log/prometheus.log 2>&1
		prometheus --config.file config.yaml --storage.tsdb.path data --web.enable-lifecycle --web.listen-address `+prometheusAddress+` &
		while sleep 3; do `+listTargets+` >pods.new && mv pods.new pods.yaml; done &`)
	s.Eventually(t, "curl -fsS "+prometheusAddress+"/-/ready")
}

// loadAlertRules loads the PrometheusRule of the chart in the working directory.
func (s *site) loadAlertRules(t *testing.T) {
	t.Helper()
	s.Run(t, `cd; helm template deploy/chart/mintlog --values values.yaml --set alerts.enabled=true --show-only templates/alerts.yaml |
			sed '1,/^spec:/d' >prometheus/rules.yaml
		curl -fsS -X POST `+prometheusAddress+"/-/reload")
}

func (s *site) query(t *testing.T, expression string) model.Vector {
	t.Helper()
	var response struct{ Data struct{ Result model.Vector } }
	body := s.Run(t, "curl -fsS "+prometheusAddress+"/api/v1/query --data-urlencode "+strconv.Quote("query="+expression))
	require.NoError(t, json.Unmarshal([]byte(body), &response))
	return response.Data.Result
}

// awaitAlert shows that the rules are evaluated, and so that their silence means something.
func (s *site) awaitAlert(t *testing.T, name string) {
	t.Helper()
	s.Eventually(t, "curl -fsS "+prometheusAddress+"/api/v1/alerts | grep "+name)
}

func (s *site) lateAttributions(t *testing.T) int {
	t.Helper()
	late := s.query(t, `sum(mintlog_projector_lag_seconds_count) - sum(mintlog_projector_lag_seconds_bucket{le=~"60|60.0"})`)
	require.Len(t, late, 1)
	return int(late[0].Value)
}

// checkAlerts requires that no alert is active on samples taken after a time. A pending alert counts, because most rules
// wait longer than a step lasts.
func (s *site) checkAlerts(t *testing.T, after time.Time) error {
	t.Helper()
	evaluated := fmt.Sprintf("up == 1 and timestamp(up offset 3s) > %d", after.Unix())
	if targets := s.query(t, evaluated); len(targets) != scrapeTargets {
		return fmt.Errorf("%d of %d targets were scraped", len(targets), scrapeTargets)
	}
	if rules := s.Run(t, "curl -fsS "+prometheusAddress+"/api/v1/rules"); strings.Contains(rules, `"lastError"`) {
		return fmt.Errorf("a rule cannot be evaluated: %s", rules)
	}
	// An outage leaves MintlogAttributionLag pending for ten minutes. It fires only if later changes are attributed late too.
	if late := s.lateAttributions(t); late != s.delayedByOutages {
		return fmt.Errorf("%d changes were attributed late, and outages explain %d", late, s.delayedByOutages)
	}
	if alerts := s.query(t, `ALERTS unless ALERTS{alertname="MintlogAttributionLag", alertstate="pending"}`); len(alerts) > 0 {
		return fmt.Errorf("active alerts:\n%s", alerts)
	}
	return nil
}

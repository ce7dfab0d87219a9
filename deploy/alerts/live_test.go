package alerts_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// horizon is how many minutes a scraped state is assumed to last: longer than any threshold and "for" of a staged alert.
const horizon = 25

// An installation is a running "mintlog all" with one account.
type installation struct {
	*sandbox.Sandbox
	t          *testing.T
	credential string
}

func install(t *testing.T, s *sandbox.Sandbox, arguments ...string) *installation {
	t.Helper()
	_, err := s.Serve(context.Background(), arguments...)
	require.NoError(t, err)
	credentials, err := s.LayApplication(t.Context(), sandbox.TenantAcme, "orders", "app")
	require.NoError(t, err)
	return &installation{s, t, credentials[0]}
}

func (i *installation) mint() {
	_, err := i.Mint(i.t.Context(), sandbox.Call{Person: sandbox.Jane, Path: i.credential + "/mint"})
	require.NoError(i.t, err)
}

func (i *installation) kubectl(arguments ...string) {
	out, err := i.Output(i.t.Context(), sandbox.ClusterAdmin, "kubectl", append(arguments, "--namespace", sandbox.TenantAcme)...)
	require.NoError(i.t, err, out)
}

// scrape returns the current value of each series, including the "up" series that Prometheus adds.
func (i *installation) scrape() map[string]float64 {
	const up = `up{job="mintlog-metrics"}`
	response, err := http.Get("http://" + i.MetricsAddress() + "/metrics")
	if err != nil {
		return map[string]float64{up: 0}
	}
	defer response.Body.Close()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(response.Body)
	require.NoError(i.t, err)
	samples, err := expfmt.ExtractSamples(&expfmt.DecodeOptions{}, slices.Collect(maps.Values(families))...)
	require.NoError(i.t, err)
	series := map[string]float64{up: 1}
	for _, sample := range samples {
		series[sample.Metric.String()] = float64(sample.Value)
	}
	return series
}

// extrapolate turns one scraped value into a promtool series in which nothing else happens until the horizon.
func extrapolate(series string, value float64) string {
	switch name, _, _ := strings.Cut(series, "{"); {
	case strings.HasSuffix(name, "_total"):
		return fmt.Sprintf("0 %fx%d", value, horizon)
	case strings.HasSuffix(name, "_timestamp_seconds"): // promtool's clock starts at 0
		return fmt.Sprintf("%fx%d", value-float64(time.Now().Unix()), horizon)
	case name == "mintlog_stream_lag_seconds" && value > 0: // the waiting message ages
		return fmt.Sprintf("%f+60x%d", value, horizon)
	}
	return fmt.Sprintf("%fx%d", value, horizon)
}

// expectFiring waits until the scraped state would fire exactly the given alerts.
func (i *installation) expectFiring(alerts ...string) {
	i.t.Helper()
	type object = map[string]any
	rulesPath, err := filepath.Abs(rulesFile)
	require.NoError(i.t, err)
	var expected []object
	for _, alert := range alerts {
		expected = append(expected, object{"labels": fmt.Sprintf("{alertname=%q}", alert), "value": 1})
	}
	query := fmt.Sprintf(`group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[%dm]))`, horizon)
	file, scrapes := filepath.Join(i.t.TempDir(), "test.yaml"), time.Tick(2*time.Second)
	wait.For(i.t, func() error {
		<-scrapes
		var input []object
		for series, value := range i.scrape() {
			input = append(input, object{"series": series, "values": extrapolate(series, value)})
		}
		test, err := yaml.Marshal(object{"rule_files": []string{rulesPath}, "tests": []object{{
			"interval": "1m", "input_series": input,
			"promql_expr_test": []object{{"expr": query, "eval_time": fmt.Sprint(horizon, "m"), "exp_samples": expected}},
		}}})
		require.NoError(i.t, err)
		require.NoError(i.t, os.WriteFile(file, test, 0o600))
		if out, err := promtool(i.t, "test", "rules", file); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

// mintAndAwaitMeasurement returns once the periodically updated stream gauges reflect everything before the call.
func (i *installation) mintAndAwaitMeasurement() {
	const evidence = "mintlog_stream_evidence_bytes"
	before := i.scrape()[evidence]
	i.mint()
	wait.True(i.t, func() bool { return i.scrape()[evidence] > before }, "the stream is measured again")
}

func TestDefaultInstallationFiresOnlyWhileSomethingIsBroken(t *testing.T) {
	need.Tools(t)
	t.Parallel()
	i := install(t, sandbox.Open(t, sandbox.Options{Apiservers: 1}), "--victorialogs=")
	wait.True(t, func() bool {
		_, _ = i.Do(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: "postgres-orders.absent/mint?timeout=1ms"}) // it is meant to fail
		return i.scrape()[`mintlog_stream_published_total{stream="MINTLOG_UNANSWERED"}`] > 0
	}, "a request that timed out reaches the stream")
	i.mintAndAwaitMeasurement()
	i.expectFiring()

	// No controller computes this quota's status, so kube-apiserver rejects new Secrets.
	i.kubectl("create", "quota", "no-secrets", "--hard=secrets=0")
	i.kubectl("patch", "quota", "no-secrets", "--subresource=status", "--type=merge", "--patch", `{"status": {"hard": {"secrets": "0"}}}`)
	wait.True(t, func() bool {
		_, err := i.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "create", "secret", "generic", "probe", "--dry-run=server", "--namespace", sandbox.TenantAcme)
		return err != nil && strings.Contains(err.Error(), "quota: no-secrets")
	}, "the quota is not enforced")
	_, err := i.InstallRelease(t.Context(), sandbox.TenantAcme, "Postgres", "billing", sandbox.Values("app"))
	require.NoError(t, err)
	i.expectFiring("MintlogAccountsStuck")
	i.kubectl("delete", "quota", "no-secrets")
	i.expectFiring()

	i.kubectl("patch", "secret", i.credential+".account", "--patch", `{"stringData": {"password": "direct"}}`)
	i.expectFiring("MintlogPasswordOutOfBand")
	i.mint()
	require.NoError(t, os.Remove(i.AuditLog(0)))
	i.expectFiring("MintlogAuditLogMissing")

	i.Process("mintlog").Kill()
	i.expectFiring("MintlogPartMissing", "MintlogTargetDown")
}

func TestOutagesOfVictoriaLogsAndNATSFireTheirAlerts(t *testing.T) {
	need.Tools(t)
	t.Parallel()
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1})
	nats, err := s.StartNATS(context.Background())
	require.NoError(t, err)
	i := install(t, s, "--nats="+nats)
	i.mintAndAwaitMeasurement()
	i.expectFiring()

	i.Process("victoria-logs").Kill()
	i.mint()
	i.expectFiring("MintlogArchiveBehind")

	i.Process("nats-server").Kill()
	i.mint()
	i.expectFiring("MintlogArchiveBehind", "MintlogIngestLag", "MintlogStreamUnreachable")
	i.Process("mintlog").Kill() // a graceful stop would wait for NATS
}

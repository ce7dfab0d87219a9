// Package firing evaluates the chart's alert rules on the metrics of a running mintlog.
package firing

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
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
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// horizon is how many minutes a scraped state is assumed to last: longer than any threshold and "for" of a staged alert.
const horizon = 25

// Scrape returns the current value of each series, including the "up" series that Prometheus adds.
func Scrape(t *testing.T, metricsAddress string) map[string]float64 {
	const up = `up{job="mintlog-metrics"}`
	response, err := http.Get("http://" + metricsAddress + "/metrics")
	if err != nil {
		return map[string]float64{up: 0}
	}
	defer response.Body.Close()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(response.Body)
	require.NoError(t, err)
	samples, err := expfmt.ExtractSamples(&expfmt.DecodeOptions{}, slices.Collect(maps.Values(families))...)
	require.NoError(t, err)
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

// Expect waits until the scraped state would fire exactly the given alerts.
func Expect(t *testing.T, metricsAddress string, alerts ...string) {
	t.Helper()
	type object = map[string]any
	root, err := process.Root()
	require.NoError(t, err)
	rulesPath, promtool := filepath.Join(root, "deploy", "alerts", "mintlog.yaml"), need.Program(t, "promtool")
	var expected []object
	for _, alert := range alerts {
		expected = append(expected, object{"labels": fmt.Sprintf("{alertname=%q}", alert), "value": 1})
	}
	query := fmt.Sprintf(`group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[%dm]))`, horizon)
	file, scrapes := filepath.Join(t.TempDir(), "test.yaml"), time.Tick(2*time.Second)
	wait.For(t, func() error {
		<-scrapes
		var input []object
		for series, value := range Scrape(t, metricsAddress) {
			input = append(input, object{"series": series, "values": extrapolate(series, value)})
		}
		test, err := yaml.Marshal(object{"rule_files": []string{rulesPath}, "tests": []object{{
			"interval": "1m", "input_series": input,
			"promql_expr_test": []object{{"expr": query, "eval_time": fmt.Sprint(horizon, "m"), "exp_samples": expected}},
		}}})
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(file, test, 0o600))
		if out, err := exec.Command(promtool, "test", "rules", file).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

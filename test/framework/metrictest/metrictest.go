// Package metrictest reads metrics by name, from a registry or from a running process.
package metrictest

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"
)

// Gauges returns the series of a gauge. A key is the label values, ordered by label name and joined by spaces.
func Gauges(t testing.TB, from prometheus.Gatherer, name string) map[string]float64 {
	t.Helper()
	values := map[string]float64{}
	for key, m := range series(t, from, name) {
		values[key] = m.GetGauge().GetValue()
	}
	return values
}

// Sum adds up the series of a metric, or returns the one with the given label values. A histogram counts its observations.
func Sum(t testing.TB, from prometheus.Gatherer, name string, labelValues ...string) (sum float64) {
	t.Helper()
	for key, m := range series(t, from, name) {
		if len(labelValues) == 0 || key == strings.Join(labelValues, " ") {
			sum += m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount())
		}
	}
	return sum
}

func series(t testing.TB, from prometheus.Gatherer, name string) map[string]*dto.Metric {
	t.Helper()
	families, err := from.Gather()
	require.NoError(t, err)
	byKey := map[string]*dto.Metric{}
	for _, family := range families {
		if family.GetName() != name {
			continue
		}
		for _, m := range family.GetMetric() {
			var values []string
			for _, label := range m.GetLabel() {
				values = append(values, label.GetValue())
			}
			byKey[strings.Join(values, " ")] = m
		}
	}
	return byKey
}

// Scrape returns the text that a process serves at /metrics.
func Scrape(address string) (string, error) {
	response, err := http.Get("http://" + address + "/metrics")
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return string(text), err
}

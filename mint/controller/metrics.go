package controller

import (
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	reconciles *prometheus.CounterVec
	duration   prometheus.Histogram
	writes     *prometheus.CounterVec
	problems   *prometheus.CounterVec
	open       *prometheus.GaugeVec
	failing    prometheus.Gauge
	failed     sync.Map // the keys that failing counts
}

func newMetrics(registerer prometheus.Registerer) *metrics {
	auto := promauto.With(registerer)
	return &metrics{
		reconciles: auto.NewCounterVec(prometheus.CounterOpts{
			Name: "mintlog_accounts_reconciles_total",
			Help: "Reconciliations, by result: ok, waiting, reported (a source or a format failed), error.",
		}, []string{"result"}),
		duration: auto.NewHistogram(prometheus.HistogramOpts{
			Name:    "mintlog_accounts_reconcile_duration_seconds",
			Help:    "Duration of one reconciliation.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 14),
		}),
		writes: auto.NewCounterVec(prometheus.CounterOpts{
			Name: "mintlog_accounts_writes_total",
			Help: "Successful writes, by object (secret, role, rolebinding, configmap, helmrelease, accountset) and verb (create, write, repair, delete, put back).",
		}, []string{"object", "verb"}),
		problems: auto.NewCounterVec(prometheus.CounterOpts{
			Name: "mintlog_accounts_problems_total",
			Help: "Application problems, counted when they first appear, by reason.",
		}, []string{"reason"}),
		failing: auto.NewGauge(prometheus.GaugeOpts{
			Name: "mintlog_accounts_failing", Help: "Objects whose latest reconciliation failed and is being retried.",
		}),
		open: auto.NewGaugeVec(prometheus.GaugeOpts{
			Name: "mintlog_accounts_open_problems", Help: "Current application problems, by reason.",
		}, []string{"reason"}),
	}
}

// reconciled records the result of reconciling a key of the queue.
func (m *metrics) reconciled(key any, result string) {
	m.reconciles.WithLabelValues(result).Inc()
	if result == "error" {
		if _, counted := m.failed.LoadOrStore(key, true); !counted {
			m.failing.Inc()
		}
	} else if _, counted := m.failed.LoadAndDelete(key); counted {
		m.failing.Dec()
	}
}

func (m *metrics) wrote(object, verb string) { m.writes.WithLabelValues(object, verb).Inc() }

// count counts what has come up and what has gone since an application was looked at before.
func (m *metrics) count(before, now []problem) {
	for _, p := range before {
		m.open.WithLabelValues(p.reason).Dec()
	}
	for _, p := range now {
		m.open.WithLabelValues(p.reason).Inc()
		if !slices.Contains(before, p) {
			m.problems.WithLabelValues(p.reason).Inc()
		}
	}
}

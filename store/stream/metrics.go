package stream

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	published   *prometheus.CounterVec
	full        prometheus.Counter
	tooLarge    prometheus.Counter
	failed      prometheus.Counter
	recreated   *prometheus.CounterVec
	undecodable *prometheus.CounterVec
	stalled     *prometheus.CounterVec
	discarded   *prometheus.CounterVec
	pending     *prometheus.GaugeVec
	lag         *prometheus.GaugeVec
	gapsFound   prometheus.Counter
	gapsOpen    prometheus.Gauge
	bytes       map[string]prometheus.Gauge // by stream that discards nothing
	maxBytes    map[string]prometheus.Gauge
}

func newMetrics(registerer prometheus.Registerer) *metrics {
	auto := promauto.With(registerer)
	counter := func(name, help string) prometheus.Counter {
		return auto.NewCounter(prometheus.CounterOpts{Name: "mintlog_stream_" + name, Help: help})
	}
	vector := func(name, label, help string) *prometheus.CounterVec {
		return auto.NewCounterVec(prometheus.CounterOpts{Name: "mintlog_stream_" + name, Help: help}, []string{label})
	}
	m := &metrics{
		published:   vector("published_total", "stream", "Events that a stream acknowledged, duplicates included."),
		full:        counter("full_total", "Events that a full stream rejected; the publisher retries them."),
		tooLarge:    counter("too_large_total", "Events not sent because they exceed the server's max_payload."),
		failed:      counter("publish_failed_total", "Events that were not acknowledged, for reasons other than a full stream."),
		recreated:   vector("recreated_total", "object", "Streams, consumers and buckets that were recreated or lost acknowledged messages."),
		undecodable: vector("undecodable_total", "consumer", "Messages skipped because they are not events."),
		stalled:     vector("stalled_total", "consumer", "Times a consumer stalled with pending messages."),
		discarded:   vector("discarded_total", "consumer", "Messages that a stream discarded before they were archived."),
		pending: auto.NewGaugeVec(prometheus.GaugeOpts{
			Name: "mintlog_stream_pending", Help: "Messages that a consumer has not acknowledged yet.",
		}, []string{"consumer"}),
		lag: auto.NewGaugeVec(prometheus.GaugeOpts{
			Name: "mintlog_stream_lag_seconds", Help: "Age of a consumer's oldest unacknowledged message; 0 if there is none. Measured every 15 s.",
		}, []string{"consumer"}),
	}
	for consumer := range archiverReads { // so that the first increase is seen
		m.discarded.WithLabelValues(string(consumer))
	}
	m.gapsFound = auto.NewCounter(prometheus.CounterOpts{
		Name: "mintlog_gaps_found_total", Help: "Audit log gaps that this process recorded.",
	})
	m.gapsOpen = auto.NewGauge(prometheus.GaugeOpts{
		Name: "mintlog_gaps_open", Help: "Audit log gaps that no replay has closed.",
	})
	gauge := func(name, help string) prometheus.Gauge {
		return auto.NewGauge(prometheus.GaugeOpts{Name: "mintlog_stream_" + name, Help: help})
	}
	m.bytes = map[string]prometheus.Gauge{
		streamNames[events]: gauge("events_bytes", "Size of the events stream; at its limit, ingest waits."),
		evidenceStream:      gauge("evidence_bytes", "Size of the evidence bucket; at its limit, new evidence is not stored."),
	}
	m.maxBytes = map[string]prometheus.Gauge{
		streamNames[events]: gauge("events_max_bytes", "Size limit of the events stream."),
		evidenceStream:      gauge("evidence_max_bytes", "Size limit of the evidence bucket."),
	}
	return m
}

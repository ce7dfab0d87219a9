// Package cloudwatch reads the audit log of an EKS cluster from CloudWatch Logs, and publishes it to the stream.
//
// CloudWatch is searched by the time of an event, and promises neither a delay nor an order of arrival. So the reader goes by
// what has arrived, and not by the clock: a time is settled once a later event has been in CloudWatch for MaxDelay. Changes
// are published at once. Probes, which make their time count as covered, are published only when it is settled.
package cloudwatch

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/internal/cloudwatchfault"
)

const (
	// DefaultMaxDelay is well above the few minutes that AWS documents.
	DefaultMaxDelay = 15 * time.Minute
	longestInterval = 15 * time.Second
)

// A Stream stores the events, the gaps and the checkpoint. The checkpoint is the heartbeat of the audit webhook, so each of
// the two sources knows where the other has stopped.
type Stream interface {
	ingest.Publisher
	ingest.GapRecorder
	LastHeartbeat(context.Context) (time.Time, error)
	Beat(context.Context, time.Time) error
}

// Options say which log is read.
type Options struct {
	Cluster string
	// CAFile has the CA of the cluster in which mintlog runs. The log of a cluster with another one is never read.
	CAFile string
	// MaxDelay is how long after a later event an event may still arrive.
	MaxDelay time.Duration

	Stream     Stream
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// A Source follows the log of one cluster.
type Source struct {
	options  Options
	reported *cloudwatchfault.Fault

	faults   *prometheus.GaugeVec
	lastRead prometheus.Gauge
	pages    prometheus.Counter
}

// New reads no AWS configuration, so a fault in that is reported like any other, and does not stop the process.
func New(o Options) *Source {
	metrics := promauto.With(o.Registerer)
	s := &Source{
		options: o,
		faults: metrics.NewGaugeVec(prometheus.GaugeOpts{
			Name: cloudwatchfault.Metric, Help: "1 for the fault of the last attempt to read CloudWatch, otherwise 0.",
		}, []string{"fault"}),
		lastRead: metrics.NewGauge(prometheus.GaugeOpts{
			Name: cloudwatchfault.LastReadMetric, Help: "When CloudWatch was last read without a fault; 0 before the first time.",
		}),
		pages: metrics.NewCounter(prometheus.CounterOpts{
			Name: "mintlog_ingest_cloudwatch_pages_total", Help: "Pages that FilterLogEvents has returned, including empty ones.",
		}),
	}
	s.export(nil)
	return s
}

// Run reads until ctx is done. It retries every fault.
func (s *Source) Run(ctx context.Context) error {
	o := s.options
	r := &reader{
		cloud: &awsCloud{cluster: o.Cluster, caFile: o.CAFile, pages: s.pages}, stream: o.Stream,
		source: ingest.Source("cloudwatch", o.Cluster), maxDelay: o.MaxDelay, now: time.Now,
	}
	for {
		err := r.poll(ctx)
		if ctx.Err() != nil {
			return nil
		}
		s.report(err)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(min(o.MaxDelay/10, longestInterval)):
		}
	}
}

func (s *Source) report(err error) {
	fault, isKnown := errors.AsType[*cloudwatchfault.Fault](err)
	switch {
	case err == nil:
		s.lastRead.SetToCurrentTime()
	case !isKnown:
		fault = cloudwatchfault.Unavailable
	}
	s.export(fault)
	switch {
	case fault == s.reported:
	case fault == nil:
		s.options.Log.Info("reading the audit log from CloudWatch again")
	default:
		s.options.Log.Error("cannot read the audit log from CloudWatch", "cluster", s.options.Cluster, "error", err, "fix", fault.Remedy)
	}
	s.reported = fault
}

func (s *Source) export(current *cloudwatchfault.Fault) {
	for _, fault := range cloudwatchfault.All {
		value := 0.0
		if fault == current {
			value = 1
		}
		s.faults.WithLabelValues(fault.Name).Set(value)
	}
}

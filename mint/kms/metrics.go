package kms

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// metrics are counted, or read from the cache when somebody asks.
type metrics struct {
	writes           prometheus.Counter
	secrets, overdue *prometheus.Desc
}

func (o *Operator) register() {
	o.metrics = metrics{
		writes:  prometheus.NewCounter(prometheus.CounterOpts{Name: "mintlog_kms_writes_total", Help: "Secrets that were created or updated."}),
		secrets: prometheus.NewDesc("mintlog_kms_secrets", "KMSSecrets, by the reason of their Ready condition.", []string{"reason"}, nil),
		overdue: prometheus.NewDesc("mintlog_kms_overdue_secrets", "KMSSecrets that were last in sync more than three resync intervals ago, by the reason of their Ready condition.", []string{"reason"}, nil),
	}
	o.Registerer.MustRegister(o.metrics.writes, o)
}

// Describe is of prometheus.Collector.
func (o *Operator) Describe(out chan<- *prometheus.Desc) {
	out <- o.metrics.secrets
	out <- o.metrics.overdue
}

// Collect is of prometheus.Collector.
func (o *Operator) Collect(out chan<- prometheus.Metric) {
	secrets, overdue := map[string]float64{reasonSynced: 0}, map[string]float64{reasonSynced: 0}
	for _, object := range o.informer.GetStore().List() {
		k := object.(*KMSSecret)
		ready, reason := meta.FindStatusCondition(k.Status.Conditions, "Ready"), "Unknown" // not looked at yet
		if ready != nil {
			reason = ready.Reason
		}
		secrets[reason]++
		if time.Since(o.lastInStep(k, ready)) > 3*k.interval() {
			overdue[reason]++
		}
	}
	for reason, n := range secrets {
		out <- prometheus.MustNewConstMetric(o.metrics.secrets, prometheus.GaugeValue, n, reason)
	}
	for reason, n := range overdue {
		out <- prometheus.MustNewConstMetric(o.metrics.overdue, prometheus.GaugeValue, n, reason)
	}
}

// lastInStep is when a KMSSecret was in step for certain. While it is, its status says so once in shownSync: that counts until this
// process has looked.
func (o *Operator) lastInStep(k *KMSSecret, ready *metav1.Condition) time.Time {
	at, looked := o.inStep.Load(k.key())
	switch {
	case ready == nil:
		return k.CreationTimestamp.Time
	case ready.Status != metav1.ConditionTrue || k.Status.LastSyncTime == nil:
		return ready.LastTransitionTime.Time
	case looked:
		return at.(time.Time)
	}
	return k.Status.LastSyncTime.Add(shownSync)
}

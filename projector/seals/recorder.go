package seals

import (
	"context"
	"crypto/ed25519"
	"errors"
	"log/slog"
	"maps"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/stream"
)

// interval is short because rows signed with a new key count as unsigned until the key is recorded.
const interval = 5 * time.Second

// A Recorder copies the newest seals, the public keys and the gaps from the stream to the ConfigMap, and serves repair
// requests. Several may run at once.
type Recorder struct {
	Stream     *stream.Stream
	ConfigMaps corev1client.ConfigMapInterface
	// Refold rewrites one account's history from the stored evidence.
	Refold func(ctx context.Context, namespace, credential string) error
	Log    *slog.Logger
	// Prober is only for mintlog's own commands. If it is nil, no probes are sent.
	Prober coverage.Prober
	// AuditLog says whether the installation reads an audit log. The time without one is recorded as a gap.
	// It is only for mintlog's own commands.
	AuditLog coverage.LogSetting

	unaccepted *prometheus.GaugeVec // without labels, so that it can be absent
	reachable  prometheus.Gauge
}

// Register exports the number of gaps that nobody has accepted, and whether the stream responds. Call it before Run.
func (r *Recorder) Register(registerer prometheus.Registerer) {
	r.unaccepted = promauto.With(registerer).NewGaugeVec(prometheus.GaugeOpts{
		Name: "mintlog_gaps_unaccepted", Help: "Open audit log gaps that nobody has accepted, including past periods with lost probes; absent while the projector cannot tell.",
	}, nil)
	r.reachable = promauto.With(registerer).NewGauge(prometheus.GaugeOpts{
		Name: "mintlog_stream_reachable", Help: "1 if the stream answered the projector's last read, otherwise 0. Measured every 5 s.",
	})
}

// Run reconciles the ConfigMap until ctx is done.
func (r *Recorder) Run(ctx context.Context) error {
	reported := ""
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		switch err := r.reconcile(ctx); {
		case err == nil:
			reported = ""
		case ctx.Err() == nil && !apierrors.IsConflict(err) && err.Error() != reported:
			reported = err.Error()
			r.Log.Warn("recording the newest seals", "configmap", ConfigMapName, "error", err)
		}
	}, interval)
	if r.Prober != nil {
		if err := r.probeAtExit(ctx); err != nil {
			r.Log.Debug("cannot send a last probe", "error", err)
		}
	}
	return nil
}

func (r *Recorder) reconcile(ctx context.Context) error {
	configMap, err := r.ConfigMaps.Get(ctx, ConfigMapName, metav1.GetOptions{})
	if err != nil {
		return errors.Join(err, r.measure(ctx, nil))
	}
	return errors.Join(r.record(ctx, configMap), r.measure(ctx, configMap), r.repair(ctx, configMap.Annotations[repairAnnotation]))
}

// measure sets the gauge, or removes it so that the alert falls back to all open gaps. configMap is nil if it is unreadable.
func (r *Recorder) measure(ctx context.Context, configMap *corev1.ConfigMap) error {
	if r.unaccepted == nil {
		return nil
	}
	gaps, err := r.Stream.Gaps(ctx) // only the leader of a replicated stream answers
	if err == nil {
		r.reachable.Set(1)
	} else {
		r.reachable.Set(0)
	}
	if configMap == nil {
		r.unaccepted.Reset()
		return nil
	}
	stored, invalid := coverage.Decode(configMap.Data, configMap.Annotations)
	if err = errors.Join(err, invalid); err != nil {
		r.unaccepted.Reset()
		return err
	}
	assessment := coverage.Assess(stored.Accepted.Overlay(gaps), stored.Probing, time.Now())
	r.unaccepted.WithLabelValues().Set(float64(len(assessment.Alerting())))
	return nil
}

func (r *Recorder) record(ctx context.Context, configMap *corev1.ConfigMap) error {
	record, err := decode(configMap)
	if err != nil {
		return err
	}
	// Each part is recorded even if another fails.
	isNew := len(configMap.Data) == 0
	err = errors.Join(r.probe(ctx, record, isNew), r.addSeals(ctx, record), r.syncGaps(ctx, record, isNew))
	return errors.Join(err, r.store(ctx, configMap, record))
}

func (r *Recorder) store(ctx context.Context, configMap *corev1.ConfigMap, record *Record) error {
	data, err := record.encode()
	if err == nil && !maps.Equal(data, configMap.Data) {
		configMap.Data = data
		_, err = r.ConfigMaps.Update(ctx, configMap, metav1.UpdateOptions{})
	}
	return err
}

func (r *Recorder) addSeals(ctx context.Context, record *Record) error {
	heads, storedKey, err := archive.NewestSeals(ctx, r.Stream)
	if err != nil && !errors.Is(err, stream.ErrNotFound) {
		return err
	}
	newestKey, err := archive.NewestKey(ctx, r.Stream)
	if err != nil && !errors.Is(err, stream.ErrNotFound) {
		return err
	}
	record.Heads = record.Heads.Join(heads)
	for _, key := range []ed25519.PublicKey{storedKey, newestKey} {
		if len(key) == ed25519.PublicKeySize && !contains(record.Keys, key) {
			record.Keys = append(record.Keys, key)
		}
	}
	span, err := archive.ChangeRowSpan(ctx, r.Stream)
	if err == nil {
		record.ChangeRows = span
	}
	return err
}

// probe notes which probes have arrived, and sends those that are due.
func (r *Recorder) probe(ctx context.Context, record *Record, isNew bool) error {
	if r.Prober == nil {
		return nil
	}
	if err := r.checkPause(ctx, &record.Probing, time.Now()); err != nil {
		return err
	}
	return errors.Join(r.noteArrivals(ctx, &record.Probing), r.Prober.Advance(ctx, &record.Probing, isNew))
}

// longestUnwatchedPause is how long a pause stays covered if the stream was replaced during it.
const longestUnwatchedPause = 5 * time.Minute

// checkPause discards the counter if mintlog was reinstalled during a long pause, which makes that pause a hole. Ingest's
// positions may be lost with the stream, and then no gap would reveal a break in the log.
func (r *Recorder) checkPause(ctx context.Context, state *coverage.Probing, now time.Time) error {
	if state.Series == 0 || now.Sub(state.SentAt) <= longestUnwatchedPause {
		return nil
	}
	created, err := r.Stream.Created(ctx, stream.ArchiverBatches)
	if created.After(state.SentAt) {
		state.Series = 0
	}
	return err
}

func (r *Recorder) noteArrivals(ctx context.Context, state *coverage.Probing) error {
	batch, _, err := r.Stream.LastBatch(ctx)
	if errors.Is(err, stream.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	runs, err := coverage.RunsOfBatch(batch)
	state.NoteArrivals(runs)
	return err
}

// probeAtExit sends a round while ingest may be stopping too. Those probes mark where it has to resume reading, so
// they reveal a part of the log that is lost before the next start.
func (r *Recorder) probeAtExit(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	configMap, err := r.ConfigMaps.Get(ctx, ConfigMapName, metav1.GetOptions{})
	if err != nil {
		return err
	}
	record, err := decode(configMap)
	if err != nil || record.Probing.Sent == 0 || time.Since(record.Probing.SentAt) > longestUnwatchedPause {
		return err
	}
	return errors.Join(r.Prober.Finish(ctx, &record.Probing), r.store(ctx, configMap, record))
}

// syncGaps gives a recreated stream the recorded gaps, and records the stream's. It then begins or ends the time without an
// audit log.
func (r *Recorder) syncGaps(ctx context.Context, record *Record, isNew bool) error {
	if err := r.Stream.RestoreGaps(ctx, record.Gaps); err != nil {
		return err
	}
	if err := r.copyGaps(ctx, record); err != nil {
		return err
	}
	var installed time.Time
	if isNew {
		installed = record.Created
	}
	for _, g := range r.AuditLog.Reconcile(record.Gaps, record.Probing, installed, time.Now()) {
		if err := errors.Join(r.Stream.RecordGap(ctx, g), r.copyGaps(ctx, record)); err != nil {
			return err
		}
	}
	return nil
}

func (r *Recorder) copyGaps(ctx context.Context, record *Record) error {
	gaps, err := r.Stream.Gaps(ctx)
	if err == nil {
		record.Gaps = gaps
	}
	return err
}

package writer

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/stream"
)

const (
	watermarkPoll = 250 * time.Millisecond
	// reviewInterval is how often all periods are compared with VictoriaLogs, which a restore may have set back.
	reviewInterval = 10 * time.Minute
)

// defaultProber is whose probes count without ArchiverOptions.Own. It is the projector's default too.
var defaultProber = attribution.Components([]string{attribution.NamespacePrefix("mintlog") + "projector"})

// A watermarker joins the probes that arrive in the chain's record, which all replicas share. It signs each period of that
// record that VictoriaLogs does not show, so the next probe makes up for a lost row.
type watermarker struct {
	*Archiver
	newest prometheus.Gauge

	mu      sync.Mutex
	arrived []*stream.Message // guarded by mu
	cleared []*stream.Message // whose earlier events are sealed; guarded by mu

	held     []*stream.Message // until their watermark is inserted
	reviewed time.Time
}

func newWatermarker(a *Archiver) *watermarker {
	return &watermarker{Archiver: a, newest: promauto.With(a.options.Registerer).NewGauge(prometheus.GaugeOpts{
		Name: "mintlog_archive_watermark_timestamp_seconds", Help: "When kube-apiserver received the newest whole round of probes that is signed into the archive, as far as this archiver knows; 0 before the first.",
	})}
}

// split separates mintlog's probes from the events to archive. A client's imitation is archived like any refused request.
func (w *watermarker) split(messages []*stream.Message) (events, probes []*stream.Message) {
	own := w.options.Own
	if !own.Known() {
		own = defaultProber
	}
	for _, m := range messages {
		_, isProbe := coverage.ProbeOf(&m.Event)
		isOwn := isProbe && own.OriginOf(&m.Event) == attribution.OriginMintlog
		isImitation := !isOwn && w.options.Own.Known()
		switch {
		case !isProbe || isImitation:
			events = append(events, m)
		case !isOwn || m.Event.Source == format.ReplaySource: // nothing shows that mintlog sent it
			_ = m.Ack() // without it the probe comes again
		default:
			probes = append(probes, m)
		}
	}
	return events, probes
}

// add takes probes, once the events that were fetched with them are sealed.
func (w *watermarker) add(probes []*stream.Message) {
	for _, m := range probes {
		probe, _ := coverage.ProbeOf(&m.Event)
		w.chain.mu.Lock()
		w.chain.requiredFrom = timing.EarliestKnown(w.chain.requiredFrom, time.Unix(probe.Series, 0).UTC())
		w.chain.mu.Unlock()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.arrived = append(w.arrived, probes...)
}

func (w *watermarker) run(ctx context.Context) {
	var clearing sync.WaitGroup
	clearing.Go(func() { w.clearArrivals(ctx) })
	w.Repeat(ctx, "watermarks", func() error {
		timing.Sleep(ctx, watermarkPoll)
		w.mu.Lock()
		w.held, w.cleared = append(w.held, w.cleared...), nil
		w.mu.Unlock()
		if len(w.held) == 0 {
			return nil
		}
		return w.advance(ctx)
	})
	clearing.Wait()
	w.mu.Lock() // a sealer may still be adding probes
	defer w.mu.Unlock()
	for _, m := range slices.Concat(w.held, w.cleared, w.arrived) {
		_ = m.NakWithDelay(0) // without it the probe comes again later
	}
}

// advance records the probes in hand, and signs the periods that they extend.
func (w *watermarker) advance(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var arrivals []coverage.Run
	from := time.Now()
	for _, m := range w.held {
		_ = m.InProgress() // without it the probe comes twice
		probe, _ := coverage.ProbeOf(&m.Event)
		run := probe.Arrival(format.RowTime(&m.Event), m.Stored)
		arrivals, from = append(arrivals, run), timing.Earliest(from, format.RowTime(&m.Event).Add(-format.WatermarkLead))
	}
	if _, err := w.awaitBatches(ctx); err != nil {
		return fmt.Errorf("wait for the events before a probe: %w", err)
	}
	isReview := time.Since(w.reviewed) > reviewInterval
	if isReview {
		from = time.Time{}
	}
	// The stored runs continue the record after an upgrade, and after the loss of the stream.
	stored, err := w.options.Archive.ProbeRuns(ctx, from, w.options.IsOwnKey)
	if isReview && (err == nil || ctx.Err() != nil) { // a review that times out must not hold up new probes
		w.reviewed = time.Now()
	}
	if err != nil {
		return err
	}
	periods, isAppended, err := w.chain.recordProbes(ctx, slices.Concat(stored, arrivals), isReview)
	if isAppended { // otherwise the probes are duplicates, whose watermark may not be visible yet
		err = w.sign(ctx, periods, coverage.Periods(stored), from)
	}
	if err != nil {
		w.reviewed = time.Time{} // the record may have probes that are not signed
		return err
	}
	for _, m := range w.held {
		_ = m.Ack() // without it the probe comes again, and adds nothing
	}
	w.held = nil
	if end := coverage.NewWatermarks(periods, time.Time{}).End(); !end.IsZero() {
		w.newest.Set(float64(end.Unix()))
	}
	return nil
}

// IsOwnKey reports whether a key is the one that the archiver signs with.
func (o Options) IsOwnKey(key ed25519.PublicKey) bool { return key.Equal(o.Key.Public()) }

// recordProbes joins runs with the record, and returns all its periods. With force, it appends a batch even if the record is
// unchanged, which tells the projector the key.
func (c *chain) recordProbes(ctx context.Context, runs []coverage.Run, force bool) (periods []coverage.Run, isAppended bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		if err := c.follow(ctx); err != nil {
			return nil, false, err
		}
		recorded, _ := c.probes.Runs() // an unreadable record is replaced
		joined := coverage.JoinRuns(append(recorded, runs...))
		e := c.emptyEnvelope()
		e.Probes, c.provenFrom = coverage.NewProbeRecord(joined, time.Now()), coverage.NewWatermarks(joined, time.Time{}).RequiredFrom
		if !force && slices.Equal(e.Probes, c.probes) {
			return coverage.Periods(joined), false, nil
		}
		if err := c.publish(ctx, e, nil, nil); !errors.Is(err, stream.ErrConflict) {
			return coverage.Periods(joined), err == nil, err
		}
	}
}

// sign inserts the watermarks that the stored periods lack, which were read back to from.
func (w *watermarker) sign(ctx context.Context, periods, stored []coverage.Run, from time.Time) error {
	// Another replica may have recorded a later probe meanwhile, and a watermark must name the batches before that too.
	heads, err := w.awaitBatches(ctx)
	if err != nil {
		return fmt.Errorf("wait for the events before a watermark: %w", err)
	}
	var lines [][]byte
	bounds := w.Bounds(ctx)
	for _, p := range periods {
		for _, filed := range filingTimes(p, stored) {
			if !p.Until.Before(from) && bounds.Takes(filed, time.Now()) {
				lines = append(lines, format.MarshalLine(format.Watermark{Run: p, Batches: format.NewestBatches(heads, filed)}.Row(w.options.Archive.Cluster(), w.options.Key, filed)))
			}
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return w.options.Archive.Insert(ctx, vlogs.Compress(lines))
}

// filingTimes returns the times of the rows that a period needs, given the stored periods in their order. A row is filed
// where each newly covered time begins, so that an export has the proof of its end. Readers need one near the period's end.
func filingTimes(period coverage.Run, stored []coverage.Run) (times []time.Time) {
	parts := slices.DeleteFunc(slices.Clone(stored), func(s coverage.Run) bool { return !period.Contains(s) })
	if len(parts) == 0 || !parts[0].From.Equal(period.From) {
		times = append(times, period.From)
	}
	for _, part := range parts {
		if len(times) > 0 || !part.Until.Equal(period.Until) {
			times = append(times, timing.Earliest(part.Until, period.Until))
		}
	}
	if len(times) > 0 && period.Until.Sub(times[len(times)-1]) > format.WatermarkLead {
		times = append(times, period.Until)
	}
	return times
}

// awaitBatches returns the newest seals, once VictoriaLogs shows every event that is sealed now.
func (w *watermarker) awaitBatches(ctx context.Context) (format.Heads, error) {
	s := w.options.Stream
	stored, _, err := s.Progress(ctx, stream.ArchiverBatches)
	if err != nil {
		return nil, err
	}
	value, last, err := s.LastBatch(ctx)
	if errors.Is(err, stream.ErrNotFound) {
		return nil, nil
	}
	for sequence := stored + 1; sequence <= last && err == nil; sequence++ {
		err = w.awaitBatch(ctx, sequence)
	}
	if err != nil {
		return nil, err
	}
	newest, _, err := format.OpenEnvelope(value)
	return newest.Heads, err
}

func (w *watermarker) awaitBatch(ctx context.Context, sequence uint64) error {
	value, err := w.options.Stream.BatchAt(ctx, sequence)
	if err != nil {
		return err
	}
	e, _, err := format.OpenEnvelope(value)
	for err == nil && e.Rows > 0 {
		var present map[string]bool
		if present, err = w.options.Archive.RowsOfBatch(ctx, e); len(present) >= e.Rows {
			break
		}
		timing.Sleep(ctx, watermarkPoll)
	}
	return err
}

// ProvenFrom returns the start of a period in which probes got through, according to the archiver that wrote the last
// batch. It is zero if that archiver has seen none.
func ProvenFrom(ctx context.Context, s *stream.Stream) (time.Time, error) {
	value, _, err := s.LastBatch(ctx)
	if errors.Is(err, stream.ErrNotFound) {
		return time.Time{}, nil
	}
	if err != nil {
		return time.Time{}, err
	}
	e, _, err := format.OpenEnvelope(value)
	return e.ProvenFrom, err
}

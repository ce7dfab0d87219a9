package archive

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
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/stream"
)

const watermarkPoll = 250 * time.Millisecond

// defaultProber is whose probes count without ArchiverOptions.Own. It is the projector's default too.
var defaultProber = attribution.Components([]string{attribution.NamespacePrefix("mintlog") + "projector"})

// A watermarker turns the probes that arrive into watermarks. Its state is the watermarks in VictoriaLogs: it extends only
// a run that it reads there, so a restore leaves a hole, and any number of replicas can share the probes.
type watermarker struct {
	*Archiver
	newest prometheus.Gauge

	mu      sync.Mutex
	arrived []*stream.Message // guarded by mu

	held      []*stream.Message // until their watermark is inserted
	unsettled []writtenRun      // which a crash of VictoriaLogs can still lose
	end       time.Time
	announced bool
}

type writtenRun struct {
	coverage.Run
	at time.Time
}

func newWatermarker(a *Archiver) *watermarker {
	return &watermarker{Archiver: a, newest: promauto.With(a.options.Registerer).NewGauge(prometheus.GaugeOpts{
		Name: "mintlog_archive_watermark_timestamp_seconds", Help: "When kube-apiserver received the newest probe that this archiver has signed into the archive; 0 before the first.",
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
		case !isOwn || m.Event.Source == sourceArchive: // nothing shows that mintlog sent it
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
		w.chain.requiredFrom = earliestKnown(w.chain.requiredFrom, time.Unix(probe.Series, 0).UTC())
		w.chain.mu.Unlock()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.arrived = append(w.arrived, probes...)
}

func (w *watermarker) run(ctx context.Context) {
	w.repeat(ctx, "watermarks", func() error {
		sleep(ctx, watermarkPoll)
		w.mu.Lock()
		w.held, w.arrived = append(w.held, w.arrived...), nil
		w.mu.Unlock()
		isDue := len(w.unsettled) > 0 && time.Since(w.unsettled[0].at) > w.options.Settle
		if len(w.held) == 0 && !isDue {
			return nil
		}
		return w.advance(ctx)
	})
	w.mu.Lock() // a sealer may still be adding probes
	defer w.mu.Unlock()
	for _, m := range append(w.held, w.arrived...) {
		_ = m.NakWithDelay(0) // without it the probe comes again later
	}
}

// advance signs the probes in hand into the archive, and again those whose watermark VictoriaLogs has lost.
func (w *watermarker) advance(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var runs []coverage.Run
	oldest := time.Now()
	for _, m := range w.held {
		_ = m.InProgress() // without it the probe comes twice
		probe, _ := coverage.ProbeOf(&m.Event)
		runs, oldest = append(runs, probe.Run(rowTime(&m.Event))), earliest(oldest, rowTime(&m.Event))
	}
	for _, written := range w.unsettled {
		runs = append(runs, written.Run)
	}
	heads, err := w.awaitEarlierEvents(ctx)
	if err != nil {
		return fmt.Errorf("wait for the events before a probe: %w", err)
	}
	public := w.options.Key.Public().(ed25519.PublicKey)
	stored, err := w.options.Archive.probeRuns(ctx, oldest.Add(-watermarkLead), func(key ed25519.PublicKey) bool { return public.Equal(key) })
	if err != nil {
		return err
	}
	written, err := w.insertNew(ctx, stored, runs, heads)
	if err != nil {
		return err
	}
	for _, m := range w.held {
		_ = m.Ack() // without it the probe comes again, and adds nothing
	}
	hadProbes := len(w.held) > 0
	w.held = nil
	w.unsettled = slices.DeleteFunc(w.unsettled, func(r writtenRun) bool { return time.Since(r.at) > w.options.Settle })
	for _, run := range written {
		// What is written a second time is not checked again: VictoriaLogs may never take a row of that age.
		if w.end = latest(w.end, run.Until); hadProbes {
			w.unsettled = append(w.unsettled, writtenRun{run, time.Now()})
		}
	}
	if !w.end.IsZero() {
		w.newest.Set(float64(w.end.Unix()))
	}
	return w.announce(ctx, coverage.NewWatermarks(slices.Concat(stored, written), time.Time{}).RequiredFrom)
}

// insertNew writes a watermark for each run that the arrivals begin or extend.
func (w *watermarker) insertNew(ctx context.Context, stored, arrivals []coverage.Run, heads Heads) (written []coverage.Run, err error) {
	var lines [][]byte
	for _, run := range coverage.JoinRuns(slices.Concat(stored, arrivals)) {
		if slices.ContainsFunc(stored, func(s coverage.Run) bool { return s.Contains(run) }) {
			continue
		}
		// It is filed where its news begin, so that the export of a period includes the proof of that period's end.
		filed := run.From
		for _, s := range stored {
			if run.Contains(s) {
				filed = latest(filed, s.Until)
			}
		}
		if filed.IsZero() {
			filed = time.Now()
		}
		filed = latest(filed, run.Until.Add(-watermarkLead))
		lines = append(lines, marshal(watermark{run, newestBatches(heads)}.row(w.options.Archive.cluster, w.options.Key, filed)))
		written = append(written, run)
	}
	if len(lines) == 0 {
		return nil, nil
	}
	return written, w.options.Archive.insert(ctx, compress(lines))
}

// awaitEarlierEvents returns the newest seals, once VictoriaLogs shows every event that the stream has now.
func (w *watermarker) awaitEarlierEvents(ctx context.Context) (Heads, error) {
	s := w.options.Stream
	for _, consumer := range []stream.Consumer{stream.ArchiverEvents, stream.ArchiverUnanswered, stream.ArchiverIntents} {
		if err := s.AwaitHandled(ctx, consumer, watermarkPoll); err != nil {
			return nil, err
		}
	}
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
	newest, _, err := openEnvelope(value)
	return newest.Heads, err
}

func (w *watermarker) awaitBatch(ctx context.Context, sequence uint64) error {
	value, err := w.options.Stream.BatchAt(ctx, sequence)
	if err != nil {
		return err
	}
	e, _, err := openEnvelope(value)
	for err == nil && e.Rows > 0 {
		var present map[string]bool
		if present, err = w.options.Archive.present(ctx, e); len(present) >= e.Rows {
			break
		}
		sleep(ctx, watermarkPoll)
	}
	return err
}

// announce tells the projector that probes get through, and which key signs the watermarks. Every later batch repeats it.
func (w *watermarker) announce(ctx context.Context, provenFrom time.Time) error {
	if w.announced || provenFrom.IsZero() {
		return nil
	}
	c := w.chain
	c.mu.Lock()
	defer c.mu.Unlock()
	c.provenFrom = provenFrom
	err := c.follow(ctx)
	if err == nil {
		err = c.publish(ctx, c.emptyEnvelope(), nil, nil)
	}
	w.announced = err == nil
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
	e, _, err := openEnvelope(value)
	return e.ProvenFrom, err
}

package writer

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
)

// Defaults and bounds of an Archiver.
const (
	defaultBatch = 2000
	defaultWait  = time.Second
	// defaultSettle is more than VictoriaLogs takes to write to disk: for a second it gathers, after five more a part is due, and
	// it looks for such every five.
	defaultSettle = 15 * time.Second

	defaultVisible = 3 * time.Second // VictoriaLogs shows what it took after about one

	// fresh is how old an event may be that cannot be in the archive yet but with one of the last batches. The stream itself
	// knows again what it took within two minutes.
	fresh = 30 * time.Second

	// maxSending bounds the memory for a backlog of batches.
	maxSending = 8

	// maxDelay is how long a batch that is missing again and again waits for its next look.
	maxDelay = 10 * time.Minute
	// callTimeout ends what an archive that hangs was asked.
	callTimeout = 20 * time.Second
	// keepInterval is how often the stream is told that a batch is still in hand.
	keepInterval = 20 * time.Second
	// A stopped archiver's batch is redelivered after handoverFactor times Visible, so that a slow insert is not repeated.
	handoverFactor = 5
	// retentionAge is how long VictoriaLogs' configuration is taken to be what it was.
	retentionAge = 10 * time.Minute
)

// Options say from where an Archiver reads, where to it writes, and how patiently.
type Options struct {
	Archive *search.Archive
	Stream  *stream.Stream
	Key     ed25519.PrivateKey     // signs what is archived
	Own     attribution.Identities // of the components; if unknown, rows do not say whether mintlog sent a request, and there are no change rows
	// Deadline is how long events may take to arrive before a change row is written without them; 0: two minutes.
	Deadline time.Duration

	Batch   int           // events fetched at a time; 0: 2000
	Wait    time.Duration // for a batch to fill; 0: a second
	Visible time.Duration // how long VictoriaLogs may take to show what it was sent; 0: 3 s
	// Settle is the time between an insert and the read-back that counts; 0: 15 s. If VictoriaLogs needs longer to
	// write to disk (-inmemoryDataFlushInterval), its crash can lose events.
	Settle   time.Duration
	Patience time.Duration // how long a batch is sent again and again that does not arrive whole; 0: an hour
	// ComparisonBytes is the memory for the events of one comparison with the change rows; 0: search.ComparisonBytes.
	ComparisonBytes int

	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// An Archiver brings the events of the stream into the archive, in sealed batches: first into the stream of batches, where
// each has its place behind the others for good, and from there into VictoriaLogs until that has it all.
type Archiver struct {
	options Options
	metrics *archiverMetrics
	chain   *chain
	probes  *watermarker
	storing sync.Map // the IDs of the batches of change rows that are in hand
	// sending has one item for each batch whose content is in memory for its first insert.
	sending chan struct{}

	mu        sync.Mutex
	retention vlogs.Retention // guarded by mu, as is the next
	readAt    time.Time
}

type archiverMetrics struct {
	inserted, found, acknowledged, unconfirmed, errors prometheus.Counter
	held                                               *prometheus.GaugeVec
	setAside                                           *prometheus.CounterVec
}

func newArchiverMetrics(registerer prometheus.Registerer) *archiverMetrics {
	auto := promauto.With(registerer)
	counter := func(name, help string) prometheus.Counter {
		return auto.NewCounter(prometheus.CounterOpts{Name: "mintlog_archive_" + name, Help: help})
	}
	m := &archiverMetrics{
		inserted:     counter("inserted_total", "Rows sent to VictoriaLogs: one per event and one seal per batch."),
		acknowledged: counter("acknowledged_total", "Rows that were read back after VictoriaLogs had written them to disk."),
		unconfirmed:  counter("unconfirmed_total", "Rows that were sent and not found when read back; each is retried."),
		errors:       counter("errors_total", "Failed requests to VictoriaLogs or the stream; each is retried."),
		found:        counter("found_total", "Events that were not sent because VictoriaLogs already had them."),
		held: auto.NewGaugeVec(prometheus.GaugeOpts{
			Name: "mintlog_archive_held", Help: "Events that the archiver holds: for archiver-batches, sealed and waiting to be read back from VictoriaLogs; for the other consumers, waiting to be sealed.",
		}, []string{"consumer"}),
		setAside: auto.NewCounterVec(prometheus.CounterOpts{
			Name: "mintlog_archive_set_aside_total", Help: "Events that could not be archived, by reason.",
		}, []string{"reason"}),
	}
	for _, reason := range []string{reasonTooLong, reasonRetention, reasonUnconfirmed} { // so that the first increase is seen
		m.setAside.WithLabelValues(reason)
	}
	for _, consumer := range append(slices.Clone(EventConsumers), stream.ArchiverBatches) {
		m.held.WithLabelValues(string(consumer))
	}
	return m
}

// EventConsumers deliver the events that the archiver seals.
var EventConsumers = []stream.Consumer{stream.ArchiverEvents, stream.ArchiverUnanswered, stream.ArchiverIntents, stream.ArchiverAttempts}

// Why an event is not archived.
const (
	reasonTooLong     = "too_long"
	reasonRetention   = "retention"
	reasonUnconfirmed = "unconfirmed"
)

// NewArchiver returns an Archiver that Run starts.
func NewArchiver(o Options) *Archiver {
	o.Batch, o.Patience = cmp.Or(o.Batch, defaultBatch), cmp.Or(o.Patience, format.DefaultPatience)
	o.Wait, o.Visible, o.Settle = cmp.Or(o.Wait, defaultWait), cmp.Or(o.Visible, defaultVisible), cmp.Or(o.Settle, defaultSettle)
	o.Log, o.Deadline = cmp.Or(o.Log, slog.Default()), cmp.Or(o.Deadline, attribution.DefaultDeadline)
	a := &Archiver{
		options: o, metrics: newArchiverMetrics(o.Registerer), sending: make(chan struct{}, maxSending),
		chain: &chain{stream: o.Stream, cluster: o.Archive.Cluster(), key: o.Key, deriving: o.Own.Known()},
	}
	a.probes = newWatermarker(a)
	return a
}

// Run archives events until ctx is done. While VictoriaLogs is down they stay in the stream. It also runs the functions
// alongside, once VictoriaLogs shows what an earlier archiver sent.
func (a *Archiver) Run(ctx context.Context, alongside ...func(context.Context)) {
	// What an Archiver before this one sent in its last moment has to be visible before it is asked for.
	timing.Sleep(ctx, a.options.Visible)
	var running sync.WaitGroup
	for _, consumer := range EventConsumers {
		running.Go(func() { a.Repeat(ctx, string(consumer), func() error { return a.seal(ctx, consumer) }) })
	}
	running.Go(func() {
		a.Repeat(ctx, string(stream.ArchiverBatches), func() error { return a.deliver(ctx, &running) })
	})
	running.Go(func() { a.archiveGaps(ctx) })
	running.Go(func() { a.probes.run(ctx) })
	for _, run := range alongside {
		running.Go(func() { run(ctx) })
	}
	running.Wait()
}

// Options returns the archiver's options, with their defaults.
func (a *Archiver) Options() Options { return a.options }

// Repeat does the same again and again until ctx is done, after an error with a pause.
func (a *Archiver) Repeat(ctx context.Context, what string, do func() error) {
	for failures := 0; ctx.Err() == nil; {
		err := do()
		if err == nil {
			failures = 0
			continue
		}
		if ctx.Err() != nil {
			return
		}
		failures++
		a.metrics.errors.Inc()
		a.options.Log.Warn("archiving", "what", what, "error", err)
		timing.Sleep(ctx, timing.Backoff(failures))
	}
}

// seal takes what a stream has, and acknowledges it when it is in batches. It retries instead of giving messages back:
// the stream detects discarded ones by comparing its sequences with the number of deliveries.
func (a *Archiver) seal(ctx context.Context, consumer stream.Consumer) error {
	messages, err := a.options.Stream.Fetch(ctx, consumer, a.options.Batch, a.options.Wait)
	if err != nil {
		return fmt.Errorf("fetch: %w", err)
	}
	messages, probes := a.probes.split(messages)
	defer a.probes.add(probes)
	deliveries := make([]*stream.Delivery, len(messages))
	for i, m := range messages {
		deliveries[i] = &m.Delivery
	}
	held := a.metrics.held.WithLabelValues(string(consumer))
	held.Set(float64(len(messages)))
	defer held.Set(0)
	holding, release := context.WithCancel(ctx)
	defer release()
	go keep(holding, deliveries...)
	sealed := false
	a.Repeat(holding, string(consumer), func() error {
		err := a.sealAll(ctx, messages)
		if sealed = err == nil; sealed {
			release()
		}
		return err
	})
	for _, m := range messages {
		answer := m.Ack
		if !sealed {
			answer = func() error { return m.NakWithDelay(0) }
		}
		if err := answer(); err != nil {
			a.options.Log.Warn("acknowledge", "sequence", m.Sequence, "error", err)
		}
	}
	return nil
}

func (a *Archiver) sealAll(ctx context.Context, messages []*stream.Message) error {
	messages = withoutReplayedCopies(messages)
	recorded, err := a.recorded(ctx, messages)
	if err != nil {
		return err
	}
	found, bounds := len(recorded), a.Bounds(ctx)
	var entries []format.Entry
	var sealed []*event.Event
	var rejected []*stream.Message
	var setAside []func() // said when the others are kept: until then all come again
	for _, m := range messages {
		id := m.Event.Identity()
		if recorded[id] {
			continue
		}
		recorded[id] = true // the same event may have been published twice
		if bounds.HasExpired(format.RowTime(&m.Event), time.Now()) {
			continue // VictoriaLogs would have deleted it by now, so nothing is lost
		}
		e, reason := a.entry(id, &m.Event, bounds)
		if reason != "" {
			rejected = append(rejected, m)
			setAside = append(setAside, func() {
				a.metrics.setAside.WithLabelValues(reason).Inc()
				a.options.Log.Error("an event is not archived", "reason", reason, "event", id, "received", m.Event.RequestReceivedTimestamp)
			})
			continue
		}
		entries, sealed = append(entries, e), append(sealed, &m.Event)
	}
	if err := a.chain.append(ctx, entries); err != nil {
		return err
	}
	if a.chain.deriving && len(messages) < a.options.Batch { // in a backlog, raw rows come first
		a.writeConclusive(ctx, sealed)
	}
	if err := a.recordRejected(ctx, rejected, bounds); err != nil {
		return err
	}
	a.metrics.found.Add(float64(found))
	for _, say := range setAside {
		say()
	}
	return nil
}

// withoutReplayedCopies leaves out the replayed events whose original is among the messages, so that the original is sealed.
func withoutReplayedCopies(messages []*stream.Message) []*stream.Message {
	isReplayed := func(m *stream.Message) bool { return m.Event.Source == format.ReplaySource }
	if !slices.ContainsFunc(messages, isReplayed) {
		return messages
	}
	originals := map[string]bool{}
	for _, m := range messages {
		if !isReplayed(m) {
			originals[m.Event.Identity()] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(messages), func(m *stream.Message) bool { return isReplayed(m) && originals[m.Event.Identity()] })
}

// recorded returns those events that the archive has. It is asked only about what may have been published before.
func (a *Archiver) recorded(ctx context.Context, messages []*stream.Message) (map[string]bool, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var old []event.Event
	for _, m := range messages {
		e := &m.Event
		if e.Source == format.ReplaySource || time.Since(m.Stored) > fresh || m.Stored.Sub(e.StageTimestamp).Abs() > fresh {
			old = append(old, *e)
		}
	}
	return a.options.Archive.RecordedEvents(ctx, old)
}

// entry is the row of an event, or why VictoriaLogs would not have it.
func (a *Archiver) entry(id string, e *event.Event, bounds vlogs.Retention) (format.Entry, string) {
	if !bounds.Takes(format.RowTime(e), time.Now()) {
		return format.Entry{}, reasonRetention
	}
	encoded, err := format.NewEntry(a.options.Archive.Cluster(), id, a.options.Own, e)
	if err != nil { // it is too long, or no JSON can hold it: trying again would not help
		return format.Entry{}, reasonTooLong
	}
	return encoded, ""
}

// deliver begins with the batch that is next. Any number may be on their way.
func (a *Archiver) deliver(ctx context.Context, running *sync.WaitGroup) error {
	select {
	case a.sending <- struct{}{}:
	case <-ctx.Done():
		return nil
	}
	sent := sync.OnceFunc(func() { <-a.sending })
	b, err := a.options.Stream.NextBatch(ctx, a.options.Wait)
	if b == nil {
		sent()
		return err
	}
	running.Go(func() {
		defer sent()
		ctx, done := context.WithCancel(ctx)
		defer done()
		running.Go(func() { keep(ctx, &b.Delivery) })
		a.store(ctx, b, sent)
		if stopping := ctx.Err() != nil; stopping {
			_ = b.NakWithDelay(handoverFactor * a.options.Visible) // otherwise the batch and the watermark wait a minute for its redelivery
		}
	})
	return err
}

// keep asks for more time until ctx is done.
func keep(ctx context.Context, held ...*stream.Delivery) {
	for timing.Sleep(ctx, keepInterval); ctx.Err() == nil; timing.Sleep(ctx, keepInterval) {
		for _, d := range held {
			_ = d.InProgress() // without it the message comes a second time, and what is there is not sent again
		}
	}
}

// store brings one batch into VictoriaLogs: it sends what is missing until all has been there for as long as it takes to be
// written to disk. It calls sent once it no longer holds the batch's content.
func (a *Archiver) store(ctx context.Context, b *stream.Batch, sent func()) {
	log := a.options.Log.With("sequence", b.Sequence)
	e, body, err := format.OpenEnvelope(b.Value)
	if errors.Is(err, format.ErrNewerFormat) {
		a.metrics.errors.Inc()
		log.Error("leaving a batch in the stream", "error", err)
		return
	}
	if err != nil {
		log.Error("discarding an unreadable batch", "error", err)
		if err := a.RecordLoss(ctx, gap.Gap{Source: coverage.UnreadableSource, Reason: "a batch in the stream is unreadable", Until: b.Stored}); err != nil {
			log.Warn("archiving", "error", err)
			return
		}
		_ = b.Term("not a batch") // without it the batch comes again
		return
	}
	if !e.LastChange.IsZero() {
		a.storeChanges(ctx, b, e, body, sent)
		return
	}
	if e.Rows == 0 { // it only carried a gap or an announcement
		_ = b.Ack()
		return
	}
	held := a.metrics.held.WithLabelValues(string(stream.ArchiverBatches))
	held.Add(float64(e.Rows - 1))
	defer held.Sub(float64(e.Rows - 1))
	answering := time.Now() // since when VictoriaLogs answers
	for looks, failures := 0, 0; ctx.Err() == nil; {
		missing, err := a.complete(ctx, b, e)
		sent()
		lost := ""
		switch {
		case errors.Is(err, stream.ErrNotFound):
			lost = "the stream discarded the batch before VictoriaLogs had stored it"
		case err == nil && looks > 0 && missing > 0:
			a.metrics.unconfirmed.Add(float64(missing))
			log.Warn("resending rows that VictoriaLogs did not store", "rows", missing, "of", e.Rows)
			if time.Since(answering) > a.options.Patience {
				lost = "VictoriaLogs accepted the batch repeatedly and did not store it"
			}
		}
		if lost != "" {
			if err = a.abandon(ctx, b, e, missing, lost); err == nil {
				return
			}
		}
		if err != nil {
			failures++
			a.metrics.errors.Inc()
			log.Warn("archiving", "error", err)
			timing.Sleep(ctx, a.options.Visible+timing.Backoff(failures))
			answering = time.Now()
			continue
		}
		if looks > 0 && missing == 0 {
			a.metrics.acknowledged.Add(float64(e.Rows))
			_ = b.Ack() // without it the batch comes again
			return
		}
		timing.Sleep(ctx, min(a.options.Settle<<min(looks, 16), maxDelay))
		looks++
	}
}

// complete sends what the archive does not show of a batch, and says how many rows that was.
func (a *Archiver) complete(ctx context.Context, b *stream.Batch, e format.Envelope) (missing int, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	value := b.Value
	b.Value = nil // the stream has it: what waits holds no event
	present, err := a.options.Archive.RowsOfBatch(ctx, e)
	if missing = e.Rows - len(present); err != nil || missing <= 0 {
		return 0, err
	}
	if value == nil {
		if value, err = a.options.Stream.BatchAt(ctx, b.Sequence); err != nil {
			return missing, err
		}
	}
	_, body, err := format.OpenEnvelope(value)
	if err == nil && len(present) > 0 {
		var lines map[string][]byte
		lines, err = decompress(body)
		maps.DeleteFunc(lines, func(id string, _ []byte) bool { return present[id] })
		body = vlogs.Compress(slices.Collect(maps.Values(lines)))
	}
	if err == nil {
		err = a.options.Archive.Insert(ctx, body)
	}
	if err != nil {
		return 0, err
	}
	a.metrics.inserted.Add(float64(missing))
	return missing, nil
}

// Bounds is the archive's retention as it was last read; what was never read has no bound.
func (a *Archiver) Bounds(ctx context.Context) vlogs.Retention {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	a.mu.Lock()
	defer a.mu.Unlock()
	if now := time.Now(); a.readAt.IsZero() || now.Sub(a.readAt) > retentionAge {
		r, err := a.options.Archive.ReadRetention(ctx)
		if err != nil {
			a.options.Log.Warn("cannot read the retention of VictoriaLogs", "error", err)
		} else {
			a.retention = r
			a.chain.retention.Store(int64(r.Past.Seconds()))
		}
		a.readAt = now
	}
	return a.retention
}

package deriver

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
)

const (
	// busyBatches is the number of waiting batches at which the deriver pauses, so that raw rows always find room.
	busyBatches = 100
	// queriesTimeout ends a series of queries that hangs. It must not apply to the stream, which would then wait as long for a
	// lost response.
	queriesTimeout = 5 * time.Minute
	// Under steady traffic the periods overlap, so the deriver rests for restFactor times as long as it has worked, and at
	// most for maxRest times ArchiverOptions.Wait.
	restFactor, maxRest = 9, 15
	// maxRetryDelay is how long a period waits at most after its queries have failed.
	maxRetryDelay = 2 * time.Minute
)

// A Writer is what the deriver needs from the archiver that it runs beside. See writer.Archiver for the methods.
type Writer interface {
	Follow(ctx context.Context) (writer.NewBatches, error)
	State() writer.ChainState
	AppendChanges(ctx context.Context, rows []change.Row, stored uint64) error
	Announce(ctx context.Context, previous, span change.Span, checked format.CheckedDays) error
	RecordLoss(ctx context.Context, g gap.Gap) error

	Bounds(ctx context.Context) vlogs.Retention
	Repeat(ctx context.Context, what string, do func() error)
}

// A deriver keeps the change rows equal to what follows from the signed events. Each sealed batch and each gap gives it
// a period to compare, and a start gives it the days that have changed since they were last compared. A period is done
// once no row is missing. Every replica does this for all batches.
type deriver struct {
	writer  Writer
	options writer.Options
	schedule
	gaps     []gap.Gap
	expected map[stream.Consumer]uint64 // the last event that was waiting at the previous step
	chained  map[string]chainedSeals    // by series

	// sequence is the last batch, and stored the last up to which VictoriaLogs has all.
	sequence, stored uint64
	// span and checked can be announced once no period is left.
	span      change.Span
	checked   format.CheckedDays
	announced time.Time
}

// Run writes change rows until ctx is done. Without o.Own there are none, and it returns at once.
func Run(ctx context.Context, w Writer, o writer.Options) {
	if !o.Own.Known() {
		return
	}
	d := &deriver{writer: w, options: o, expected: map[stream.Consumer]uint64{}, chained: map[string]chainedSeals{}}
	w.Repeat(ctx, "change rows", func() error {
		began := time.Now()
		more, err := d.step(ctx)
		if err == nil && !more {
			timing.Sleep(ctx, min(max(2*o.Wait, restFactor*time.Since(began)), maxRest*o.Wait))
		}
		return err
	})
}

// step advances one recent and one old period, so that neither kind waits for the other. It reports whether more are due.
func (d *deriver) step(ctx context.Context) (more bool, err error) {
	horizon, err := d.observe(ctx)
	if err == nil {
		d.readBack(ctx)
		err = d.announce(ctx)
	}
	if err != nil {
		return false, err
	}
	d.plan(horizon, d.stored)
	for _, queue := range []*periods{&d.recent, &d.old} {
		p, due := queue.pop(horizon)
		if !due {
			continue
		}
		parts, failure := d.advance(ctx, p, horizon)
		if failure != nil {
			p.failures++
			p.retryAt = time.Now().Add(min(d.options.Wait<<min(p.failures, 16), maxRetryDelay))
			d.waiting, err = append(d.waiting, p), errors.Join(err, failure)
			continue
		}
		*queue = append(*queue, parts...)
		more = more || len(*queue) > 0
	}
	return more, err
}

// advance compares a period that is small enough, and splits any other.
func (d *deriver) advance(ctx context.Context, p period, horizon time.Time) (parts []period, err error) {
	querying, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	var ranges []timing.Range
	switch {
	case p.size == oneChunk:
		return nil, d.reconcileInParts(ctx, p, search.Part{MaxBytes: d.options.ComparisonBytes}, horizon)
	case p.size == wholeArchive:
		ranges, err = d.changedDays(querying, p.To)
		p.size = anySize
	case p.To.Sub(p.From) > 2*timing.Day:
		ranges, err = splitByDay(querying, d.options.Archive, p.Range)
	default:
		ranges, err = chunks(querying, d.options.Archive, timing.Range{From: p.From, To: timing.Earliest(p.To.Add(attribution.CommitBefore), horizon)})
		p.size = oneChunk
	}
	p.failures = 0
	for _, p.Range = range ranges {
		parts = append(parts, p)
	}
	return parts, err
}

// observe collects new periods. It returns the time before which VictoriaLogs has all events that are expected, which is
// zero while events are queueing: they come first, and any commit's request may be among them.
func (d *deriver) observe(ctx context.Context) (horizon time.Time, err error) {
	now, queueing := time.Now(), false
	for _, consumer := range writer.EventConsumers {
		acknowledged, waiting, err := d.options.Stream.Progress(ctx, consumer)
		if err != nil {
			return horizon, err
		}
		expected, known := d.expected[consumer]
		queueing = queueing || waiting >= d.options.Batch || waiting > 0 && (!known || acknowledged < expected)
		d.expected[consumer] = acknowledged + uint64(waiting)
	}
	if err := errors.Join(d.addGaps(ctx), d.addBatches(ctx)); err != nil {
		return horizon, err
	}
	stored, waiting, err := d.options.Stream.Progress(ctx, stream.ArchiverBatches)
	if err != nil || queueing || waiting >= busyBatches {
		return horizon, err
	}
	d.stored, horizon = stored, now.Add(-d.options.Deadline)
	for _, p := range d.waiting {
		if p.after > d.stored && p.writes == 0 {
			horizon = timing.Earliest(horizon, p.From.Add(attribution.CommitAfter-attribution.CommitBefore))
		}
	}
	return horizon, nil
}

// addBatches adds a period for each batch that any replica has sealed since the last call.
func (d *deriver) addBatches(ctx context.Context) error {
	batches, err := d.writer.Follow(ctx)
	if err != nil {
		return err
	}
	now := time.Now()        // after every batch that Follow has returned
	if !batches.Continuous { // these two periods include the known gaps and batches
		recent := now.Add(-d.options.Deadline)
		d.schedule = schedule{waiting: periods{
			{Range: timing.Range{To: recent}, size: wholeArchive, after: batches.Sequence},
			{Range: timing.Range{From: recent.Add(-attribution.CommitAfter), To: now}, after: batches.Sequence},
		}}
		d.span = change.Span{From: now.UTC(), Until: now.UTC()}
		batches.Sealed = slices.DeleteFunc(batches.Sealed, func(b writer.SealedPeriod) bool { return b.Last.Before(now) })
	}
	for _, b := range batches.Sealed {
		p := period{Range: timing.Range{From: b.First, To: b.Last}, after: b.Sequence, sealed: b.SealedAt}
		p.From, p.To = p.From.Add(-attribution.CommitAfter), p.To.Add(time.Microsecond) // a commit decides about an earlier request
		if p.To.After(now) {                                                            // events from a fast clock must not hold up the others
			d.addEvidence(period{Range: timing.Range{From: now, To: p.To}, after: p.after, sealed: p.sealed})
			p.From, p.To = timing.Earliest(p.From, now), now
		}
		d.addEvidence(p)
		d.span.Until = timing.Latest(d.span.Until, p.sealed.Add(time.Microsecond))
	}
	d.sequence = batches.Sequence
	return nil
}

// addGaps adds a period for each gap that is new or has grown: a request without a commit may no longer count as failed.
func (d *deriver) addGaps(ctx context.Context) error {
	gaps, err := d.options.Stream.Gaps(ctx)
	if err != nil {
		return err
	}
	for _, g := range gaps {
		if !slices.ContainsFunc(d.gaps, func(known gap.Gap) bool { return known.From.Equal(g.From) && known.End().Equal(g.End()) }) {
			from, until := g.Window()
			d.addEvidence(period{Range: timing.Range{From: from.Add(-attribution.CommitAfter), To: timing.Earliest(until.Add(attribution.CommitBefore), time.Now())}})
		}
	}
	d.gaps = gaps
	return nil
}

// reconcile writes the missing rows of a part of a chunk. If there are any, the chunk is checked again when they are stored.
func (d *deriver) reconcile(ctx context.Context, chunk period, part search.Part, horizon time.Time) error {
	o := search.ChangeOptions{Own: d.options.Own, JoinOptions: attribution.JoinOptions{Now: horizon.Add(d.options.Deadline), Deadline: d.options.Deadline}}
	querying, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	removed, err := d.removed(querying, chunk.Range)
	if err != nil {
		return err
	}
	probed, watermark, err := d.probed(querying, chunk.Range)
	if err != nil {
		return err
	}
	o.Gaps = slices.Concat(coverage.Unsigned(d.gaps), removed)
	comparison := change.NewComparison(d.options.Archive.Cluster())
	comparison.ShowsAbsence = func(e *event.Event) bool { return probed.ShowsAbsence(e, watermark, d.options.Deadline) }
	err = d.options.Archive.CompareChanges(querying, chunk.Range, part, o, comparison, func(seal format.Row) (bool, error) {
		trusted, err := d.trusts(ctx, seal)
		if last, _ := format.ReadTime(seal, format.FieldTime); !trusted && err == nil {
			d.span.Skipped = timing.Latest(d.span.Skipped, last)
		}
		return trusted, err
	})
	if err != nil {
		return err
	}
	d.span.Cozystack = timing.Latest(d.span.Cozystack, comparison.Cozystack)
	// A row that is written in uncovered time keeps its doubt, so it first waits for probes that are only late.
	held := period{heldSince: cmp.Or(chunk.heldSince, time.Now()), retryAt: time.Now().Add(2 * d.options.Wait)}
	awaitsProbe := func(e *event.Event) bool {
		return time.Since(held.heldSince) < d.probePatience() || coverage.AwaitsWatermark(e, watermark, d.options.Deadline)
	}
	var rows []change.Row
	bounds := d.writer.Bounds(ctx)
	for _, missing := range comparison.Missing {
		switch at := missing.Time(); {
		case !bounds.Takes(at, time.Now()):
			d.span.Skipped = timing.Latest(d.span.Skipped, at)
		case missing.Doubted != nil && awaitsProbe(missing.Doubted):
			held.From, held.To = timing.EarliestKnown(held.From, at), timing.Latest(held.To, at.Add(time.Microsecond))
		default:
			rows = append(rows, missing.Row)
		}
	}
	if !held.To.IsZero() {
		held.sealed = timing.Latest(chunk.sealed, held.From)
		d.checked.Forget(chunk.Range)
		d.waiting = append(d.waiting, held)
	}
	if len(rows) == 0 {
		return nil
	}
	after, err := d.removed(querying, chunk.Range)
	if err != nil {
		return err
	}
	if len(after) > len(removed) {
		return errors.New("VictoriaLogs lost rows while they were compared")
	}
	d.checked.Forget(chunk.Range)
	if chunk.writes > 1 {
		d.options.Log.Warn("resending change rows that VictoriaLogs did not store", "rows", len(rows), "from", chunk.From, "until", chunk.To)
		chunk.retryAt = time.Now().Add(d.options.Settle << min(chunk.writes, 8))
	}
	if err := d.writer.AppendChanges(ctx, rows, d.stored); err != nil {
		return err
	}
	chunk.after, chunk.writes, chunk.failures = d.writer.State().Sequence, chunk.writes+1, 0
	if chunk.writes == 1 && d.isUntouched(chunk) {
		d.written = append(d.written, newWrittenChunk(chunk, rows))
		return nil
	}
	d.waiting = append(d.waiting, chunk)
	return nil
}

// announce says in the stream which changes have their rows. The projector copies that to where verify reads it.
func (d *deriver) announce(ctx context.Context) error {
	span, now := d.span, time.Now().UTC()
	isFuture := func(t time.Time) bool { return t.After(now.Add(ledger.ClockSkew)) } // it comes from a clock that was fast
	if isFuture(span.Until) {
		span.Until = now.Add(-ledger.ClockSkew)
	}
	for _, p := range slices.Concat(d.waiting, d.recent, d.old) {
		span.Until = timing.Earliest(span.Until, p.sealed)
	}
	for _, w := range d.written {
		span.Until = timing.Earliest(span.Until, w.sealed)
	}
	c := d.writer.State()
	changed := span.Until.After(c.Derived.Until) || isFuture(c.Derived.Until)
	if c.Sequence == 0 || !changed || time.Since(d.announced) < d.options.Settle {
		return nil
	}
	span.From, span.Skipped = timing.Earliest(cmp.Or(c.Derived.From, span.From), now), timing.Latest(c.Derived.Skipped, span.Skipped)
	span.Cozystack = timing.Latest(c.Derived.Cozystack, span.Cozystack)
	complete := !span.Until.IsZero()
	err := d.writer.Announce(ctx, c.Derived, span, d.checked)
	if errors.Is(err, stream.ErrConflict) || errors.Is(err, stream.ErrFull) {
		return nil // the next step tries again
	}
	if !complete {
		return err
	}
	if err == nil && d.announced.IsZero() {
		d.options.Log.Info("all archived changes have their rows")
	}
	d.announced = time.Now()
	return err
}

package archive

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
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

// A deriver keeps the change rows equal to what follows from the signed events. Each sealed batch and each gap gives it
// a period to compare, and a start gives it the days that have changed since they were last compared. A period is done
// once no row is missing. Every replica does this for all batches.
type deriver struct {
	*Archiver
	schedule
	gaps     []gap.Gap
	expected map[stream.Consumer]uint64 // the last event that was waiting at the previous step
	chained  map[string]chainedSeals    // by series

	// sequence is the last batch, and stored the last up to which VictoriaLogs has all.
	sequence, stored uint64
	// span and checked can be announced once no period is left.
	span      change.Span
	checked   checkedDays
	announced time.Time
}

func (a *Archiver) deriveChanges(ctx context.Context) {
	d := &deriver{Archiver: a, expected: map[stream.Consumer]uint64{}, chained: map[string]chainedSeals{}}
	a.repeat(ctx, "change rows", func() error {
		began := time.Now()
		more, err := d.step(ctx)
		if err == nil && !more {
			sleep(ctx, min(max(2*a.options.Wait, restFactor*time.Since(began)), maxRest*a.options.Wait))
		}
		return err
	})
}

// step advances one recent and one old period, so that neither kind waits for the other. It reports whether more are due.
func (d *deriver) step(ctx context.Context) (more bool, err error) {
	horizon, err := d.observe(ctx)
	if err == nil {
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
	var ranges []timeRange
	switch {
	case p.size == oneChunk:
		return nil, d.reconcile(ctx, p, horizon)
	case p.size == wholeArchive:
		ranges, err = d.changedDays(querying, p.to)
		p.size = anySize
	case p.to.Sub(p.from) > 2*oneDay:
		ranges, err = d.options.Archive.splitByDay(querying, p.timeRange)
	default:
		ranges, err = d.options.Archive.chunks(querying, timeRange{p.from, earliest(p.to.Add(attribution.CommitBefore), horizon)})
		p.size = oneChunk
	}
	p.failures = 0
	for _, p.timeRange = range ranges {
		parts = append(parts, p)
	}
	return parts, err
}

// observe collects new periods. It returns the time before which VictoriaLogs has all events that are expected, which is
// zero while events are queueing: they come first, and any commit's request may be among them.
func (d *deriver) observe(ctx context.Context) (horizon time.Time, err error) {
	now, queueing := time.Now(), false
	for _, consumer := range eventConsumers {
		acknowledged, waiting, err := d.options.Stream.Progress(ctx, consumer)
		if err != nil {
			return horizon, err
		}
		expected, known := d.expected[consumer]
		queueing = queueing || waiting >= d.options.Batch || waiting > 0 && (!known || acknowledged < expected)
		d.expected[consumer] = acknowledged + uint64(waiting)
	}
	if err := errors.Join(d.addGaps(ctx), d.addBatches(ctx, now)); err != nil {
		return horizon, err
	}
	stored, waiting, err := d.options.Stream.Progress(ctx, stream.ArchiverBatches)
	if err != nil || queueing || waiting >= busyBatches {
		return horizon, err
	}
	d.stored, horizon = stored, now.Add(-d.options.Deadline)
	for _, p := range d.waiting {
		if p.after > d.stored && p.writes == 0 {
			horizon = earliest(horizon, p.from.Add(attribution.CommitAfter-attribution.CommitBefore))
		}
	}
	return horizon, nil
}

// addBatches adds a period for each batch that any replica has sealed since the last call.
func (d *deriver) addBatches(ctx context.Context, now time.Time) error {
	c := d.chain
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.follow(ctx); err != nil {
		return err
	}
	if !c.continuous { // these two periods include the known gaps and batches
		recent := now.Add(-d.options.Deadline)
		d.schedule = schedule{waiting: periods{
			{timeRange: timeRange{to: recent}, size: wholeArchive, after: c.sequence},
			{timeRange: timeRange{recent.Add(-attribution.CommitAfter), now}, after: c.sequence},
		}}
		d.span = change.Span{From: now.UTC(), Until: now.UTC()}
		c.sealedPeriods = slices.DeleteFunc(c.sealedPeriods, func(p period) bool { return p.to.Before(now) })
	}
	for _, p := range c.sealedPeriods {
		p.from, p.to = p.from.Add(-attribution.CommitAfter), p.to.Add(time.Microsecond) // a commit decides about an earlier request
		if p.to.After(now) {                                                            // events from a fast clock must not hold up the others
			d.waiting = append(d.waiting, period{timeRange: timeRange{now, p.to}, after: p.after, sealed: p.sealed})
			p.from, p.to = earliest(p.from, now), now
		}
		d.waiting, d.span.Until = append(d.waiting, p), latest(d.span.Until, p.sealed.Add(time.Microsecond))
	}
	d.sequence, c.continuous, c.sealedPeriods = c.sequence, true, nil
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
			d.waiting = append(d.waiting, period{timeRange: timeRange{from.Add(-attribution.CommitAfter), earliest(until.Add(attribution.CommitBefore), time.Now())}})
		}
	}
	d.gaps = gaps
	return nil
}

// reconcile writes the missing rows of a chunk. If there are any, the chunk is compared again when they are stored.
func (d *deriver) reconcile(ctx context.Context, chunk period, horizon time.Time) error {
	o := ChangeOptions{Own: d.options.Own, JoinOptions: attribution.JoinOptions{Now: horizon.Add(d.options.Deadline), Deadline: d.options.Deadline}}
	querying, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	removed, err := d.removed(querying, chunk.timeRange)
	if err != nil {
		return err
	}
	probed, watermark, err := d.probed(querying, chunk.timeRange)
	if err != nil {
		return err
	}
	o.Gaps = slices.Concat(change.SignedGaps(d.gaps), removed)
	comparison := change.NewComparison(d.options.Archive.cluster)
	comparison.ShowsAbsence = func(e *event.Event) bool { return probed.ShowsAbsence(e, watermark, d.options.Deadline) }
	err = d.options.Archive.compareChanges(querying, chunk.timeRange, o, comparison, func(seal row) (bool, error) {
		trusted, err := d.trusts(ctx, seal)
		if last, _ := readTime(seal, fieldTime); !trusted && err == nil {
			d.span.Skipped = latest(d.span.Skipped, last)
		}
		return trusted, err
	})
	if err != nil {
		return err
	}
	// A row that is written in uncovered time keeps its doubt, so it first waits for probes that are only late.
	held := period{heldSince: cmp.Or(chunk.heldSince, time.Now()), retryAt: time.Now().Add(2 * d.options.Wait)}
	awaitsProbe := func(e *event.Event) bool {
		return time.Since(held.heldSince) < d.probePatience() || coverage.AwaitsWatermark(e, watermark, d.options.Deadline)
	}
	var rows []change.Row
	bounds := d.bounds(ctx)
	for _, missing := range comparison.Missing {
		switch at := missing.Time(); {
		case !bounds.takes(at, time.Now()):
			d.span.Skipped = latest(d.span.Skipped, at)
		case missing.Doubted != nil && awaitsProbe(missing.Doubted):
			held.from, held.to = earliestKnown(held.from, at), latest(held.to, at.Add(time.Microsecond))
		default:
			rows = append(rows, missing.Row)
		}
	}
	if !held.to.IsZero() {
		held.sealed = latest(chunk.sealed, held.from)
		d.checked.forget(chunk.timeRange)
		d.waiting = append(d.waiting, held)
	}
	if len(rows) == 0 {
		return nil
	}
	after, err := d.removed(querying, chunk.timeRange)
	if err != nil {
		return err
	}
	if len(after) > len(removed) {
		return errors.New("VictoriaLogs lost rows while they were compared")
	}
	d.checked.forget(chunk.timeRange)
	if chunk.writes > 1 {
		d.options.Log.Warn("resending change rows that VictoriaLogs did not store", "rows", len(rows), "from", chunk.from, "until", chunk.to)
		chunk.retryAt = time.Now().Add(d.options.Settle << min(chunk.writes, 8))
	}
	if err := d.chain.appendChanges(ctx, rows, d.stored); err != nil {
		return err
	}
	d.chain.mu.Lock()
	defer d.chain.mu.Unlock()
	chunk.after, chunk.writes, chunk.failures = d.chain.sequence, chunk.writes+1, 0
	d.waiting = append(d.waiting, chunk)
	return nil
}

// announce says in the stream which changes have their rows. The projector copies that to where verify reads it.
func (d *deriver) announce(ctx context.Context) error {
	c, span, now := d.chain, d.span, time.Now().UTC()
	isFuture := func(t time.Time) bool { return t.After(now.Add(ledger.ClockSkew)) } // it comes from a clock that was fast
	if isFuture(span.Until) {
		span.Until = now.Add(-ledger.ClockSkew)
	}
	for _, p := range slices.Concat(d.waiting, d.recent, d.old) {
		span.Until = earliest(span.Until, p.sealed)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	changed := span.Until.After(c.derived.Until) || isFuture(c.derived.Until)
	if c.sequence == 0 || !changed || time.Since(d.announced) < d.options.Settle {
		return nil
	}
	span.From, span.Skipped = earliest(cmp.Or(c.derived.From, span.From), now), latest(c.derived.Skipped, span.Skipped)
	complete := !span.Until.IsZero()
	if complete {
		c.checked = maps.Clone(d.checked)
	}
	err := c.appendUnsealed(ctx, nil, span)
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

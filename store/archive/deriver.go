package archive

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/gap"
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
)

// A period is a time range whose change rows must be compared with its events.
type period struct {
	timeRange
	after   uint64    // the batch that must be stored first
	sealed  time.Time // when its oldest new event was sealed; zero if unknown
	writes  int       // how often missing rows were written
	retryAt time.Time
}

// A deriver keeps the change rows equal to what follows from the signed events. Each sealed batch and each gap gives it
// a period to compare, and a start gives it the whole archive. A period is done once no row is missing, so the rows are
// its only state. Every replica does this for all batches.
type deriver struct {
	*Archiver
	waiting, chunks []period // chunks are due and small, oldest first
	gaps            []gap.Gap
	expected        map[stream.Consumer]uint64 // the last event that was waiting at the previous step
	chained         map[string]chainedSeals    // by series

	// sequence is the last batch, and stored the last up to which VictoriaLogs has all.
	sequence, stored uint64
	// span is what can be announced once no period is left.
	span      change.Span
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

// step compares one chunk, if one is due. It reports whether more are.
func (d *deriver) step(ctx context.Context) (more bool, err error) {
	horizon, err := d.observe(ctx)
	if err == nil && len(d.chunks) == 0 {
		err = errors.Join(d.announce(ctx), d.plan(ctx, horizon))
	}
	last := len(d.chunks) - 1
	if err != nil || last < 0 || d.chunks[last].to.After(horizon) {
		return false, err
	}
	if err := d.reconcile(ctx, d.chunks[last], horizon); err != nil {
		return false, err
	}
	d.chunks = d.chunks[:last]
	return last > 0, nil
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
	if err := errors.Join(d.addBatches(ctx, now), d.addGaps(ctx)); err != nil {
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
	if !c.continuous {
		recent := now.Add(-d.options.Deadline)
		d.waiting = []period{{timeRange: timeRange{to: recent}, after: c.sequence}, {timeRange: timeRange{recent, now}, after: c.sequence}}
		d.chunks, d.span = nil, change.Span{From: now.UTC(), Until: now.UTC()}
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

// plan merges the periods that are due and splits them into chunks.
func (d *deriver) plan(ctx context.Context, horizon time.Time) error {
	var due, later, chunks []period
	slices.SortFunc(d.waiting, func(a, b period) int { return a.from.Compare(b.from) })
	for _, p := range d.waiting {
		switch last := len(due) - 1; {
		case p.after > d.stored || p.to.After(horizon) || time.Now().Before(p.retryAt):
			later = append(later, p)
		case last >= 0 && !p.from.After(due[last].to):
			due[last].to, due[last].sealed, due[last].writes = latest(due[last].to, p.to), earliest(due[last].sealed, p.sealed), min(due[last].writes, p.writes)
		default:
			due = append(due, p)
		}
	}
	for _, p := range due {
		querying, cancel := context.WithTimeout(ctx, queriesTimeout)
		ranges, err := d.options.Archive.chunks(querying, timeRange{p.from, earliest(p.to.Add(attribution.CommitBefore), horizon)})
		if cancel(); err != nil {
			return err
		}
		for _, p.timeRange = range ranges {
			chunks = append(chunks, p)
		}
	}
	d.waiting, d.chunks = later, chunks
	return nil
}

// reconcile writes the missing rows of a chunk. If there are any, the chunk is compared again when they are stored.
func (d *deriver) reconcile(ctx context.Context, chunk period, horizon time.Time) error {
	o := ChangeOptions{Own: d.options.Own, JoinOptions: attribution.JoinOptions{Now: horizon.Add(d.options.Deadline), Deadline: d.options.Deadline, Gaps: d.gaps}}
	querying, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	comparison, err := d.options.Archive.compareChanges(querying, chunk.timeRange, o, func(seal row) (bool, error) {
		trusted, err := d.trusts(ctx, seal)
		if last, _ := readTime(seal, fieldTime); !trusted && err == nil {
			d.span.Skipped = latest(d.span.Skipped, last)
		}
		return trusted, err
	})
	if err != nil {
		return err
	}
	var rows []change.Row
	bounds := d.bounds(ctx)
	for _, missing := range comparison.Missing {
		if bounds.takes(missing.Time(), time.Now()) {
			rows = append(rows, missing.Row)
		} else {
			d.span.Skipped = latest(d.span.Skipped, missing.Time())
		}
	}
	if len(rows) == 0 {
		return nil
	}
	if chunk.writes > 1 {
		d.options.Log.Warn("resending change rows that VictoriaLogs did not store", "rows", len(rows), "from", chunk.from, "until", chunk.to)
		chunk.retryAt = time.Now().Add(d.options.Settle << min(chunk.writes, 8))
	}
	if err := d.chain.appendChanges(ctx, rows, d.stored); err != nil {
		return err
	}
	d.chain.mu.Lock()
	defer d.chain.mu.Unlock()
	chunk.after, chunk.writes = d.chain.sequence, chunk.writes+1
	d.waiting = append(d.waiting, chunk)
	return nil
}

// announce says in the stream which changes have their rows. The projector copies that to where verify reads it.
func (d *deriver) announce(ctx context.Context) error {
	c, span := d.chain, d.span
	for _, p := range d.waiting {
		span.Until = earliest(span.Until, p.sealed)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sequence == 0 || !span.Until.After(c.derived.Until) || time.Since(d.announced) < d.options.Settle {
		return nil
	}
	span.From, span.Skipped = cmp.Or(c.derived.From, span.From), latest(c.derived.Skipped, span.Skipped)
	err := c.appendUnsealed(ctx, nil, span)
	if errors.Is(err, stream.ErrConflict) || errors.Is(err, stream.ErrFull) {
		return nil // the next step tries again
	}
	if err == nil && d.announced.IsZero() {
		d.options.Log.Info("all archived changes have their rows")
	}
	d.announced = time.Now()
	return err
}

// chainedSeals are the digests of the seals that lead up to the head of a series.
type chainedSeals struct {
	head    Head
	digests map[string]bool
}

// trusts reports whether mintlog wrote a seal. The archiver knows only its current key, so it accepts a seal by another
// key if the chain of digests from the stream's newest seal leads to it. Nobody can extend that chain with a leaked key.
func (d *deriver) trusts(ctx context.Context, seal row) (bool, error) {
	series, digest := seal[fieldSeries], digestOf([]byte(seal[fieldSeal]))
	if d.chained[series].digests[digest] || signerOf(seal).Equal(d.options.Key.Public()) {
		return true, nil
	}
	heads, _, err := NewestSeals(ctx, d.options.Stream)
	if errors.Is(err, stream.ErrNotFound) || err == nil && heads[series] == d.chained[series].head {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	day, previous := startOf(series), map[string]string{}
	if err := d.options.Archive.scan(ctx, day, day.Add(oneDay), sealSource, exactly(fieldSeries, series)+" | fields "+fieldSeal, func(r row) error {
		if s, err := parseSeal(r); err == nil {
			previous[digestOf([]byte(r[fieldSeal]))] = s.Previous
		}
		return nil
	}); err != nil {
		return false, err
	}
	chained := chainedSeals{heads[series], map[string]bool{}}
	for link := chained.head.Digest; link != ""; link = previous[link] {
		chained.digests[link] = true
	}
	maps.DeleteFunc(d.chained, func(other string, _ chainedSeals) bool { return startOf(other).Sub(day).Abs() > oneDay })
	d.chained[series] = chained
	return chained.digests[digest], nil
}

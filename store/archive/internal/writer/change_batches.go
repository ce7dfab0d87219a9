package writer

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"maps"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
)

// changesPerBatch is the most change rows in one batch.
const changesPerBatch = 2000

// writeConclusive writes the rows of newly sealed events that need no join, so that they appear with the raw rows. It
// leaves events that are past the deadline to the deriver, which also makes up for a failure.
func (a *Archiver) writeConclusive(ctx context.Context, events []*event.Event) {
	var rows []change.Row
	for _, e := range events {
		class := attribution.Classify(e, a.options.Own)
		if change.Conclusive(class) && e.Source != format.ReplaySource && time.Since(e.RequestReceivedTimestamp) < a.options.Deadline {
			rows = append(rows, change.First(a.options.Archive.Cluster(), attribution.NewChange(attribution.Record{Event: *e, Class: class})))
		}
	}
	if err := a.chain.appendChanges(ctx, rows, 0); err != nil && ctx.Err() == nil {
		a.options.Log.Warn("change rows are delayed", "error", err)
	}
}

// appendChanges signs rows and appends them to the stream of batches, whose order decides between replicas. It leaves
// out those that are in a batch after settled: VictoriaLogs may not have shown them yet.
func (c *chain) appendChanges(ctx context.Context, rows []change.Row, settled uint64) error {
	for some := range slices.Chunk(rows, changesPerBatch) {
		if err := c.appendChangeEntries(ctx, signChanges(some, c.key), settled); err != nil {
			return err
		}
	}
	return nil
}

// signChanges signs rows in place, on all cores.
func signChanges(rows []change.Row, key ed25519.PrivateKey) []format.Entry {
	entries, workers := make([]format.Entry, len(rows)), min(runtime.GOMAXPROCS(0), len(rows))
	var signing sync.WaitGroup
	for worker := range workers {
		signing.Go(func() {
			for i := worker; i < len(rows); i += workers {
				r := rows[i]
				r.Sign(key)
				maps.DeleteFunc(r, func(_, value string) bool { return value == "" })
				entries[i] = format.Entry{Identity: change.Identity(r["change_id"], r["revision"]), At: r.Time(), Line: format.MarshalLine(r)}
			}
		})
	}
	signing.Wait()
	return entries
}

func (c *chain) appendChangeEntries(ctx context.Context, entries []format.Entry, settled uint64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for size := len(entries); ; {
		if entries = slices.DeleteFunc(entries, func(e format.Entry) bool { return c.recent[digestIdentity(e.Identity)] > settled }); len(entries) == 0 {
			return nil
		}
		size = min(size, len(entries))
		err := c.appendUnsealed(ctx, entries[:size], c.derived)
		switch {
		case errors.Is(err, format.ErrTooLong) && size > 1:
			size, err = size/2, nil
		case errors.Is(err, stream.ErrConflict):
			err = c.follow(ctx)
		}
		if err != nil {
			return err
		}
	}
}

// appendUnsealed appends a batch that leaves the chain of seals as it is. Its envelope counts no rows, so releases
// before 0.4.0 skip it.
func (c *chain) appendUnsealed(ctx context.Context, changes []format.Entry, derived change.Span) error {
	e := c.emptyEnvelope()
	e.Derived = derived
	var lines [][]byte
	for _, change := range changes {
		e.FirstChange, e.LastChange = timing.Earliest(cmp.Or(e.FirstChange, change.At), change.At), timing.Latest(e.LastChange, change.At)
		lines = append(lines, change.Line)
	}
	return c.publish(ctx, e, lines, changes)
}

func (c *chain) emptyEnvelope() format.Envelope {
	now := time.Now().UTC()
	return format.Envelope{
		Version: format.Version, Batch: format.NewID(), First: now, Last: now, Key: c.key.Public().(ed25519.PublicKey), Since: c.since, Heads: c.heads, Derived: c.derived,
		Checked: c.checked, Probes: c.probes,
	}
}

// storeChanges acknowledges a batch of change rows when VictoriaLogs has had time to store it. It does not retry: the
// deriver reads the rows back and writes the missing ones again.
func (a *Archiver) storeChanges(ctx context.Context, b *stream.Batch, e format.Envelope, body []byte, sent func()) {
	b.Value = nil
	if _, again := a.storing.LoadOrStore(e.Batch, nil); !again { // NATS may deliver it again before its rows are visible
		defer a.storing.Delete(e.Batch)
		if err := insertNewChanges(ctx, a.options.Archive, e, body); err != nil && ctx.Err() == nil {
			a.metrics.errors.Inc()
			a.options.Log.Warn("change rows are delayed", "error", err)
		}
	}
	sent()
	if timing.Sleep(ctx, a.options.Settle); ctx.Err() == nil {
		_ = b.Ack() // without it the batch comes again
	}
}

// insertNewChanges leaves out the rows that VictoriaLogs has, from an earlier delivery or from a stream that was lost.
func insertNewChanges(ctx context.Context, a *search.Archive, e format.Envelope, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	lines, err := decompress(body)
	if err != nil {
		return err
	}
	err = a.Scan(ctx, e.FirstChange, e.LastChange.Add(time.Microsecond), change.Source, "| fields change_id, revision", func(r format.Row) error {
		delete(lines, change.Identity(r["change_id"], r["revision"]))
		return nil
	})
	if err != nil || len(lines) == 0 {
		return err
	}
	return a.Insert(ctx, vlogs.Compress(slices.Collect(maps.Values(lines))))
}

// ChangeRowSpan returns which changes have their rows, according to the archiver that wrote the last batch.
func ChangeRowSpan(ctx context.Context, s *stream.Stream) (change.Span, error) {
	value, _, err := s.LastBatch(ctx)
	if errors.Is(err, stream.ErrNotFound) {
		return change.Span{}, nil
	}
	if err != nil {
		return change.Span{}, err
	}
	e, _, err := format.OpenEnvelope(value)
	return e.Derived, err
}

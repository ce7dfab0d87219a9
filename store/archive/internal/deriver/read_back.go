package deriver

import (
	"context"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/attribution"
)

// A writtenChunk is a chunk whose missing rows are on their way to VictoriaLogs.
type writtenChunk struct {
	period
	filed   timing.Range // of those rows
	digests map[format.Digest]bool
}

// newWrittenChunk takes the rows as they were signed.
func newWrittenChunk(chunk period, rows []change.Row) writtenChunk {
	w := writtenChunk{period: chunk, digests: make(map[format.Digest]bool, len(rows))}
	for _, r := range rows {
		w.digests[format.RowDigest(r)] = true
		w.filed.From, w.filed.To = timing.EarliestKnown(w.filed.From, r.Time()), timing.Latest(w.filed.To, r.Time().Add(time.Microsecond))
	}
	return w
}

// isUntouched reports whether no batch or gap since the start can have changed what follows for a chunk. A second
// comparison would then repeat the first, so it is enough to find the written rows. That halves the work of a backfill.
func (s *schedule) isUntouched(chunk period) bool {
	return s.touchedFrom.IsZero() || chunk.To.Add(2*attribution.CommitAfter).Before(s.touchedFrom)
}

// addEvidence schedules the period of a new batch or gap.
func (s *schedule) addEvidence(p period) {
	s.waiting = append(s.waiting, p)
	s.touchedFrom = timing.EarliestKnown(s.touchedFrom, timing.Latest(p.From, time.Unix(0, 0))) // a gap can have an open start
}

// readBack ends the written chunks whose rows are stored. It schedules the others for another comparison.
func (d *deriver) readBack(ctx context.Context) {
	for len(d.written) > 0 && d.written[0].after <= d.stored {
		w := d.written[0]
		d.written[0], d.written = writtenChunk{}, d.written[1:]
		if !d.isUntouched(w.period) || !d.hasRows(ctx, w) {
			d.waiting = append(d.waiting, w.period)
		}
	}
}

// hasRows is also false if the query fails. The comparison then reports the error, and retries.
func (d *deriver) hasRows(ctx context.Context, w writtenChunk) bool {
	ctx, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	err := d.options.Archive.ScanFields(ctx, w.filed, change.Source, "", func(r format.Fields) error {
		delete(w.digests, r.Digest())
		return nil
	})
	return err == nil && len(w.digests) == 0
}

package deriver

import (
	"context"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/stream"
)

func TestReadBack(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	var rows []change.Row
	for i := range 4 {
		e := archivetest.MintEvent(i)
		r := change.First(search.DefaultCluster, attribution.NewChange(attribution.Record{Event: e, Class: attribution.Classify(&e, archivetest.MintServer)}))
		r.Sign(archivetest.Key)
		rows = append(rows, r)
	}
	stored, lost := rows[:3], rows[3]
	for _, r := range stored {
		require.NoError(t, v.Archive().Insert(t.Context(), vlogs.Compress([][]byte{format.MarshalLine(r)})))
	}
	reworded := maps.Clone(stored[0])
	reworded["effect"] = "Failed"
	chunk := period{Range: timing.Range{From: archivetest.Epoch, To: archivetest.Epoch.Add(time.Minute)}, after: 7}
	evidenceAt := func(at time.Time) period { return period{Range: timing.Range{From: at, To: at.Add(time.Second)}} }
	for name, c := range map[string]struct {
		rows          []change.Row
		evidence      []period
		isUnreachable bool
		comparesAgain bool
	}{
		"all rows are stored":           {rows: stored},
		"much later events arrived":     {rows: stored, evidence: []period{evidenceAt(chunk.To.Add(time.Hour))}},
		"a row is lost":                 {rows: []change.Row{stored[0], lost}, comparesAgain: true},
		"another replica's row won":     {rows: []change.Row{reworded}, comparesAgain: true},
		"the query fails":               {rows: stored, isUnreachable: true, comparesAgain: true},
		"a commit may have arrived":     {rows: stored, evidence: []period{evidenceAt(chunk.To.Add(attribution.CommitAfter))}, comparesAgain: true},
		"late events before later ones": {rows: stored, evidence: []period{evidenceAt(chunk.From), evidenceAt(chunk.To.Add(time.Hour))}, comparesAgain: true},
		"a gap without a start":         {rows: stored, evidence: []period{evidenceAt(time.Time{})}, comparesAgain: true},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			d := &deriver{options: writer.Options{Archive: v.Archive()}, stored: chunk.after - 1}
			d.written = []writtenChunk{newWrittenChunk(chunk, c.rows)}
			d.readBack(ctx)
			require.Len(t, d.written, 1, "its batch is not stored yet")

			for _, p := range c.evidence {
				d.addEvidence(p)
			}
			if c.isUnreachable {
				cancel()
			}
			d.stored = chunk.after
			d.readBack(ctx)
			assert.Empty(t, d.written)
			assert.Equal(t, c.comparesAgain, len(d.waiting) > len(c.evidence))
		})
	}
}

// A slowWriter seals a batch of old events while the deriver waits for Follow.
type slowWriter struct {
	Writer
	sealedAt time.Time
}

func (w *slowWriter) Follow(context.Context) (writer.NewBatches, error) {
	w.sealedAt = time.Now()
	batch := writer.SealedPeriod{First: archivetest.Epoch, Last: archivetest.Epoch, Sequence: 1, SealedAt: w.sealedAt}
	return writer.NewBatches{Sealed: []writer.SealedPeriod{batch}, Sequence: 1}, nil
}

func TestBatchSealedDuringTheStartIsAnnounced(t *testing.T) {
	w := &slowWriter{}
	d := &deriver{writer: w, options: writer.Options{Stream: archivetest.OpenStream(t, t.TempDir())}, expected: map[stream.Consumer]uint64{}}
	_, err := d.observe(t.Context())
	require.NoError(t, err)
	assert.True(t, d.span.Until.After(w.sealedAt))
}

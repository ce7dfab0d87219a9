package archive

import (
	"context"
	"crypto/ed25519"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/deriver"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
)

// ArchiverOptions say from where an Archiver reads, where to it writes, and how patiently.
type ArchiverOptions struct {
	Archive *Archive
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

	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// An Archiver signs the events of the stream, stores them in the archive, and derives their change rows.
type Archiver struct{ writer *writer.Archiver }

// NewArchiver returns an Archiver that Run starts.
func NewArchiver(o ArchiverOptions) *Archiver {
	return &Archiver{writer.NewArchiver(writer.Options{
		Archive: &o.Archive.rows, Stream: o.Stream, Key: o.Key, Own: o.Own, Deadline: o.Deadline,
		Batch: o.Batch, Wait: o.Wait, Visible: o.Visible, Settle: o.Settle, Patience: o.Patience,
		Log: o.Log, Registerer: o.Registerer,
	})}
}

// Run archives events until ctx is done and then returns nil. While VictoriaLogs is down they stay in the stream.
func (a *Archiver) Run(ctx context.Context) error {
	a.writer.Run(ctx, func(ctx context.Context) { deriver.Run(ctx, a.writer, a.writer.Options()) })
	return nil
}

// Import seals batches of events as a new chain and inserts them. A batch that spans midnight UTC is split. Unlike an
// Archiver it needs no stream, does not retry and does not read the rows back.
func (a *Archive) Import(ctx context.Context, key ed25519.PrivateKey, batches ...[]event.Event) error {
	return writer.Import(ctx, &a.rows, key, batches...)
}

// NewestSeals are those of all days up to where VictoriaLogs has everything, and the key that signed last; ErrNotFound if it
// has nothing.
func NewestSeals(ctx context.Context, s *stream.Stream) (Heads, ed25519.PublicKey, error) {
	return writer.NewestSeals(ctx, s)
}

// NewestKey returns the key that signed the last batch, even if VictoriaLogs has not stored that batch yet. It returns
// stream.ErrNotFound if nothing has been signed.
// It is only for mintlog's own commands.
func NewestKey(ctx context.Context, s *stream.Stream) (ed25519.PublicKey, error) {
	return writer.NewestKey(ctx, s)
}

// ProvenFrom returns the start of a period in which probes got through, according to the archiver that wrote the last
// batch. It is zero if that archiver has seen none.
// It is only for mintlog's own commands.
func ProvenFrom(ctx context.Context, s *stream.Stream) (time.Time, error) {
	return writer.ProvenFrom(ctx, s)
}

// ChangeRowSpan returns which changes have their rows, according to the archiver that wrote the last batch.
// It is only for mintlog's own commands.
func ChangeRowSpan(ctx context.Context, s *stream.Stream) (change.Span, error) {
	return writer.ChangeRowSpan(ctx, s)
}

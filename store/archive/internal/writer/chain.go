package writer

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/stream"
)

// remembered is of how many batches the events are known: more than may wait for VictoriaLogs, which cannot tell of those.
const remembered = 250

// maxBody is how long the compressed lines of a batch may be: a message of the stream has a megabyte.
const maxBody = 700 << 10

// A chain puts one batch behind the other, each in VictoriaLogs' own form, into the stream of batches. Other archivers do
// too: whoever comes second reads what the first has appended, and goes on behind that.
type chain struct {
	stream  *stream.Stream
	cluster string
	key     ed25519.PrivateKey
	// deriving is true if this archiver writes change rows.
	deriving bool
	// retention is VictoriaLogs' as it was last read, in seconds.
	retention atomic.Int64

	mu       sync.Mutex // guards what follows: the chain as it was seen last
	sequence uint64
	since    time.Time
	heads    format.Heads
	recent   map[identityDigest]uint64 // events of the last batches, with the batch's sequence

	probes     coverage.ProbeRecord
	provenFrom time.Time // see ProvenFrom
	// requiredFrom is the time from which a change row needs probes: when the chain began, or the first series of probes
	// that arrived. It outlives a key and the rows in VictoriaLogs. A chain from before 0.5.0 has none at first.
	requiredFrom time.Time

	derived       change.Span
	checked       format.CheckedDays
	sealedPeriods []SealedPeriod // of the batches that the deriver has not seen
	continuous    bool           // the deriver has seen all other batches since it last began on the whole archive
}

// An identityDigest replaces the identity of a row in memory, where a burst leaves half a million of them.
type identityDigest [16]byte

func digestIdentity(identity string) identityDigest {
	sum := sha256.Sum256([]byte(identity))
	return identityDigest(sum[:16])
}

// append returns when all entries are durably in batches: those that are in one of the last already stay there alone.
func (c *chain) append(ctx context.Context, entries []format.Entry) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent == nil {
		if err := c.follow(ctx); err != nil {
			return err
		}
	}
	for len(entries) > 0 {
		entries = slices.DeleteFunc(entries, func(e format.Entry) bool { _, ok := c.recent[digestIdentity(e.Identity)]; return ok })
		var some []format.Entry // of one day
		for _, e := range entries {
			if e.Day() == entries[0].Day() {
				some = append(some, e)
			}
		}
		err := c.appendBatch(ctx, some)
		for errors.Is(err, format.ErrTooLong) && len(some) > 1 {
			some = some[:len(some)/2]
			err = c.appendBatch(ctx, some)
		}
		if errors.Is(err, stream.ErrConflict) {
			err = c.follow(ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *chain) appendBatch(ctx context.Context, entries []format.Entry) error {
	if len(entries) == 0 {
		return nil
	}
	e, lines, err := c.seal(entries)
	if err != nil {
		return err
	}
	return c.publish(ctx, e, lines, entries)
}

// seal returns the next batch, with an envelope that carries the chain's state on.
func (c *chain) seal(entries []format.Entry) (format.Envelope, [][]byte, error) {
	next := format.Sealer{Cluster: c.cluster, Key: c.key, Since: c.since, Heads: c.heads, RetentionSeconds: c.retention.Load()}
	e, lines, err := next.Seal(entries)
	e.Derived, e.Checked, e.Probes = c.derived, c.checked, c.probes
	return e, lines, err
}

func (c *chain) publish(ctx context.Context, e format.Envelope, lines [][]byte, entries []format.Entry) error {
	e.ProvenFrom, e.RequiredFrom = c.provenFrom, c.requiredFrom
	body := vlogs.Compress(lines)
	if len(body)+len(e.Probes) > maxBody {
		return format.ErrTooLong
	}
	sequence, err := c.stream.AppendBatch(ctx, append(format.MarshalLine(e), body...), c.sequence)
	if err != nil {
		return err
	}
	identities := make([]string, len(entries))
	for i := range entries {
		identities[i] = entries[i].Identity
	}
	c.advance(sequence, e, identities)
	return nil
}

// follow reads what others have appended, or at first what was appended last.
func (c *chain) follow(ctx context.Context) error {
	_, last, err := c.stream.LastBatch(ctx)
	if errors.Is(err, stream.ErrNotFound) {
		c.continuous, c.derived, c.sealedPeriods = c.continuous && c.sequence == 0, change.Span{}, nil
		c.sequence, c.since, c.heads, c.checked, c.recent = 0, time.Time{}, nil, nil, map[identityDigest]uint64{}
		c.probes, c.requiredFrom = nil, timing.EarliestKnown(c.requiredFrom, time.Now().UTC())
		return nil
	}
	if err != nil {
		return err
	}
	if last < c.sequence || c.recent == nil { // the stream was made anew, or this is the first look
		c.sequence, c.recent = last-min(last, remembered), map[identityDigest]uint64{}
		c.continuous, c.sealedPeriods = false, nil
	}
	for sequence := c.sequence + 1; sequence <= last; sequence++ {
		value, err := c.stream.BatchAt(ctx, sequence)
		if errors.Is(err, stream.ErrNotFound) { // it is older than what the stream keeps
			c.continuous = false
			continue
		}
		if err != nil {
			return err
		}
		e, body, err := format.OpenEnvelope(value)
		if errors.Is(err, format.ErrNewerFormat) {
			return err
		}
		var lines map[string][]byte
		if err == nil {
			lines, err = decompress(body)
		}
		if err != nil { // it is set aside when its turn comes, and what was before it holds
			c.sequence = sequence
			continue
		}
		c.advance(sequence, e, slices.Collect(maps.Keys(lines)))
	}
	return nil
}

func (c *chain) advance(sequence uint64, e format.Envelope, identities []string) {
	c.sequence, c.since, c.heads = sequence, e.Since, e.Heads
	c.requiredFrom = timing.EarliestKnown(c.requiredFrom, e.RequiredFrom)
	if len(e.Probes) > 0 {
		c.probes = e.Probes
	}
	if c.deriving {
		if c.derived, c.checked = e.Derived, e.Checked; e.Rows > 0 {
			c.sealedPeriods = append(c.sealedPeriods, SealedPeriod{First: e.First, Last: e.Last, Sequence: sequence, SealedAt: e.SealedAt})
		}
	}
	for _, id := range identities {
		c.recent[digestIdentity(id)] = sequence
	}
	if sequence%32 == 0 {
		maps.DeleteFunc(c.recent, func(_ identityDigest, of uint64) bool { return of+remembered < sequence })
	}
}

// decompress returns the lines by the identities of their events or changes; that of the seal is empty.
func decompress(body []byte) (map[string][]byte, error) {
	plain, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("open a batch: %w", err)
	}
	lines := map[string][]byte{}
	err = vlogs.ReadLines(plain, func(line []byte) error {
		if length, _ := jsonscan.Skip(line); length < 0 || line[0] != '{' {
			return errors.New("not a JSON object")
		}
		lines[lineIdentity(line)] = slices.Concat(line, []byte("\n"))
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("open a batch: %w", err)
	}
	return lines, nil
}

// lineIdentity scans the row instead of decoding it, because each start reads up to half a million.
func lineIdentity(line []byte) string {
	if id := jsonscan.Text(line, format.FieldEventID); id != "" {
		return id
	}
	if id := jsonscan.Text(line, "change_id"); id != "" {
		return change.Identity(id, jsonscan.Text(line, "revision"))
	}
	return ""
}

// NewestSeals are those of all days up to where VictoriaLogs has everything, and the key that signed last; ErrNotFound if it
// has nothing.
func NewestSeals(ctx context.Context, s *stream.Stream) (format.Heads, ed25519.PublicKey, error) {
	value, err := s.StoredBatch(ctx)
	if err != nil {
		return nil, nil, err
	}
	e, _, err := format.OpenEnvelope(value)
	return e.Heads, e.Key, err
}

// NewestKey returns the key that signed the last batch, even if VictoriaLogs has not stored that batch yet. It returns
// stream.ErrNotFound if nothing has been signed.
func NewestKey(ctx context.Context, s *stream.Stream) (ed25519.PublicKey, error) {
	value, _, err := s.LastBatch(ctx)
	if err != nil {
		return nil, err
	}
	e, _, err := format.OpenEnvelope(value)
	return e.Key, err
}

package format

import (
	"crypto/ed25519"
	"fmt"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// An Entry is a row of a batch.
type Entry struct {
	Identity  string // the event's
	namespace string
	At        time.Time // that it is filed under
	digest    [digestSize]byte
	Line      []byte
}

// NewEntry encodes an event. It returns ErrTooLong if VictoriaLogs would not accept the row.
func NewEntry(cluster, identity string, own attribution.Identities, e *event.Event) (Entry, error) {
	r, line, err := Encode(cluster, own, e)
	if err != nil {
		return Entry{}, err
	}
	return Entry{Identity: identity, namespace: cut(r[FieldNamespace]), At: RowTime(e), digest: RowDigest(r), Line: line}, nil
}

// Day is the date of the row in UTC. All rows of a batch have the same one.
func (e *Entry) Day() string { return e.At.Format(time.DateOnly) }

// A Sealer seals the next batch of a chain.
type Sealer struct {
	Cluster          string
	Key              ed25519.PrivateKey
	Since            time.Time // of the chain's first seal; zero if there is none
	Heads            Heads
	RetentionSeconds int64
}

// Seal makes a batch of rows of one day: each names it, and their seal comes last, behind what the chain has. The envelope
// says what the chain has then.
func (c *Sealer) Seal(entries []Entry) (e Envelope, lines [][]byte, err error) {
	now, day := time.Now().UTC().Truncate(time.Microsecond), entries[0].Day()
	series, before := HeadOf(c.Heads, day)
	s := Seal{Version: Version, Cluster: c.Cluster, Batch: NewID(), Series: series, Number: before.Number + 1, Previous: before.Digest, At: now, Since: c.Since, Rows: map[string]Rows{}}
	s.RetentionSeconds = c.RetentionSeconds
	if s.Since.IsZero() {
		s.Since = now
	}
	if series == "" {
		s.Series, s.Heads = day+"/"+NewID(), c.Heads
	}
	first, last := entries[0].At, entries[0].At
	for i := range entries {
		e := &entries[i]
		first, last = timing.Earliest(first, e.At), timing.Latest(last, e.At)
		rows := s.Rows[e.namespace]
		rows.Times, rows.Digests = append(rows.Times, e.At.UnixMicro()), append(rows.Digests, e.digest[:]...)
		s.Rows[e.namespace] = rows
		lines = append(lines, fmt.Appendf(nil, `{%q:%q,%s`, FieldBatch, s.Batch, e.Line[1:]))
	}
	r, digest := SealRow(&s, c.Key, last)
	seal := MarshalLine(r)
	if len(seal) > maxLine {
		return e, nil, ErrTooLong
	}
	return Envelope{
		Version: Version, Batch: s.Batch, Rows: len(entries) + 1, First: first, Last: last, Key: c.Key.Public().(ed25519.PublicKey), Since: s.Since,
		Heads: withHead(c.Heads, s.Series, Head{s.Number, digest}), SealedAt: now,
	}, append(lines, seal), nil
}

// How long the rows of a sealed batch may be missing without a fault.
const (
	// ArrivalTime is how long a batch may take until all of it is visible, and its key is recorded.
	ArrivalTime = time.Minute
	// DefaultPatience is how long the archiver resends a batch that VictoriaLogs does not store.
	DefaultPatience = time.Hour
)

package archive

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// sealSource marks the rows that close batches. No query for events asks for it.
const sealSource = "mintlog_seal"

// fieldBatch names the batch that a row came with.
const fieldBatch = "batch"

// Fields of a seal's row.
const (
	fieldSeries    = "series"
	fieldNumber    = "number"
	fieldSeal      = "seal"
	fieldKey       = "key"
	fieldSignature = "signature"
)

// digestSize is how much of a row's SHA-256 its seal has.
const digestSize = 16

// A Seal is what the last row of a batch says of the batch, signed. All rows of one are of one day by UTC, as VictoriaLogs
// forgets them: seals are numbered within a series, and every series is of one day.
type Seal struct {
	Version  int       `json:"version,omitempty"`
	Cluster  string    `json:"cluster"`
	Batch    string    `json:"batch"`
	Series   string    `json:"series"` // the day, and what tells it from one of a stream that was lost
	Number   int       `json:"number"` // in the series, from 1
	Previous string    `json:"previous,omitempty"`
	At       time.Time `json:"at"`
	Since    time.Time `json:"since"` // the first seal of all since the stream was made
	// Rows are those of the batch by the namespaces that they are about.
	Rows map[string]Rows `json:"rows"`
	// Heads are the newest seals of all other series, in the first seal of one: a day that is missing is missed.
	Heads Heads `json:"heads,omitempty"`
	// RetentionSeconds is the retention that VictoriaLogs reported at the time, or 0.
	RetentionSeconds int64 `json:"retentionSeconds,omitempty"`
}

// Rows are the times of rows in microseconds, and their digests in the same order.
type Rows struct {
	Times   []int64 `json:"times"`
	Digests []byte  `json:"digests"`
}

// Heads are the newest seals by series.
type Heads map[string]Head

// A Head is the newest seal of a series.
type Head struct {
	Number int    `json:"number"`
	Digest string `json:"digest"`
}

// maxHeads is how many series are remembered, two years of days and more. A day that is forgotten begins another one.
const maxHeads = 800

// of returns the series of a day, if there is one.
func (h Heads) of(day string) (string, Head) {
	for series, head := range h {
		if dayOf(series) == day {
			return series, head
		}
	}
	return "", Head{}
}

// with has the newest seal of one series replaced.
func (h Heads) with(series string, head Head) Heads {
	next := maps.Clone(h)
	if next == nil {
		next = Heads{}
	}
	next[series] = head
	for len(next) > maxHeads {
		delete(next, slices.Min(slices.Collect(maps.Keys(next))))
	}
	return next
}

// Join has the newest of both for each series.
func (h Heads) Join(others Heads) Heads {
	for series, head := range others {
		if head.Number > h[series].Number {
			h = h.with(series, head)
		}
	}
	return h
}

func dayOf(series string) string {
	day, _, _ := strings.Cut(series, "/")
	return day
}

// startOf is the midnight at which the day of a series starts.
func startOf(series string) time.Time {
	day, _ := time.Parse(time.DateOnly, dayOf(series))
	return day
}

// row is the seal's own, filed with the last of its batch.
func (s *Seal) row(key ed25519.PrivateKey, last time.Time) (r row, digest string) {
	text := bytes.TrimSpace(marshal(s))
	return row{
		fieldTime: last.Format(time.RFC3339Nano), fieldMessage: "closes " + s.Batch, "log_source": sealSource, fieldCluster: s.Cluster,
		fieldBatch: s.Batch, fieldSeries: s.Series, fieldNumber: strconv.Itoa(s.Number), fieldSeal: string(text),
		fieldKey:       base64.StdEncoding.EncodeToString(key.Public().(ed25519.PublicKey)),
		fieldSignature: base64.StdEncoding.EncodeToString(ed25519.Sign(key, text)),
	}, digestOf(text)
}

func digestOf(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// digest is that of what a row says, as it is sent and as VictoriaLogs answers it. The batch is not part of it: the seal
// tells which one it belongs to.
func (r row) digest() [digestSize]byte {
	names := make([]string, 0, len(r))
	for name, value := range r {
		if value != "" && name != "_stream" && name != "_stream_id" && name != fieldBatch {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	canonical := make([]byte, 0, 2<<10) // each part behind its length, so that no two rows look alike
	for _, name := range names {
		value := r[name]
		if name == fieldTime {
			value = canonicalTime(value)
		}
		for _, part := range [2]string{name, value} {
			canonical = append(append(strconv.AppendInt(canonical, int64(len(part)), 10), ':'), part...)
		}
	}
	sum := sha256.Sum256(canonical)
	return [digestSize]byte(sum[:digestSize])
}

// canonicalTime is one way to write a time, of which there are several.
func canonicalTime(value string) string {
	t, err := time.Parse(time.RFC3339Nano, value)
	if err != nil {
		return value
	}
	return t.UTC().Format(time.RFC3339Nano)
}

// An entry is a row of a batch.
type entry struct {
	identity  string // the event's
	namespace string
	at        time.Time // that it is filed under
	digest    [digestSize]byte
	line      []byte
}

func newEntry(cluster, identity string, own attribution.Identities, e *event.Event) (entry, error) {
	r, line, err := encodeClassified(cluster, own, e)
	if err != nil {
		return entry{}, err
	}
	return entry{identity: identity, namespace: cut(r[fieldNamespace]), at: rowTime(e), digest: r.digest(), line: line}, nil
}

func (e *entry) day() string { return e.at.Format(time.DateOnly) }

// An envelope is what stands before a batch in the stream of batches, on a line of its own.
type envelope struct {
	Version int       `json:"version,omitempty"`
	Batch   string    `json:"batch"`
	Rows    int       `json:"rows"` // the seal's among them
	First   time.Time `json:"first"`
	Last    time.Time `json:"last"`
	Key     []byte    `json:"key"` // that the seal was signed with
	Since   time.Time `json:"since"`
	Heads   Heads     `json:"heads"` // once this batch is there

	SealedAt     time.Time            `json:"sealedAt,omitzero"`
	ProvenFrom   time.Time            `json:"provenFrom,omitzero"`
	RequiredFrom time.Time            `json:"requiredFrom,omitzero"`
	Probes       coverage.ProbeRecord `json:"probes,omitempty"` // a release before 0.6.0 drops it
	// FirstChange and LastChange are the times of the rows in a batch of change rows, which has no others.
	FirstChange time.Time   `json:"firstChange,omitzero"`
	LastChange  time.Time   `json:"lastChange,omitzero"`
	Derived     change.Span `json:"derived,omitzero"` // an archiver that writes no change rows drops it
	Checked     checkedDays `json:"checked,omitempty"`
}

// gapSource is the source of the gap that the loss of the batch leaves. It lets verify excuse exactly this batch.
func (e envelope) gapSource() string {
	series, head := e.Heads.of(e.First.Format(time.DateOnly))
	return coverage.Batches{Series: series, First: head.Number, Last: head.Number}.Source()
}

// seal makes a batch of rows of one day: each names it, and their seal comes last, behind what the chain has. The envelope
// says what the chain has then.
func (c *chain) seal(entries []entry) (e envelope, lines [][]byte, err error) {
	now, day := time.Now().UTC().Truncate(time.Microsecond), entries[0].day()
	series, before := c.heads.of(day)
	s := Seal{Version: sealVersion, Cluster: c.cluster, Batch: newID(), Series: series, Number: before.Number + 1, Previous: before.Digest, At: now, Since: c.since, Rows: map[string]Rows{}}
	s.RetentionSeconds = c.retention.Load()
	if s.Since.IsZero() {
		s.Since = now
	}
	if series == "" {
		s.Series, s.Heads = day+"/"+newID(), c.heads
	}
	first, last := entries[0].at, entries[0].at
	for i := range entries {
		e := &entries[i]
		first, last = earliest(first, e.at), latest(last, e.at)
		rows := s.Rows[e.namespace]
		rows.Times, rows.Digests = append(rows.Times, e.at.UnixMicro()), append(rows.Digests, e.digest[:]...)
		s.Rows[e.namespace] = rows
		lines = append(lines, fmt.Appendf(nil, `{%q:%q,%s`, fieldBatch, s.Batch, e.line[1:]))
	}
	r, digest := s.row(c.key, last)
	seal := marshal(r)
	if len(seal) > maxLine {
		return e, nil, errTooLong
	}
	return envelope{
		Version: sealVersion, Batch: s.Batch, Rows: len(entries) + 1, First: first, Last: last, Key: c.key.Public().(ed25519.PublicKey), Since: s.Since,
		Heads: c.heads.with(s.Series, Head{s.Number, digest}), SealedAt: now, Derived: c.derived, Checked: c.checked, Probes: c.probes,
	}, append(lines, seal), nil
}

package format

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The form of batch and series IDs.
const (
	IDLength   = 13
	IDAlphabet = "abcdefghijklmnopqrstuvwxyz234567"
)

// NewID returns a random ID for a batch or a series.
func NewID() string { return strings.ToLower(rand.Text()[:IDLength]) }

// SealSource marks the rows that close batches. No query for events asks for it.
const SealSource = "mintlog_seal"

// FieldBatch names the batch that a row came with.
const FieldBatch = "batch"

// Fields of a seal's row.
const (
	FieldSeries    = "series"
	FieldNumber    = "number"
	FieldSeal      = "seal"
	FieldKey       = "key"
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

// MaxHeads is how many series are remembered, two years of days and more. A day that is forgotten begins another one.
const MaxHeads = 800

// HeadOf returns the series of a day, if there is one.
func HeadOf(h Heads, day string) (string, Head) {
	for series, head := range h {
		if SeriesDay(series) == day {
			return series, head
		}
	}
	return "", Head{}
}

// withHead has the newest seal of one series replaced.
func withHead(h Heads, series string, head Head) Heads {
	next := maps.Clone(h)
	if next == nil {
		next = Heads{}
	}
	next[series] = head
	for len(next) > MaxHeads {
		delete(next, slices.Min(slices.Collect(maps.Keys(next))))
	}
	return next
}

// Join has the newest of both for each series.
func (h Heads) Join(others Heads) Heads {
	for series, head := range others {
		if head.Number > h[series].Number {
			h = withHead(h, series, head)
		}
	}
	return h
}

// SeriesDay returns the date in the name of a series.
func SeriesDay(series string) string {
	day, _, _ := strings.Cut(series, "/")
	return day
}

// SeriesStart is the midnight at which the day of a series starts.
func SeriesStart(series string) time.Time {
	day, _ := time.Parse(time.DateOnly, SeriesDay(series))
	return day
}

// SealRow is the seal's own, filed with the last of its batch.
func SealRow(s *Seal, key ed25519.PrivateKey, last time.Time) (r Row, digest string) {
	text := bytes.TrimSpace(MarshalLine(s))
	return Row{
		FieldTime: last.Format(time.RFC3339Nano), FieldMessage: "closes " + s.Batch, "log_source": SealSource, FieldCluster: s.Cluster,
		FieldBatch: s.Batch, FieldSeries: s.Series, FieldNumber: strconv.Itoa(s.Number), FieldSeal: string(text),
		FieldKey:       base64.StdEncoding.EncodeToString(key.Public().(ed25519.PublicKey)),
		fieldSignature: base64.StdEncoding.EncodeToString(ed25519.Sign(key, text)),
	}, TextDigest(text)
}

// TextDigest is the SHA-256 in hex by which seals name each other.
func TextDigest(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// A Digest identifies a row in its seal.
type Digest = [digestSize]byte

// RowDigest is Fields.Digest for a map.
func RowDigest(r Row) Digest { return FieldsOf(r).Digest() }

// Digest is that of what a row says, as it is sent and as VictoriaLogs answers it. The batch is not part of it: the seal
// tells which one it belongs to.
func (f Fields) Digest() Digest {
	canonical := make([]byte, 0, 2<<10) // each part behind its length, so that no two rows look alike
	for _, field := range f {
		name, value := field.Name, field.Value
		if value == "" || name == "_stream" || name == "_stream_id" || name == FieldBatch {
			continue
		}
		if name == FieldTime {
			value = canonicalTime(value)
		}
		for _, part := range [2]string{name, value} {
			canonical = append(append(strconv.AppendInt(canonical, int64(len(part)), 10), ':'), part...)
		}
	}
	sum := sha256.Sum256(canonical)
	return Digest(sum[:digestSize])
}

// canonicalTime is one way to write a time, of which there are several.
func canonicalTime(value string) string {
	t, err := time.Parse(time.RFC3339Nano, value)
	if err != nil {
		return value
	}
	return t.UTC().Format(time.RFC3339Nano)
}

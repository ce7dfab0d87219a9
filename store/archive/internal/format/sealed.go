package format

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strconv"
	"strings"

	jsonv2 "github.com/go-json-experiment/json"
)

// Version is the format of seals and of batch envelopes. Those without a version have format 1.
const Version = 1

// ErrNewerFormat is returned for a seal or batch that a newer release wrote.
var ErrNewerFormat error = newerFormatError{}

type newerFormatError struct{}

func (newerFormatError) Error() string { return "written by a newer release: upgrade mintlog" }

func (newerFormatError) Unwrap() error { return errors.ErrUnsupported }

// decodeVersioned decodes a seal or an envelope, whose version field is at version.
func decodeVersioned(what string, text []byte, into any, version *int) error {
	err := jsonv2.Unmarshal(text, into)
	if err != nil { // a newer format may have changed the type of a field
		header := struct {
			Version *int `json:"version"`
		}{version}
		_ = jsonv2.Unmarshal(text, &header)
	}
	if *version > Version {
		return fmt.Errorf("%s has format %d, and this release reads up to %d: %w", what, *version, Version, ErrNewerFormat)
	}
	return err
}

// SignerOf returns the public key that a seal's row names, or nil if that key did not sign it.
func SignerOf(r Row) ed25519.PublicKey {
	key, keyErr := base64.StdEncoding.DecodeString(r[FieldKey])
	signature, err := base64.StdEncoding.DecodeString(r[fieldSignature])
	if keyErr != nil || err != nil || len(key) != ed25519.PublicKeySize || !ed25519.Verify(key, []byte(r[FieldSeal]), signature) {
		return nil
	}
	return key
}

// HasKey reports whether key is one of keys.
func HasKey(keys []ed25519.PublicKey, key ed25519.PublicKey) bool {
	return slices.ContainsFunc(keys, func(k ed25519.PublicKey) bool { return k.Equal(key) })
}

// ParseSeal decodes the seal in a row without checking its signature.
func ParseSeal(r Row) (*Seal, error) {
	var s Seal
	if err := decodeVersioned("a seal", []byte(r[FieldSeal]), &s, &s.Version); err != nil {
		return nil, err
	}
	for _, rows := range s.Rows {
		if len(rows.Digests) < len(rows.Times)*digestSize {
			return nil, errors.New("a seal has fewer digests than rows")
		}
	}
	return &s, nil
}

// A SealedRow is a row as its seal lists it.
type SealedRow struct {
	Digest    [digestSize]byte
	At        int64 // microseconds
	Namespace string
}

// RowsOf returns the rows that a seal lists, in any order.
func RowsOf(s *Seal) iter.Seq[SealedRow] {
	return func(yield func(SealedRow) bool) {
		for namespace, rows := range s.Rows {
			for i, at := range rows.Times {
				if !yield(SealedRow{[digestSize]byte(rows.Digests[i*digestSize:]), at, namespace}) {
					return
				}
			}
		}
	}
}

// A SealedBatch tells which rows a seal covers. It holds only their digests, because a verification needs a day's at once.
type SealedBatch struct {
	Digests [][digestSize]byte // sorted
	// Added are the fields on the seal's own row that mintlog did not write. A proxy adds them to every row it forwards.
	Added Row
}

// NewSealedBatch indexes the digests of a seal, which was parsed from sealRow.
func NewSealedBatch(s *Seal, sealRow Row) *SealedBatch {
	b := &SealedBatch{}
	for listed := range RowsOf(s) {
		b.Digests = append(b.Digests, listed.Digest)
	}
	b.Digests = slices.Clone(b.Digests) // without spare capacity
	slices.SortFunc(b.Digests, CompareDigests)
	for name, value := range sealRow {
		switch name {
		case FieldTime, FieldMessage, "_stream", "_stream_id", "log_source", FieldCluster, FieldBatch, FieldSeries, FieldNumber, FieldSeal, FieldKey, fieldSignature:
		default:
			if b.Added == nil {
				b.Added = Row{}
			}
			b.Added[strings.Clone(name)] = strings.Clone(value) // without the seal's text
		}
	}
	return b
}

// CompareDigests is the order of SealedBatch.Digests.
func CompareDigests(a, b [digestSize]byte) int { return bytes.Compare(a[:], b[:]) }

// Find returns the index of a row's digest, and whether the seal covers the row. extended is true if the row matches only
// without the fields that a proxy added.
func (b *SealedBatch) Find(r Fields) (index int, covered, extended bool) {
	if !HasOwnStream(r) {
		return 0, false, false
	}
	if index, covered = b.lookUp(r); covered || b.Added == nil {
		return index, covered, false
	}
	original := slices.DeleteFunc(slices.Clone(r), func(f Field) bool { return b.Added[f.Name] == f.Value && !isQueried(f.Name) })
	with, _ := r.Event()
	without, _ := original.Event()
	if !reflect.DeepEqual(with, without) { // the added fields change the meaning
		return 0, false, false
	}
	index, covered = b.lookUp(original)
	return index, covered, covered
}

// isQueried reports whether a field is one that queries rely on, although no event is read from it.
func isQueried(name string) bool { return name == "operation" || strings.HasPrefix(name, "class.") }

func (b *SealedBatch) lookUp(r Fields) (index int, covered bool) {
	return slices.BinarySearchFunc(b.Digests, r.Digest(), CompareDigests)
}

// StreamFields become a row's stream labels. They are sorted, as VictoriaLogs prints them.
var StreamFields = []string{"log_source", "stage", "verb"}

// HasOwnStream reports whether a row has the stream labels that mintlog gives it. Queries select by these labels, so
// changing them hides a row. An export may omit the field.
func HasOwnStream(r Fields) bool {
	own := append(make([]byte, 0, 128), '{')
	for _, name := range StreamFields {
		value := r.Get(name)
		if value == "" {
			continue
		}
		if len(own) > 1 {
			own = append(own, ',')
		}
		own = strconv.AppendQuote(append(append(own, name...), '='), value)
	}
	stream := r.Get("_stream")
	return stream == "" || stream == string(append(own, '}'))
}

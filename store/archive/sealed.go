package archive

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"

	jsonv2 "github.com/go-json-experiment/json"
)

// sealVersion is the format of seals and of batch envelopes. Those without a version have format 1.
const sealVersion = 1

// ErrNewerFormat is returned for a seal or batch that a newer release wrote.
var ErrNewerFormat = errors.New("written by a newer release: upgrade mintlog")

// decodeVersioned decodes a seal or an envelope, whose version field is at version.
func decodeVersioned(what string, text []byte, into any, version *int) error {
	err := jsonv2.Unmarshal(text, into)
	if err != nil { // a newer format may have changed the type of a field
		header := struct {
			Version *int `json:"version"`
		}{version}
		_ = jsonv2.Unmarshal(text, &header)
	}
	if *version > sealVersion {
		return fmt.Errorf("%s has format %d, and this release reads up to %d: %w", what, *version, sealVersion, ErrNewerFormat)
	}
	return err
}

// signerOf returns the public key that a seal's row names, or nil if that key did not sign it.
func signerOf(r row) ed25519.PublicKey {
	key, keyErr := base64.StdEncoding.DecodeString(r[fieldKey])
	signature, err := base64.StdEncoding.DecodeString(r[fieldSignature])
	if keyErr != nil || err != nil || len(key) != ed25519.PublicKeySize || !ed25519.Verify(key, []byte(r[fieldSeal]), signature) {
		return nil
	}
	return key
}

func hasKey(keys []ed25519.PublicKey, key ed25519.PublicKey) bool {
	return slices.ContainsFunc(keys, func(k ed25519.PublicKey) bool { return k.Equal(key) })
}

// parseSeal decodes the seal in a row without checking its signature.
func parseSeal(r row) (*Seal, error) {
	var s Seal
	if err := decodeVersioned("a seal", []byte(r[fieldSeal]), &s, &s.Version); err != nil {
		return nil, err
	}
	for _, rows := range s.Rows {
		if len(rows.Digests) < len(rows.Times)*digestSize {
			return nil, errors.New("a seal has fewer digests than rows")
		}
	}
	return &s, nil
}

// A sealedRow is a row as its seal lists it.
type sealedRow struct {
	digest    [digestSize]byte
	at        int64 // microseconds
	namespace string
}

func rowsOf(s *Seal) iter.Seq[sealedRow] {
	return func(yield func(sealedRow) bool) {
		for namespace, rows := range s.Rows {
			for i, at := range rows.Times {
				if !yield(sealedRow{[digestSize]byte(rows.Digests[i*digestSize:]), at, namespace}) {
					return
				}
			}
		}
	}
}

// A sealedBatch tells which rows a seal covers. It holds only their digests, because a verification needs a day's at once.
type sealedBatch struct {
	digests [][digestSize]byte // sorted
	// added are the fields on the seal's own row that mintlog did not write. A proxy adds them to every row it forwards.
	added row
}

func newSealedBatch(s *Seal, sealRow row) *sealedBatch {
	b := &sealedBatch{}
	for listed := range rowsOf(s) {
		b.digests = append(b.digests, listed.digest)
	}
	b.digests = slices.Clone(b.digests) // without spare capacity
	slices.SortFunc(b.digests, compareDigests)
	for name, value := range sealRow {
		switch name {
		case fieldTime, fieldMessage, "_stream", "_stream_id", "log_source", fieldCluster, fieldBatch, fieldSeries, fieldNumber, fieldSeal, fieldKey, fieldSignature:
		default:
			if b.added == nil {
				b.added = row{}
			}
			b.added[name] = value
		}
	}
	return b
}

func compareDigests(a, b [digestSize]byte) int { return bytes.Compare(a[:], b[:]) }

// find returns the index of a row's digest, and whether the seal covers the row. extended is true if the row matches only
// without the fields that a proxy added.
func (b *sealedBatch) find(r row) (index int, covered, extended bool) {
	if !hasOwnStream(r) {
		return 0, false, false
	}
	if index, covered = b.lookUp(r); covered || b.added == nil {
		return index, covered, false
	}
	original := maps.Clone(r)
	maps.DeleteFunc(original, func(name, value string) bool { return b.added[name] == value && !isQueried(name) })
	with, _ := fromRow(r)
	without, _ := fromRow(original)
	if !reflect.DeepEqual(with, without) { // the added fields change the meaning
		return 0, false, false
	}
	index, covered = b.lookUp(original)
	return index, covered, covered
}

// isQueried reports whether a field is one that queries rely on, although no event is read from it.
func isQueried(name string) bool { return name == "operation" || strings.HasPrefix(name, "class.") }

func (b *sealedBatch) lookUp(r row) (index int, covered bool) {
	return slices.BinarySearchFunc(b.digests, r.digest(), compareDigests)
}

// streamFields become a row's stream labels. They are sorted, as VictoriaLogs prints them.
var streamFields = []string{"log_source", "stage", "verb"}

// hasOwnStream reports whether a row has the stream labels that mintlog gives it. Queries select by these labels, so
// changing them hides a row. An export may omit the field.
func hasOwnStream(r row) bool {
	labels := make([]string, 0, len(streamFields))
	for _, name := range streamFields {
		if r[name] != "" {
			labels = append(labels, name+"="+quote(r[name]))
		}
	}
	return r["_stream"] == "" || r["_stream"] == "{"+strings.Join(labels, ",")+"}"
}

package fluentbit

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/store/event"
)

// contents are those of a chunk.
type contents struct {
	records int
	events  []event.Event
	unused  []unused // damaged audit events, which no retry can fix
	unread  []unused // data in a format that this plugin does not understand
}

// unused is a part of a chunk that cannot be used. Its error never quotes it.
type unused struct {
	reason string
	bytes  int
	err    error
}

var errUnknownRecord = errors.New(`a record must have the audit line under "log", or the fields of an audit event`)

func readChunk(chunk []byte, source string) (c contents) {
	for len(chunk) > 0 {
		rest, err := skip(chunk)
		if err != nil {
			c.unread = append(c.unread, unused{unreadable, len(chunk), fmt.Errorf("invalid msgpack: %w", err)})
			break
		}
		record := chunk[:len(chunk)-len(rest)]
		chunk = rest
		c.records++
		relevant := slices.ContainsFunc(keywords, func(word []byte) bool { return bytes.Contains(record, word) })
		if !relevant && msgp.NextType(record) == msgp.ArrayType {
			continue
		}
		lost, err := decode(record, func(e event.Event) {
			e.Source = source
			c.events = append(c.events, e)
		})
		if errors.Is(err, errUnknownRecord) {
			c.unread = append(c.unread, unused{parsed, lost, err})
		} else if err != nil {
			c.unused = append(c.unused, unused{ingest.Reason(err), lost, err})
		}
	}
	return c
}

// Only a record with one of these keywords is decoded. Strings in msgpack have no quotes, so the prefilter for JSON lines
// does not apply; an unparsed line may still hide a keyword behind escapes.
var keywords = [][]byte{[]byte(event.Group), []byte(event.AccountSecretSuffix), []byte(event.KMSGroup), []byte("deletecollection"), []byte(`\u00`)}

// skip returns what follows the first value. It takes no stack, however deeply that value is nested.
func skip(b []byte) ([]byte, error) {
	for due := uint64(1); due > 0; due-- {
		var children uint32
		var err error
		switch msgp.NextType(b) {
		case msgp.MapType:
			children, b, err = msgp.ReadMapHeaderBytes(b)
			due += 2 * uint64(children)
		case msgp.ArrayType:
			children, b, err = msgp.ReadArrayHeaderBytes(b)
			due += uint64(children)
		default:
			b, err = msgp.Skip(b)
		}
		if err != nil {
			return nil, err
		}
	}
	return b, nil
}

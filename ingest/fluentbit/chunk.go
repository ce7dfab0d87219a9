package fluentbit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tinylib/msgp/msgp"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/ingest/internal/losses"
	"github.com/mintlog/mintlog/ingest/internal/parsed"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// contents are those of a chunk.
type contents struct {
	records int
	events  []event.Event
	unused  []unused // damaged audit events, which no retry can fix
	unread  []unused // data in a format that this plugin does not understand
	losses  losses.Batch

	source         string
	at             time.Time        // of the record that is being read
	lines          ingest.Extractor // for the lines of an audit log file
	containerLines ingest.Extractor // for a container's output, whose long lines come in pieces
}

// unused is a part of a chunk that cannot be used. Its error never quotes it.
type unused struct {
	reason string
	bytes  int
	err    error
}

func readChunk(chunk []byte, source string) *contents {
	c := &contents{source: source}
	c.lines = ingest.Extractor{Selection: ingest.Streamed, Event: c.collect, Problem: c.skipRecord}
	c.containerLines = c.lines
	c.containerLines.Format = envelope.Log
	for len(chunk) > 0 {
		rest, err := skip(chunk)
		if err != nil {
			c.unread = append(c.unread, unused{unreadable, len(chunk), fmt.Errorf("invalid msgpack: %w", err)})
			break
		}
		record := chunk[:len(chunk)-len(rest)]
		chunk = rest
		c.records++
		relevant := c.containerLines.Pending() || slices.ContainsFunc(keywords, func(word []byte) bool { return bytes.Contains(record, word) })
		if (relevant || msgp.NextType(record) != msgp.ArrayType) && !c.decode(record) {
			c.unread = append(c.unread, unused{unknownRecord, len(record), errUnknownRecord})
		}
	}
	c.containerLines.Finish()
	return c
}

// Only a record with one of these keywords is decoded. Strings in msgpack have no quotes, so the prefilter for JSON lines
// does not apply; an unparsed line may still hide a keyword behind escapes.
var keywords = [][]byte{
	[]byte(event.Group), []byte(event.AccountSecretSuffix), []byte(event.KMSGroup), []byte("deletecollection"), []byte(`\u00`),
	[]byte(attribution.CozystackGroup),
	[]byte("logtag\xa1P"), // a piece of a split line, whose keyword can be in a later piece
}

// decode reads one record, [time, map] or [[time, metadata], map]. It reports false unless the map holds a raw line or the
// fields that a parser extracted.
func (c *contents) decode(record []byte) bool {
	at, members, err := open(record)
	if err != nil || msgp.NextType(members) != msgp.MapType {
		return false
	}
	c.at = at
	text, _ := appendJSON(nil, members, parsed.MaxDepth)
	restored, err := parsed.Restore(text, at)
	if err == nil && restored.JSON == nil {
		return c.decodeLine(members, text)
	}
	if err == nil {
		var e event.Event
		var ours bool
		if e, ours, err = ingest.Decode(restored.JSON); ours {
			c.collect(e)
		}
	}
	if cause, ok := errors.AsType[*ingest.DecodeError](err); ok {
		c.skipRecord(ingest.Problem{Text: text, Lost: len(record), Reason: cause.Reason, Detail: cause.Detail, Relevant: true})
	}
	return true
}

// decodeLine reads the line that Fluent Bit did not parse. text is the record as JSON.
func (c *contents) decodeLine(members, text []byte) bool {
	line := stringMember(members, "log")
	switch {
	case line == nil:
		return false
	case stringMember(members, "stream") != nil || stringMember(members, "logtag") != nil || stringMember(members, "_p") != nil:
		c.containerLines.Record(envelope.Record{Text: text})
	default:
		c.lines.Block(line, 0)
	}
	return true
}

func (c *contents) collect(e event.Event) {
	e.Source = c.source
	c.events = append(c.events, e)
	c.losses.Delivered(e.StageTimestamp)
}

func (c *contents) skipRecord(p ingest.Problem) {
	if !p.Relevant {
		return
	}
	arrived := c.at
	if arrived.Unix() <= 0 || !event.Plausible(arrived.Add(losses.Disorder)) {
		arrived = time.Now()
	}
	c.losses.Skipped(p, arrived)
	reason := p.Reason
	if !slices.Contains(decodeReasons, reason) {
		reason = ingest.Malformed
	}
	c.unused = append(c.unused, unused{reason, p.Lost, errors.New(cmp.Or(p.Detail, p.Reason))})
}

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

package ingest

import (
	"bytes"
	"errors"
	"strings"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/event"
)

// Reasons of a Problem, in addition to those of a DecodeError.
const (
	NotAnEvent = "not_an_audit_event"
	Oversized  = "oversized"
	Torn       = "torn" // what a crash left of a line, next to a whole event
	// WrongFormat is how live ingest counts every Problem that is a Mismatch.
	WrongFormat = "wrong_format"
)

// A Problem is a line or record that could not be read.
type Problem struct {
	Text   []byte // valid until the callback returns; it can hold request bodies, so it is never printed
	Offset int64
	Lost   int // bytes of Text that gave no event
	Reason string
	Detail string
	// Mismatch is true if the text does not fit the format, as opposed to a damaged event.
	Mismatch bool
	// Relevant is true if the text could have held a selected event.
	Relevant bool
}

// An Extractor turns the lines or records of one log into events. File ingest, the webhook and the offline commands
// all read through it.
type Extractor struct {
	Format    envelope.Format
	Selection *Selection
	Event     func(event.Event)
	Problem   func(Problem)
	// Unwrapped, if set, sees the text of every event, selected or not, other than kube-apiserver's own plain lines.
	Unwrapped func(text []byte)

	Lines  int64 // including the one that is being read
	Events int64 // lines and records that look like an event, selected or not

	unwrapper envelope.Unwrapper
	offset    int64 // of the line or record that is being read
}

// Block reads whole lines. It searches the block for the selection's words once, and looks at only the two ends of a
// plain line without any.
func (x *Extractor) Block(block []byte, offset int64) {
	plain, candidate := x.Format.IsPlain(), -1
	for start, end := 0, 0; start < len(block); start = end + 1 {
		if end = start + bytes.IndexByte(block[start:], '\n'); end < start {
			end = len(block)
		}
		line := block[start:end]
		x.Lines++
		x.offset = offset + int64(start)
		if len(line) > DefaultMaxLine {
			x.report(line, envelope.ErrTooLarge)
			continue
		}
		if !plain || !envelope.StartsEvent(line) {
			x.wrapped(line)
			continue
		}
		x.Events++
		if candidate < start {
			candidate = start + x.Selection.index(block[start:])
		}
		if candidate < end {
			x.salvage(line)
		} else if line[len(line)-1] != '}' && !bytes.HasSuffix(bytes.TrimSpace(line), []byte{'}'}) {
			x.report(line, envelope.ErrTruncated)
		}
	}
}

// Record reads one record of an envelope.Splitter.
func (x *Extractor) Record(r envelope.Record) {
	x.offset = r.Offset
	x.report(r.Text, x.unwrap().Record(r.Text))
}

// Pending reports whether a split line waits for its last piece. A checkpoint must not move past its first.
func (x *Extractor) Pending() bool { return x.unwrapper.Pending() > 0 }

// Finish ends the log.
func (x *Extractor) Finish() {
	if x.Pending() {
		x.Problem(Problem{Offset: x.offset, Lost: x.unwrapper.Pending(), Reason: Malformed, Detail: "the last piece of a split line is missing", Relevant: true})
	}
}

func (x *Extractor) unwrap() *envelope.Unwrapper {
	if x.unwrapper.Event == nil {
		x.unwrapper = envelope.Unwrapper{Format: x.Format, Event: x.decode, Ignore: x.ignore}
	}
	return &x.unwrapper
}

// ignore counts an unreadable event that cannot be a selected one. Cloud providers truncate large events routinely.
func (x *Extractor) ignore(text []byte) bool {
	harmless := x.Selection.isHarmless(text)
	if harmless {
		x.Events++
	}
	return harmless
}

func (x *Extractor) wrapped(line []byte) {
	before := x.Events
	err := x.unwrap().Line(line)
	if errors.Is(err, envelope.ErrSyntax) && x.Format.IsPlain() && x.Events == before && startsLikeRemains(line) {
		if strings.HasPrefix(envelope.EventStart, string(line)) && len(line) > 1 {
			err = envelope.ErrTruncated
		} else if bytes.Contains(line, []byte(envelope.EventStart)) { // the next event after a crash
			x.Events++
			if !x.salvage(line) {
				return
			}
			err = envelope.ErrTruncated
		}
	}
	x.report(line, err)
}

// startsLikeRemains reports whether a line starts with what a crash leaves: part of an event, or zeroes. Any other start
// can be a piece that was cut out of a request body.
func startsLikeRemains(line []byte) bool { return line[0] == '{' || line[0] == 0 }

// decode does not salvage: where an envelope truncates an event, the client can choose what the cut leaves at its end.
func (x *Extractor) decode(text []byte) {
	x.Events++
	e, selected, err := x.Selection.decodeCandidate(text)
	if err != nil {
		if jsonscan.IsOneValue(text) || !x.Selection.isHarmless(text) { // a truncated event can end in a brace
			x.undecoded(text, len(text), err)
		}
		return
	}
	if x.Unwrapped != nil {
		x.Unwrapped(text)
	}
	if selected {
		x.Event(e)
	}
}

func (x *Extractor) salvage(line []byte) (ok bool) {
	lost, err := x.Selection.salvage(line, x.Event)
	if err != nil {
		x.undecoded(line, lost, err)
	}
	return err == nil
}

func (x *Extractor) undecoded(text []byte, lost int, err error) {
	p := Problem{Text: text, Offset: x.offset, Lost: lost, Reason: Reason(err), Relevant: true}
	if cause, ok := errors.AsType[*DecodeError](err); ok {
		p.Detail = cause.Detail
	}
	if lost < len(text) {
		p.Reason = Torn
	}
	x.Problem(p)
}

// report passes on an error of the envelope layer, if there is one.
func (x *Extractor) report(text []byte, err error) {
	if err == nil {
		return
	}
	p := Problem{Text: text, Offset: x.offset, Lost: len(text), Reason: Malformed, Detail: err.Error()}
	switch {
	case errors.Is(err, envelope.ErrTooLarge):
		if p.Reason = Oversized; x.Format.IsPlain() && x.Selection.isHarmless(text) {
			x.Problem(p)
			return
		}
	case errors.Is(err, envelope.ErrMismatch):
		p.Reason, p.Mismatch = NotAnEvent, true
	case errors.Is(err, envelope.ErrSyntax), errors.Is(err, envelope.ErrSplit):
		p.Mismatch = true
	}
	// The words may be in UTF-16, quoted or compressed, or in a part of a wrapped event that is not here.
	bare := bytes.ReplaceAll(bytes.ReplaceAll(text, []byte{0}, nil), []byte(`\`), nil)
	p.Relevant = x.Selection.index(bare) < len(bare) || bytes.Contains(text, []byte(`\u`)) && x.Selection.index(text) < len(text) || !p.Mismatch && !x.Format.IsPlain() || bytes.Contains(text, []byte(envelope.GzipString))
	x.Problem(p)
}

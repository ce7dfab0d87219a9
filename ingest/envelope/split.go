package envelope

import (
	"bytes"
	"cmp"
	"io"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

const (
	splitBuffer = 64 << 10
	maxLists    = 3 // lists within lists
)

// A Record is one JSON value that may hold events.
type Record struct {
	Text   []byte // valid until the callback returns
	Offset int64
	Depth  int // of its deepest nesting
}

// A Splitter streams the records of a sequence of JSON documents, with any or no whitespace between them. A document
// is a record, an array of records, or an object with such an array under items, records, events or entries.
type Splitter struct {
	in    jsonscan.Window
	found func(Record) error
}

// NewSplitter returns a Splitter that holds about one record of source in memory.
func NewSplitter(source io.Reader) *Splitter {
	return &Splitter{in: jsonscan.Window{Source: source, Size: splitBuffer, Limit: MaxRecord}}
}

// split passes each record of text to unwrap, and then returns the first error.
func split(text []byte, unwrap func(record []byte) error) (first error) {
	s := Splitter{in: jsonscan.Window{Buffer: text, Err: io.EOF}}
	err := s.Each(func(r Record) error {
		first = cmp.Or(first, unwrap(r.Text))
		return nil
	})
	return cmp.Or(first, err)
}

// Offset is where the first record starts that has not been passed on.
func (s *Splitter) Offset() int64 { return s.in.Offset() }

// Lines is the number of line breaks before Offset.
func (s *Splitter) Lines() int64 { return s.in.Lines() }

// Rest returns the input from Offset on.
func (s *Splitter) Rest() io.Reader {
	return io.MultiReader(bytes.NewReader(s.in.Consumed()), bytes.NewReader(s.in.Unread()), s.in.Source)
}

// Each calls found with every record. It stops at ErrSyntax, at ErrTooLarge, or at an error of found or the source.
func (s *Splitter) Each(found func(Record) error) (err error) {
	for s.found = found; err == nil; {
		switch next := s.in.Begin(); {
		case next == '[':
			err = s.list(1)
		case next == '{':
			err = s.object(0)
		case s.in.AtEnd():
			return nil
		default:
			err = s.in.Unexpected()
		}
	}
	return err
}

func (s *Splitter) list(level int) error {
	s.in.Take('[')
	if s.in.Take(']') {
		return nil
	}
	for {
		if err := s.element(level); err != nil {
			return err
		}
		if s.in.Begin(); s.in.Take(']') {
			return nil
		}
		if !s.in.Take(',') {
			return s.in.Unexpected()
		}
	}
}

func (s *Splitter) element(level int) error {
	if s.in.Begin() == '{' && level < maxLists {
		return s.object(level)
	}
	_, depth, err := s.in.Value(MaxRecord)
	if err != nil {
		return err
	}
	return s.emit(depth)
}

// object passes on the records of an object's list or, if it has none, the object.
func (s *Splitter) object(level int) error {
	s.in.Take('{')
	hasList, deepest := false, 0
	for first := true; !s.in.Take('}'); first = false {
		if !first && !s.in.Take(',') || s.in.Peek() != '"' {
			return s.in.Unexpected()
		}
		name, _, err := s.in.Value(MaxRecord)
		if err != nil {
			return err
		}
		isList, depth := isListName(name), 0
		if !s.in.Take(':') {
			return s.in.Unexpected()
		}
		if s.in.Peek() == '[' && isList {
			hasList, err = true, s.list(level+1)
		} else {
			_, depth, err = s.in.Value(MaxRecord)
		}
		if err != nil {
			return err
		}
		deepest = max(deepest, depth)
	}
	if hasList {
		return nil
	}
	return s.emit(deepest + 1)
}

func isListName(quoted []byte) bool {
	switch string(quoted) {
	case `"items"`, `"records"`, `"events"`, `"entries"`:
		return true
	}
	return false
}

func (s *Splitter) emit(depth int) error {
	return s.found(Record{s.in.Consumed(), s.Offset(), depth})
}

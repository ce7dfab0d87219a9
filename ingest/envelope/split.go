package envelope

import (
	"bytes"
	"cmp"
	"io"

	"github.com/mintlog/mintlog/internal/jsonscan"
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
	in jsonscan.Window
}

// NewSplitter returns a Splitter that holds about one record of source in memory.
func NewSplitter(source io.Reader) *Splitter {
	return &Splitter{in: jsonscan.Window{Source: source, Limit: MaxRecord}}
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
func (s *Splitter) Each(found func(Record) error) error {
	splitter := jsonscan.Splitter{
		In: &s.in, BeginPage: func() {}, EndPage: func([]byte) {},
		Record: func(depth int) error { return found(Record{s.in.Consumed(), s.Offset(), depth}) },
	}
	return splitter.Split()
}

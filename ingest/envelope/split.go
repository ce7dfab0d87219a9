package envelope

import (
	"bytes"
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
	source  io.Reader
	err     error // of the source
	buffer  []byte
	base    int64 // offset of buffer in the source
	at      int   // next byte of buffer
	start   int   // in buffer, of the record that is being read
	counted int   // bytes of buffer whose line breaks are in lines
	lines   int64
	found   func(Record) error
}

// NewSplitter returns a Splitter that holds about one record of source in memory.
func NewSplitter(source io.Reader) *Splitter { return &Splitter{source: source} }

// split is Each for text in memory.
func split(text []byte, found func(Record) error) error {
	s := Splitter{buffer: text, err: io.EOF}
	return s.Each(found)
}

// Offset is where the first record starts that has not been passed on.
func (s *Splitter) Offset() int64 { return s.base + int64(s.start) }

// Lines is the number of line breaks before Offset.
func (s *Splitter) Lines() int64 {
	s.lines += int64(bytes.Count(s.buffer[s.counted:s.start], []byte{'\n'}))
	s.counted = s.start
	return s.lines
}

// Rest returns the input from Offset on.
func (s *Splitter) Rest() io.Reader {
	return io.MultiReader(bytes.NewReader(s.buffer[s.start:]), s.source)
}

// Each calls found with every record. It stops at ErrSyntax, at ErrTooLarge, or at an error of found or the source.
func (s *Splitter) Each(found func(Record) error) error {
	s.found = found
	for {
		var err error
		switch s.begin() {
		case '[':
			err = s.list(1)
		case '{':
			err = s.object(0)
		default:
			if s.at == len(s.buffer) && s.err == io.EOF {
				return nil
			}
			err = s.unexpected()
		}
		if err != nil {
			return err
		}
	}
}

func (s *Splitter) list(level int) error {
	s.at++
	if s.take(']') {
		return nil
	}
	for {
		if err := s.element(level); err != nil {
			return err
		}
		if s.begin(); s.take(']') {
			return nil
		}
		if !s.take(',') {
			return s.unexpected()
		}
	}
}

func (s *Splitter) element(level int) error {
	if s.begin() == '{' && level < maxLists {
		return s.object(level)
	}
	_, depth, err := s.value()
	if err != nil {
		return err
	}
	return s.emit(depth)
}

// object passes on the records of an object's list or, if it has none, the object.
func (s *Splitter) object(level int) error {
	s.at++
	hasList, deepest := false, 0
	for first := true; !s.take('}'); first = false {
		if !first && !s.take(',') || s.peek() != '"' {
			return s.unexpected()
		}
		name, _, err := s.value()
		if err != nil {
			return err
		}
		isList, depth := isListName(name), 0
		if !s.take(':') {
			return s.unexpected()
		}
		if s.peek() == '[' && isList {
			hasList, err = true, s.list(level+1)
		} else {
			_, depth, err = s.value()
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
	return s.found(Record{s.buffer[s.start:s.at], s.Offset(), depth})
}

func (s *Splitter) value() (text []byte, depth int, err error) {
	for {
		n, depth := jsonscan.Skip(s.buffer[s.at:])
		switch {
		case n > 0:
			s.at += n
			return s.buffer[s.at-n : s.at], depth, nil
		case n == jsonscan.Invalid:
			return nil, 0, ErrSyntax
		case !s.fill():
			s.at = len(s.buffer)
			return nil, 0, s.unexpected()
		}
	}
}

// unexpected prefers the source's error: input that a size limit cut short is not a syntax error.
func (s *Splitter) unexpected() error {
	if s.at == len(s.buffer) && s.err != io.EOF {
		return s.err
	}
	return ErrSyntax
}

// begin releases what has been read, and returns the first byte of what follows.
func (s *Splitter) begin() byte {
	s.start = s.at
	c := s.peek()
	s.start = s.at
	return c
}

// peek returns the next byte that is not whitespace, or 0 at the end.
func (s *Splitter) peek() byte {
	for ; s.at < len(s.buffer) || s.fill(); s.at++ {
		if c := s.buffer[s.at]; !jsonscan.IsSpace(c) {
			return c
		}
	}
	return 0
}

func (s *Splitter) take(c byte) bool {
	if s.peek() != c {
		return false
	}
	s.at++
	return true
}

// fill reads at least as much as is kept, so that scanning a long value again and again takes linear time.
func (s *Splitter) fill() bool {
	kept := s.buffer[s.start:]
	if s.err == nil && len(kept) > MaxRecord {
		s.err = ErrTooLarge
	}
	if s.err != nil {
		return false
	}
	s.Lines()
	wanted := min(max(2*len(kept), 1), MaxRecord+1)
	if wanted > cap(s.buffer) {
		s.buffer = make([]byte, max(wanted, splitBuffer))
	}
	s.buffer = append(s.buffer[:0], kept...)
	s.base, s.at, s.start, s.counted = s.Offset(), s.at-s.start, 0, 0
	for len(s.buffer) < wanted && s.err == nil {
		var n int
		n, s.err = s.source.Read(s.buffer[len(s.buffer):cap(s.buffer)])
		s.buffer = s.buffer[:len(s.buffer)+n]
	}
	return len(s.buffer) > len(kept)
}

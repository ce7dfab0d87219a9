package jsonscan

import (
	"bytes"
	"cmp"
	"errors"
	"io"
)

// Errors of a Window, besides those of its source.
var (
	ErrSyntax   = errors.New("invalid JSON")
	ErrTooLarge = errors.New("the record is too large")
)

// A Window holds the text of a source from the last call of Release on.
type Window struct {
	Source io.Reader
	Err    error // of the source
	Buffer []byte
	Limit  int   // of the held text
	ErrCut error // for input that ends too early; the default is ErrSyntax

	base    int64 // offset of Buffer in the source
	start   int   // in Buffer, of the held text
	at      int   // next byte of Buffer
	counted int   // bytes of Buffer whose line breaks are in lines
	lines   int64
}

// Offset is where the held text starts in the source.
func (w *Window) Offset() int64 { return w.base + int64(w.start) }

// Lines is the number of line breaks before Offset.
func (w *Window) Lines() int64 {
	w.lines += int64(bytes.Count(w.Buffer[w.counted:w.start], []byte{'\n'}))
	w.counted = w.start
	return w.lines
}

// Consumed and Unread are the two parts of the held text. They are valid until more is read.
func (w *Window) Consumed() []byte { return w.Buffer[w.start:w.at] }
func (w *Window) Unread() []byte   { return w.Buffer[w.at:] }

// Consume moves n bytes from the unread to the consumed text.
func (w *Window) Consume(n int) { w.at += n }

// Release drops the consumed text.
func (w *Window) Release() { w.start = w.at }

// Discard drops the consumed text and up to n more bytes.
func (w *Window) Discard(n int) {
	for w.Release(); n > 0 && w.HasMore(); w.Release() {
		part := min(n, len(w.Unread()))
		w.at, n = w.at+part, n-part
	}
}

// HasMore reports whether any text follows the consumed text.
func (w *Window) HasMore() bool { return w.at < len(w.Buffer) || w.Fill() }

// Begin drops the consumed text and any whitespace, and returns the next byte.
func (w *Window) Begin() byte {
	w.Release()
	defer w.Release()
	return w.Peek()
}

// Peek returns the next byte that is not whitespace, or 0 at the end.
func (w *Window) Peek() byte {
	for ; w.HasMore(); w.at++ {
		if c := w.Buffer[w.at]; !IsSpace(c) {
			return c
		}
	}
	return 0
}

// take consumes c if it is next.
func (w *Window) take(c byte) bool {
	if w.Peek() != c {
		return false
	}
	w.at++
	return true
}

// Value consumes the next value, of up to about limit bytes. After an error, the value is still unread.
func (w *Window) Value(limit int) (text []byte, depth int, err error) {
	for w.Peek(); ; {
		switch n, depth := Skip(w.Unread()); {
		case n > 0:
			w.at += n
			return w.Buffer[w.at-n : w.at], depth, nil
		case n == Invalid:
			return nil, 0, ErrSyntax
		case len(w.Unread()) > limit || !w.Fill():
			return nil, 0, w.whyEnded()
		}
	}
}

// Elements consumes an array, and holds only its closing bracket afterwards. read must consume one element.
func (w *Window) Elements(read func() error) error {
	w.take('[')
	for first := true; w.Begin() != ']'; first = false {
		if !first && !w.take(',') {
			return w.unexpected()
		}
		if err := read(); err != nil {
			return err
		}
	}
	w.take(']')
	return nil
}

// Members consumes an object. read must consume one value. The name has no quotes, and is valid until more is read.
func (w *Window) Members(read func(name []byte) error) error {
	w.take('{')
	for first := true; !w.take('}'); first = false {
		if isSeparated := first || w.take(','); !isSeparated || w.Peek() != '"' {
			return w.unexpected()
		}
		start := len(w.Consumed()) // taking the colon can move the held text
		quoted, _, err := w.Value(w.Limit)
		if err != nil || !w.take(':') {
			return cmp.Or(err, w.unexpected())
		}
		if err := read(w.Consumed()[start+1 : start+len(quoted)-1]); err != nil {
			return err
		}
	}
	return nil
}

// Documents consumes a sequence of objects and arrays, up to the end of the source. read must consume one of them.
func (w *Window) Documents(read func() error) error {
	for next := w.Begin(); next == '{' || next == '['; next = w.Begin() {
		if err := read(); err != nil {
			return err
		}
	}
	if w.at == len(w.Buffer) && w.Err == io.EOF {
		return nil
	}
	return w.unexpected()
}

// unexpected returns the error for a result of Peek that does not fit.
func (w *Window) unexpected() error {
	if w.at < len(w.Buffer) {
		return ErrSyntax
	}
	return w.whyEnded()
}

// whyEnded prefers the source's error: input that a size limit cut short is not a syntax error.
func (w *Window) whyEnded() error {
	if w.Err == io.EOF {
		return cmp.Or(w.ErrCut, ErrSyntax)
	}
	return cmp.Or(w.Err, ErrTooLarge)
}

// Fill reads at least as much as is held, so that scanning a long value again and again takes linear time.
func (w *Window) Fill() bool {
	held := w.Buffer[w.start:]
	if w.Err != nil || len(held) > w.Limit {
		return false
	}
	w.Lines()
	wanted := min(max(2*len(held), 1), w.Limit+1)
	if wanted > cap(w.Buffer) {
		const smallest = 64 << 10
		w.Buffer = make([]byte, max(wanted, smallest))
	}
	w.Buffer = append(w.Buffer[:0], held...)
	w.base, w.at, w.start, w.counted = w.Offset(), w.at-w.start, 0, 0
	for len(w.Buffer) < wanted && w.Err == nil {
		var n int
		n, w.Err = w.Source.Read(w.Buffer[len(w.Buffer):cap(w.Buffer)])
		w.Buffer = w.Buffer[:len(w.Buffer)+n]
	}
	return len(w.Buffer) > len(held)
}

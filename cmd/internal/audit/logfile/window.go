package logfile

import (
	"io"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
)

// A window holds the next JSON value of a source, up to envelope.MaxRecord bytes.
type window struct {
	rest, buffer []byte
	source       io.Reader // nil after its end
	err          error     // of the source
}

// fill reads more, and reports whether it could.
func (w *window) fill() bool {
	const smallest, growth = 512 << 10, 8
	kept := len(w.rest)
	if w.source == nil || kept >= envelope.MaxRecord {
		return false
	}
	if kept == len(w.buffer) {
		w.buffer = make([]byte, min(max(growth*kept, smallest), envelope.MaxRecord))
	}
	end := copy(w.buffer, w.rest)
	for end < len(w.buffer) && w.source != nil {
		n, err := w.source.Read(w.buffer[end:])
		if end += n; err != nil {
			w.source = nil
		}
		if err != io.EOF {
			w.err = err
		}
	}
	w.rest = w.buffer[:end]
	return end > kept
}

// peek skips whitespace and returns the next byte, or 0 at the end.
func (w *window) peek() byte {
	for ; len(w.rest) > 0 || w.fill(); w.rest = w.rest[1:] {
		if !jsonscan.IsSpace(w.rest[0]) {
			return w.rest[0]
		}
	}
	return 0
}

func (w *window) take(c byte) bool {
	if w.peek() != c {
		return false
	}
	w.rest = w.rest[1:]
	return true
}

func (w *window) unexpected() error {
	if len(w.rest) == 0 {
		return envelope.ErrTruncated
	}
	return envelope.ErrSyntax
}

// next consumes one value of up to about limit bytes, which is valid until the next call of a method.
// After an error, nothing is consumed.
func (w *window) next(limit int) ([]byte, error) {
	for w.peek(); ; {
		length, _ := jsonscan.Skip(w.rest)
		switch {
		case length > 0:
			value := w.rest[:length]
			w.rest = w.rest[length:]
			return value, nil
		case length == jsonscan.Invalid:
			return nil, envelope.ErrSyntax
		case len(w.rest) < limit && w.fill():
		case w.source != nil:
			return nil, envelope.ErrTooLarge
		default:
			return nil, envelope.ErrTruncated
		}
	}
}

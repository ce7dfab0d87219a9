package jsonscan

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math/bits"

	"github.com/go-json-experiment/json/jsontext"
)

// Results of Skip other than a length.
const (
	Truncated = -1
	Invalid   = -2
)

// IsSpace reports whether c is JSON whitespace.
func IsSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }

// Skip returns the length and the nesting depth of the value at the start of b.
func Skip(b []byte) (length, depth int) {
	switch {
	case len(b) == 0:
		return Truncated, 0
	case b[0] == '"':
		return skipString(b), 0
	case b[0] == '{' || b[0] == '[':
		return skipNested(b)
	}
	for i, c := range b {
		if c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c == '-' || c == '+' || c == '.' || c == 'E' {
			continue
		}
		if i == 0 {
			return Invalid, 0
		}
		return i, 0
	}
	return Truncated, 0
}

// IsOneValue reports whether text is one whole value, apart from whitespace around it.
func IsOneValue(text []byte) bool {
	text = bytes.TrimSpace(text)
	length, _ := Skip(text)
	return length == len(text)
}

func skipString(b []byte) int {
	for end := 1; ; end++ {
		i := bytes.IndexByte(b[end:], '"')
		if i < 0 {
			return Truncated
		}
		end += i
		backslashes := 0
		for b[end-1-backslashes] == '\\' {
			backslashes++
		}
		if backslashes%2 == 0 {
			return end + 1
		}
		end += skipEscapedQuotes(b[end-1:])
	}
}

// skipEscapedQuotes returns how many bytes after b[1] certainly do not end a string. JSON inside a string has too many
// quotes to stop at each, so it tests eight bytes at a time for a quote that does not follow exactly one backslash.
func skipEscapedQuotes(b []byte) int {
	const ones, lows = 0x0101010101010101, 0x7f7f7f7f7f7f7f7f
	n := 0
	for ; n+10 <= len(b); n += 8 {
		w := (*[10]byte)(b[n:])
		// The high bit of a byte is clear where it is that character.
		quote, before, earlier := binary.LittleEndian.Uint64(w[2:])^(ones*'"'), binary.LittleEndian.Uint64(w[1:])^(ones*'\\'), binary.LittleEndian.Uint64(w[:])^(ones*'\\')
		quote, before, earlier = quote&lows+lows|quote, before&lows+lows|before, earlier&lows+lows|earlier
		if stops := (before | ^earlier) &^ quote &^ lows; stops != 0 {
			return n + bits.TrailingZeros64(stops)/8
		}
	}
	return n
}

func skipNested(b []byte) (length, deepest int) {
	var closers [64]byte // deeper levels are only counted
	depth := 0
	for i := 0; i < len(b); i++ {
		switch c := b[i]; c {
		case '"':
			n := skipString(b[i:])
			if n < 0 {
				return n, deepest
			}
			i += n - 1
		case '{', '[':
			if depth < len(closers) {
				closers[depth] = c + ('}' - '{')
			}
			depth++
			deepest = max(deepest, depth)
		case '}', ']':
			if depth--; depth < len(closers) && closers[depth] != c {
				return Invalid, deepest
			}
			if depth == 0 {
				return i + 1, deepest
			}
		}
	}
	return Truncated, deepest
}

// after returns what follows the punctuation c and any whitespace around it, or nil if b does not start with it.
func after(b []byte, c byte) []byte {
	if b = trim(b); len(b) == 0 || b[0] != c {
		return nil
	}
	return trim(b[1:])
}

func trim(b []byte) []byte {
	for len(b) > 0 && IsSpace(b[0]) {
		b = b[1:]
	}
	return b
}

// Members yields the names, without quotes, and the values of an object, up to the first syntax error. Both are slices
// of the object.
func Members(object []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		for b := after(object, '{'); len(b) > 0 && b[0] == '"'; {
			n := skipString(b)
			if n < 0 {
				return
			}
			name := b[1 : n-1]
			b = after(b[n:], ':')
			if n, _ = Skip(b); n < 0 || !yield(name, b[:n]) {
				return
			}
			b = after(b[n:], ',')
		}
	}
}

// Elements yields the values of an array, up to the first syntax error.
func Elements(array []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for b := after(array, '['); ; {
			n, _ := Skip(b)
			if n < 0 || !yield(b[:n]) {
				return
			}
			b = after(b[n:], ',')
		}
	}
}

// Get returns the first member of an object that has one of the names, or nil.
func Get(object []byte, names ...string) []byte {
	for name, value := range Members(object) {
		for _, wanted := range names {
			if string(name) == wanted {
				return value
			}
		}
	}
	return nil
}

// AppendText appends the content of a string, with invalid UTF-8 replaced, or any other value as it is.
func AppendText(to, value []byte) []byte {
	if len(value) == 0 || value[0] != '"' {
		return append(to, value...)
	}
	to, _ = jsontext.AppendUnquote(to, value) // an invalid escape truncates the text, which its decoder reports
	return to
}

// Text is the content of the member that Get returns.
func Text(object []byte, names ...string) string {
	return string(AppendText(nil, Get(object, names...)))
}

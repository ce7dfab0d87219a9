package logfile

// A Walker finds audit events in JSON of unknown layout: they are the outermost objects that have an event's
// members, also inside strings.
//
// A client of kube-apiserver chooses much of an event, and can make any part of it look like another event. So the walk
// never enters an event, even a truncated one, and ignores the fields that a log store extracted from one.

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"regexp"
	"strings"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
)

const maxDepth = 100

// ErrTooDeep is returned for a wrapper that is nested more deeply than any export.
var ErrTooDeep = errors.New("the JSON is nested too deeply")

// extracted matches the path of a value that was copied out of an event, however the log store spells it.
var extracted = regexp.MustCompile(`(?i)(request|response)_?(object|uri|status)|user_?agent|annotations|object_?ref|audit_?id|impersonated|[._]user\b|[._]user_|protoPayload`)

// A Walker walks the records of one log.
type Walker struct {
	// Found is called with each event, and with text that may be a damaged event or have a prefix. text is valid until it
	// returns. path is like jq's, and cluster is empty unless a wrapper names one.
	Found func(text []byte, path, cluster string)
	// Flattened counts the objects that have an audit ID, but not the structure of an event.
	Flattened int64

	path        []byte
	lastPath    string
	isExtracted bool // lastPath
}

// An input is text in memory, or a window on a reader that always extends past the largest event.
type input struct {
	rest, buffer []byte
	source       io.Reader // nil after its end
	err          error
}

// Bytes walks a sequence of JSON values. It returns envelope.ErrTruncated if the last is incomplete.
func (w *Walker) Bytes(text []byte) error { return w.sequence(&input{rest: text}, 0, "") }

// Stream is Bytes for a document of any size.
func (w *Walker) Stream(source io.Reader) error {
	in := &input{source: source, buffer: make([]byte, 2*envelope.MaxEvent)}
	err := w.sequence(in, 0, "")
	return cmp.Or(in.err, err)
}

// peek skips whitespace and returns the next byte, or 0 at the end.
func (in *input) peek() byte {
	for {
		if in.source != nil && len(in.rest) <= envelope.MaxEvent {
			n := copy(in.buffer, in.rest)
			for more := 0; n < len(in.buffer) && in.err == nil; n += more {
				more, in.err = in.source.Read(in.buffer[n:])
			}
			if in.rest = in.buffer[:n]; in.err != nil {
				in.source = nil
			}
			if in.err == io.EOF {
				in.err = nil
			}
		}
		if len(in.rest) == 0 {
			return 0
		}
		if !jsonscan.IsSpace(in.rest[0]) {
			return in.rest[0]
		}
		in.rest = in.rest[1:]
	}
}

func (in *input) take(c byte) bool {
	if in.peek() != c {
		return false
	}
	in.rest = in.rest[1:]
	return true
}

func (in *input) unexpected() error {
	if len(in.rest) == 0 {
		return envelope.ErrTruncated
	}
	return envelope.ErrSyntax
}

// next consumes one value.
func (in *input) next() ([]byte, error) {
	switch n, _ := jsonscan.Skip(in.rest); {
	case n == jsonscan.Invalid:
		return nil, envelope.ErrSyntax
	case n == jsonscan.Truncated && in.source != nil:
		return nil, envelope.ErrTooLarge
	case n == jsonscan.Truncated:
		return nil, envelope.ErrTruncated
	default:
		value := in.rest[:n]
		in.rest = in.rest[n:]
		return value, nil
	}
}

func (w *Walker) sequence(in *input, depth int, cluster string) error {
	for c := in.peek(); len(in.rest) > 0; c = in.peek() {
		if c != '{' && c != '[' {
			return envelope.ErrSyntax
		}
		if err := w.value(in, depth, cluster); err != nil {
			return err
		}
	}
	return nil
}

func (w *Walker) value(in *input, depth int, cluster string) error {
	if depth > maxDepth {
		return ErrTooDeep
	}
	c := in.peek()
	if c == '[' {
		return w.children(in, ']', "", depth, cluster)
	}
	if c == '{' {
		if isEvent, label := w.inspect(in.rest); !isEvent {
			return w.children(in, '}', label, depth, cmp.Or(clusterOf(in.rest), cluster))
		}
	}
	value, err := in.next()
	switch {
	case err == nil && c == '{':
		w.found(value, cluster)
	case err == nil && c == '"':
		w.text(value, depth, cluster)
	}
	return err
}

// inspect reports whether an object is an event. Of a pair such as {"key": K, "value": V}, it returns K as the label.
func (w *Walker) inspect(object []byte) (isEvent bool, label string) {
	if envelope.StartsEvent(object) {
		return true, ""
	}
	hasID, hasUser := false, false
	for name, value := range jsonscan.Members(object) {
		switch string(name) {
		case "auditID", "AuditId", "protoPayload":
			hasID = true
		case "user":
			hasUser = value[0] == '{'
		case "key", "field":
			label = string(jsonscan.AppendText(nil, value))
			hasID = hasID || label == "auditID"
		}
		if hasID && hasUser {
			return true, ""
		}
	}
	if hasID {
		if n, _ := jsonscan.Skip(object); n < 0 {
			return true, ""
		}
		w.Flattened++
	}
	return false, label
}

// children walks an array's elements or an object's members.
func (w *Walker) children(in *input, closer byte, label string, depth int, cluster string) error {
	parent := len(w.path)
	defer func() { w.path = w.path[:parent] }()
	in.rest = in.rest[1:]
	for first := true; !in.take(closer); first = false {
		if !first && !in.take(',') || closer == '}' && in.peek() != '"' {
			return in.unexpected()
		}
		if w.path = append(w.path[:parent], "[]"...); closer == '}' {
			name, err := in.next()
			if err != nil {
				return err
			}
			if name = name[1 : len(name)-1]; label != "" && string(name) == "value" {
				name = []byte(label)
			}
			if w.path = append(append(w.path[:parent], '.'), name...); !in.take(':') {
				return in.unexpected()
			}
		}
		if err := w.value(in, depth+1, cluster); err != nil {
			return err
		}
	}
	return nil
}

// text walks a string only if all of it is JSON: a piece of a line can start inside a request body.
func (w *Walker) text(quoted []byte, depth int, cluster string) {
	if !bytes.HasPrefix(quoted, []byte(`"{\"kind\":\"Event\",\"apiVersion\":\"a`)) && !bytes.Contains(quoted, []byte(`auditID\`)) {
		return
	}
	text := bytes.TrimSpace(jsonscan.AppendText(make([]byte, 0, len(quoted)), quoted))
	for in := (input{rest: text}); len(in.rest) > 0; in.peek() {
		if value, err := in.next(); err != nil || value[0] != '{' && value[0] != '[' {
			w.found(text, cluster)
			return
		}
	}
	if err := w.sequence(&input{rest: text}, depth+1, cluster); err != nil {
		w.found(text, cluster)
	}
}

func (w *Walker) found(text []byte, cluster string) {
	if string(w.path) != w.lastPath {
		w.lastPath, w.isExtracted = string(w.path), extracted.Match(w.path)
	}
	if !w.isExtracted {
		w.Found(text, "."+strings.TrimPrefix(w.lastPath, "."), cluster)
	}
}

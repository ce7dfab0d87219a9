package ingest

import (
	"bytes"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/event"
)

// maxQuotedName is the JSON length of the longest Kubernetes name, with every character escaped.
const maxQuotedName = 253*len(`\u0000`) + len(`""`)

// isHarmless reports whether an event that is truncated, or too large to decode, cannot be a change that ingest
// publishes. Any client can inflate its own event and put a keyword into it, so only the top-level members count.
func isHarmless(text []byte) bool {
	if !jsonscan.IsOneValue(text) && bytes.LastIndex(text, []byte(envelope.EventStart)) > 0 {
		return false // after a crash, another event follows on the same line
	}
	if code := jsonscan.Get(jsonscan.Get(text, "responseStatus"), "code"); len(code) == len("400") && code[0] == '4' {
		return true
	}
	verb, stage, ref := jsonscan.Text(text, "verb"), jsonscan.Text(text, "stage"), jsonscan.Get(text, "objectRef")
	switch {
	case verb == "" || stage == "":
		return false
	case !containsAny([]byte(`"`+verb+`"`), writes):
		return true
	case !bytes.HasPrefix(ref, []byte("{")):
		return false
	}
	for _, name := range []string{"apiVersion", "namespace", "name"} {
		if len(jsonscan.Get(ref, name)) > maxQuotedName {
			return true // no such object can exist
		}
	}
	return !matches(&event.Event{Verb: verb, Stage: event.Stage(stage), UserAgent: jsonscan.Text(text, "userAgent"), ObjectRef: &event.ObjectRef{
		APIGroup: jsonscan.Text(ref, "apiGroup"), Resource: jsonscan.Text(ref, "resource"), Subresource: jsonscan.Text(ref, "subresource"),
		Namespace: jsonscan.Text(ref, "namespace"), Name: jsonscan.Text(ref, "name"),
	}})
}

// An outline is what isHarmless needs of a line that is too long to keep: its two outer levels, with long strings cut.
type outline struct {
	text    []byte
	depth   int
	quoted  int  // bytes of the current string, including its opening quote; 0 outside a string
	escaped bool // the last byte started an escape
}

func (o *outline) add(part []byte) {
	for _, c := range part {
		keep := o.depth <= 2
		switch {
		case o.escaped: // kept together with its backslash
			o.escaped, keep = false, keep && o.quoted <= maxQuotedName+1
		case c == '"' && o.quoted > 0:
			o.quoted = 0
		case c == '"' || o.quoted > 0:
			o.quoted++
			o.escaped, keep = c == '\\', keep && o.quoted <= maxQuotedName+1
		case c == '{' || c == '[':
			o.depth++
		case c == '}' || c == ']':
			o.depth--
			keep = o.depth <= 2
		}
		if keep && len(o.text) < DefaultMaxLine {
			o.text = append(o.text, c)
		}
	}
}

func (o *outline) isHarmless() bool { return jsonscan.IsOneValue(o.text) && isHarmless(o.text) }

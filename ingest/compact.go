package ingest

import (
	"encoding/binary"
	"math/bits"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/mintlog/mintlog/store/event"
)

// maxCompact bounds the line that an event's strings keep alive. It allows for a user in a few hundred groups.
const maxCompact = 16 << 10

// A compactDecoder is the fast path for an event exactly as kube-apiserver writes it at level Metadata: known members
// in their usual order, no whitespace. It gives up on anything else, and the JSON library decides.
type compactDecoder struct {
	rest   string // the event's strings are slices of one copy of the line
	first  bool   // no member of the current object has been read
	failed bool
}

func decodeCompact(line []byte, e *event.Event) bool {
	if len(line) > maxCompact {
		return false
	}
	d := compactDecoder{rest: string(line)}
	d.open()
	d.field(`"kind":`)
	d.field(`"apiVersion":`)
	d.field(`"level":`)
	e.AuditID = d.field(`"auditID":`)
	e.Stage = event.Stage(d.field(`"stage":`))
	e.RequestURI = d.field(`"requestURI":`)
	e.Verb = d.field(`"verb":`)
	if d.member(`"user":`) {
		d.user(&e.User)
	}
	if d.member(`"impersonatedUser":`) {
		e.ImpersonatedUser = &event.User{}
		d.user(e.ImpersonatedUser)
	}
	if d.member(`"sourceIPs":`) {
		e.SourceIPs = d.list()
	}
	e.UserAgent = d.field(`"userAgent":`)
	if d.member(`"objectRef":`) {
		e.ObjectRef = d.object()
	}
	if d.member(`"responseStatus":`) {
		e.ResponseStatus = d.status()
	}
	d.timestamp(`"requestReceivedTimestamp":`, &e.RequestReceivedTimestamp)
	d.timestamp(`"stageTimestamp":`, &e.StageTimestamp)
	if d.member(`"annotations":`) {
		e.Annotations = compactMap(&d, d.text)
	}
	d.close()
	return !d.failed && d.rest == ""
}

func (d *compactDecoder) user(u *event.User) {
	d.open()
	u.Username = d.field(`"username":`)
	u.UID = d.field(`"uid":`)
	if d.member(`"groups":`) {
		u.Groups = d.list()
	}
	if d.member(`"extra":`) {
		u.Extra = compactMap(d, d.list)
	}
	d.close()
}

func (d *compactDecoder) object() *event.ObjectRef {
	o := &event.ObjectRef{}
	d.open()
	o.Resource = d.field(`"resource":`)
	o.Namespace = d.field(`"namespace":`)
	o.Name = d.field(`"name":`)
	o.UID = d.field(`"uid":`)
	o.APIGroup = d.field(`"apiGroup":`)
	o.APIVersion = d.field(`"apiVersion":`)
	d.field(`"resourceVersion":`)
	o.Subresource = d.field(`"subresource":`)
	d.close()
	return o
}

func (d *compactDecoder) status() *event.ResponseStatus {
	s := &event.ResponseStatus{}
	d.open()
	d.member(`"metadata":{}`)
	s.Status = d.field(`"status":`)
	s.Message = d.field(`"message":`)
	s.Reason = d.field(`"reason":`)
	if d.member(`"details":`) {
		s.Details.UID = compactMap(d, d.text)["uid"]
	}
	if d.member(`"code":`) {
		digits := d.rest[:min(len(d.rest), 3)]
		d.rest = d.rest[len(digits):]
		s.Code, _ = strconv.Atoi(digits)
		d.require(s.Code >= 100)
	}
	d.close()
	return s
}

func (d *compactDecoder) timestamp(name string, t *time.Time) {
	// UnmarshalText alone accepts more than RFC 3339 does.
	const layout = "2006-01-02T15:04:05.000000Z"
	text := d.field(name)
	d.require(len(text) == len(layout) && text[19] == '.' && text[26] == 'Z' && t.UnmarshalText([]byte(text)) == nil)
}

func compactMap[V any](d *compactDecoder, value func() V) map[string]V {
	m := map[string]V{}
	d.open()
	for n := 1; !d.failed && !strings.HasPrefix(d.rest, "}"); n++ {
		d.require(n == 1 || d.take(','))
		key := d.text()
		d.require(d.take(':'))
		m[key] = value()
		d.require(len(m) == n) // no key twice
	}
	d.close()
	return m
}

func (d *compactDecoder) list() []string {
	d.require(d.take('['))
	list := append(make([]string, 0, 3), d.text())
	for d.take(',') {
		list = append(list, d.text())
	}
	d.require(d.take(']'))
	return list
}

// require gives up unless ok. With nothing left to read, every later step ends at once.
func (d *compactDecoder) require(ok bool) {
	if !ok {
		d.failed, d.rest = true, ""
	}
}

func (d *compactDecoder) take(c byte) bool {
	if d.rest == "" || d.rest[0] != c {
		return false
	}
	d.rest = d.rest[1:]
	return true
}

func (d *compactDecoder) open()  { d.require(d.take('{')); d.first = true }
func (d *compactDecoder) close() { d.require(d.take('}')); d.first = false }

// member consumes the start of the next member, if it has that name.
func (d *compactDecoder) member(name string) bool {
	rest, comma := strings.CutPrefix(d.rest, ",")
	if comma == d.first || !strings.HasPrefix(rest, name) {
		return false
	}
	d.rest, d.first = rest[len(name):], false
	return true
}

// field reads an optional string member.
func (d *compactDecoder) field(name string) string {
	if !d.member(name) {
		return ""
	}
	return d.text()
}

func (d *compactDecoder) text() string {
	s := d.rest
	if d.require(d.take('"')); d.failed {
		return ""
	}
	end := 1 + literalLength(d.rest)
	if end < len(s) && s[end] == '"' {
		d.rest = s[end+1:]
		return s[1:end]
	}
	for ; end < len(s) && s[end] != '"'; end++ {
		if s[end] == '\\' {
			end++
		}
	}
	end = min(end+1, len(s))
	text, err := jsontext.AppendUnquote(make([]byte, 0, 256), []byte(s[:end]))
	d.rest = s[end:]
	d.require(err == nil)
	return string(text)
}

// literalLength is the length of the ASCII text before the first quote, backslash or control character.
func literalLength(s string) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	n := 0
	for ; n+8 <= len(s); n += 8 {
		// Each subtraction sets the high bit of a byte that ends the text. A borrow affects only later bytes.
		w := binary.LittleEndian.Uint64([]byte(s[n : n+8]))
		if stops := (w | (w - ones*' ') | ((w ^ ones*'"') - ones) | ((w ^ ones*'\\') - ones)) & highs; stops != 0 {
			return n + bits.TrailingZeros64(stops)/8
		}
	}
	for n < len(s) && s[n] >= ' ' && s[n] < 0x80 && s[n] != '"' && s[n] != '\\' {
		n++
	}
	return n
}

// Package parsed restores an audit event from the fields into which a log shipper parsed it.
//
// It reads kube-apiserver's own nesting, user lifted to user_username and so on, any object flattened to objectRef.name
// and so on, and numbers and lists that were converted to strings. The decoder validates the result like any other event.
package parsed

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/internal/jsonscan"
)

// MaxDepth is the nesting of the deepest value that Restore reads: an element of a list in user.extra.
const MaxDepth = 4

const receivedKey = "requestReceivedTimestamp"

// A shape describes an object of an event.
type shape struct {
	values  []string          // names of the members that are not objects
	objects map[string]*shape // the other members
	open    bool              // it is a map: every name is a member
	lists   bool              // the members of the map are lists
}

var (
	userShape  = &shape{values: []string{"username", "uid", "groups"}, objects: map[string]*shape{"extra": {open: true, lists: true}}}
	eventShape = &shape{
		values: []string{"auditID", "stage", "verb", "requestURI", "userAgent", "sourceIPs", "stageTimestamp", receivedKey},
		objects: map[string]*shape{
			"user": userShape, "impersonatedUser": userShape, "annotations": {open: true},
			"objectRef": {values: []string{"apiGroup", "apiVersion", "resource", "subresource", "namespace", "name", "uid"}},
			"responseStatus": {
				values:  []string{"code", "status", "reason", "message"},
				objects: map[string]*shape{"details": {values: []string{"uid"}}},
			},
		},
	}
)

// has reports whether a name, possibly flattened, belongs to the object. A shipper can add others, such as user_agent.
func (s *shape) has(name string) bool {
	head, rest, flat := strings.Cut(name, ".")
	if inner := s.objects[head]; inner != nil {
		return !flat || inner.has(rest)
	}
	return s.open || slices.Contains(s.values, name)
}

// An Event is the result of Restore.
type Event struct {
	JSON     []byte // nil if the record has no member of an audit event
	Reshaped bool   // the record differs from what kube-apiserver writes in a member that mintlog reads
}

// Restore rebuilds the event in a JSON record. A parser removes requestReceivedTimestamp to use it as the record's time,
// so at takes its place unless it is zero. Errors never quote the record.
func Restore(record []byte, at time.Time) (Event, error) {
	root := &object{shape: eventShape}
	var e Event
	timed := false
	for quoted, value := range jsonscan.Members(record) {
		name := string(quoted)
		if rest, lifted := strings.CutPrefix(name, "user_"); lifted {
			name = "user." + rest
		}
		if !eventShape.has(name) {
			continue
		}
		if err := root.put(name, value); err != nil {
			return Event{}, err
		}
		timed = timed || name == receivedKey
		e.Reshaped = e.Reshaped || strings.Contains(name, ".")
	}
	if len(root.members) == 0 && len(root.objects) == 0 {
		return Event{}, nil
	}
	if !timed && !at.IsZero() {
		root.members = append(root.members, member(receivedKey, []byte(`"`+at.UTC().Format(time.RFC3339Nano)+`"`)))
		e.Reshaped = true
	}
	e.JSON = root.json()
	return e, nil
}

// An object is being rebuilt. A member that occurs twice stays twice, for the decoder to reject.
type object struct {
	shape   *shape
	name    string
	whole   bool // it came as one object, not as flattened members
	members [][]byte
	objects []*object
}

// put adds a member that the shape has. Its name is JSON text without the quotes.
func (o *object) put(name string, value []byte) error {
	head, rest, flat := strings.Cut(name, ".")
	innerShape := o.shape.objects[head]
	if innerShape == nil {
		o.members = append(o.members, member(name, o.unstring(name, value)))
		return nil
	}
	if !flat && string(value) == "null" {
		return nil
	}
	i := slices.IndexFunc(o.objects, func(inner *object) bool { return inner.name == head })
	if i < 0 {
		i, o.objects = len(o.objects), append(o.objects, &object{shape: innerShape, name: head, whole: !flat})
	} else if !flat || o.objects[i].whole { // one could hide the other
		return &ingest.DecodeError{Reason: ingest.DuplicateKey, Detail: head}
	}
	if flat {
		return o.objects[i].put(rest, value)
	}
	if value[0] != '{' {
		return &ingest.DecodeError{Reason: ingest.Malformed, Detail: head + " must be an object"}
	}
	for name, value := range jsonscan.Members(value) {
		if innerShape.has(string(name)) {
			if err := o.objects[i].put(string(name), value); err != nil {
				return err
			}
		}
	}
	return nil
}

// unstring undoes the conversion of a number or a list to a string. A string that is not a JSON list is its only element.
func (o *object) unstring(name string, value []byte) []byte {
	list := o.shape.lists || !o.shape.open && (name == "groups" || name == "sourceIPs")
	if value[0] != '"' || !list && (o.shape.open || name != "code") {
		return value
	}
	text := jsonscan.AppendText(nil, value)
	if !list {
		if code, err := strconv.Atoi(string(text)); err == nil {
			return []byte(strconv.Itoa(code))
		}
		return value
	}
	switch {
	case len(text) == 0:
		return []byte("null")
	case json.Unmarshal(text, new([]string)) == nil:
		return text
	}
	return slices.Concat([]byte("["), value, []byte("]"))
}

func member(name string, value []byte) []byte { return append([]byte(`"`+name+`":`), value...) }

func (o *object) json() []byte {
	members := o.members
	for _, inner := range o.objects {
		members = append(members, member(inner.name, inner.json()))
	}
	return slices.Concat([]byte("{"), bytes.Join(members, []byte(",")), []byte("}"))
}

package logfile

// The choice between the readings of one record.

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/event"
)

// A form says how close a reading is to the line that kube-apiserver wrote. The closest wins.
type form int

const (
	damaged    form = iota // text that is not a whole event
	incomplete             // fields that do not make an event
	rebuilt
	original
)

// mostReadings bounds the work for one record.
const mostReadings = 64

// A reading is one way to take a record for an event.
type reading struct {
	origin
	form    form
	text    []byte
	err     error // why it is incomplete
	isEntry bool  // of Cloud Logging

	members []member // of the object that it was read from
	prefix  string   // folded, of the names of its fields
}

// choose returns the event that a record stands for. Its other readings must be copies of that event, or of something
// inside that event's fields.
func choose(readings []reading, names nameCache) (reading, error) {
	if len(readings) > mostReadings {
		return reading{}, errors.New("two readings are possible: a record has many events, but is not a list")
	}
	if len(readings) > 1 {
		readings = withoutNested(readings)
	}
	best := slices.MaxFunc(readings, func(a, b reading) int { return cmp.Or(cmp.Compare(a.form, b.form), len(a.text)-len(b.text)) })
	if best.form == incomplete { // fields that were extracted from a damaged line add nothing to it
		if i := slices.IndexFunc(readings, func(r reading) bool { return r.form == damaged && r.isInLineField() }); i >= 0 {
			return readings[i], nil
		}
		return best, best.err
	}
	for i := 0; len(readings) > 1 && i < len(readings); i++ {
		if other := &readings[i]; !bytes.Equal(other.text, best.text) && !best.agrees(other, names) {
			return best, fmt.Errorf("two readings are possible: a record has different events at %s and %s", printable.Word(best.path()), printable.Word(other.path()))
		}
	}
	return best, nil
}

// withoutNested removes the readings that are inside a field of another. A damaged one stays, because a client can predict
// the start of its own event.
func withoutNested(readings []reading) []reading {
	contents := make([][]byte, len(readings))
	for i, r := range readings {
		for _, m := range r.members {
			if m.name.isEventField && strings.HasPrefix(m.name.folded, r.prefix) {
				contents[i] = appendBare(contents[i], m.value)
			}
		}
	}
	var outermost []reading
	for i, r := range readings {
		isNested := false
		for j := range readings {
			isNested = isNested || r.form != damaged && len(contents[j]) > len(contents[i]) && r.isInside(contents[j])
		}
		if !isNested {
			outermost = append(outermost, r)
		}
	}
	return outermost
}

func (r *reading) isInside(content []byte) bool {
	return !slices.ContainsFunc(r.members, func(m member) bool {
		return !bytes.Contains(content, appendBare(appendBare(nil, []byte(m.name.raw+":")), m.value))
	})
}

// appendBare appends text without what quoting and indenting add to it.
func appendBare(to, text []byte) []byte {
	for _, c := range text {
		if c != '\\' && c != '"' && !jsonscan.IsSpace(c) {
			to = append(to, c)
		}
	}
	return to
}

// agrees reports whether other has no value that contradicts r.
func (r *reading) agrees(other *reading, names nameCache) bool {
	if other.form == damaged {
		return bytes.HasPrefix(r.text, other.text)
	}
	a, b := r.event(names), other.event(names)
	if other.form == incomplete && r.isInLineField() { // a store can have fields of its own by these names
		b.AuditID, b.UserAgent = "", ""
	}
	if !slices.Contains(stages, b.Stage) { // such as the stage of a deployment
		b.Stage = ""
	}
	ours, theirs := facts(&a), facts(&b)
	for i := range ours {
		if theirs[i] != "" && theirs[i] != ours[i] {
			return false
		}
	}
	return b.StageTimestamp.IsZero() || a.StageTimestamp.Sub(b.StageTimestamp).Abs() < time.Second
}

func (r *reading) event(names nameCache) event.Event {
	if r.form == rebuilt {
		return fieldsOf(membersOf(r.text, names), "", names).event()
	}
	return fieldsOf(r.members, r.prefix, names).event()
}

func facts(e *event.Event) []string {
	object, code := cmp.Or(e.ObjectRef, &event.ObjectRef{}), ""
	if e.ResponseStatus != nil {
		code = fmt.Sprint(e.ResponseStatus.Code)
	}
	return []string{
		e.AuditID, string(e.Stage), e.Verb, e.RequestURI, e.User.Username, cmp.Or(e.ImpersonatedUser, &event.User{}).Username,
		e.UserAgent, object.Resource, object.Namespace, object.Name, code,
	}
}

package verify

import (
	"encoding/binary"
	"time"

	"github.com/mintlog/mintlog/store/event"
)

// appendEvent encodes an event for a shard. The encoding never leaves the process, so it has no version and no checks.
func appendEvent(record []byte, e *event.Event) []byte {
	w := recordWriter(record)
	w.texts(e.AuditID, string(e.Stage), e.Verb, e.RequestURI, e.UserAgent, e.Source)
	w.list(e.SourceIPs)
	w.user(&e.User)
	if w.isPresent(hasAnyField(e.ImpersonatedUser)) {
		w.user(e.ImpersonatedUser)
	}
	if o := e.ObjectRef; w.isPresent(o != nil) {
		w.texts(o.APIGroup, o.APIVersion, o.Resource, o.Subresource, o.Namespace, o.Name, o.UID)
	}
	if s := e.ResponseStatus; w.isPresent(s != nil) {
		w.number(int64(s.Code))
		w.texts(s.Status, s.Reason, s.Message, s.Details.UID)
	}
	w.number(int64(len(e.Annotations)))
	for key, value := range e.Annotations {
		w.texts(key, value)
	}
	received, staged := e.RequestReceivedTimestamp, e.StageTimestamp
	w.number(received.Unix())
	w.number(int64(received.Nanosecond()))
	w.number(staged.Unix() - received.Unix())
	w.number(int64(staged.Nanosecond() - received.Nanosecond()))
	return w
}

// hasAnyField is false for an empty impersonated user, which the comparison treats as none.
func hasAnyField(u *event.User) bool {
	return u != nil && len(u.Username)+len(u.UID)+len(u.Groups)+len(u.Extra) > 0
}

// readEvent decodes what appendEvent wrote. The event's strings are parts of the record.
func readEvent(record string) (e event.Event) {
	r := recordReader{record}
	r.texts(&e.AuditID, (*string)(&e.Stage), &e.Verb, &e.RequestURI, &e.UserAgent, &e.Source)
	e.SourceIPs = r.list()
	e.User = r.user()
	if r.isPresent() {
		impersonated := r.user()
		e.ImpersonatedUser = &impersonated
	}
	if r.isPresent() {
		o := &event.ObjectRef{}
		r.texts(&o.APIGroup, &o.APIVersion, &o.Resource, &o.Subresource, &o.Namespace, &o.Name, &o.UID)
		e.ObjectRef = o
	}
	if r.isPresent() {
		s := &event.ResponseStatus{Code: int(r.number())}
		r.texts(&s.Status, &s.Reason, &s.Message, &s.Details.UID)
		e.ResponseStatus = s
	}
	e.Annotations = readMap(&r, r.text)
	seconds, nanoseconds := r.number(), r.number()
	e.RequestReceivedTimestamp = time.Unix(seconds, nanoseconds).UTC()
	e.StageTimestamp = time.Unix(seconds+r.number(), nanoseconds+r.number()).UTC()
	return e
}

type recordWriter []byte

func (w *recordWriter) number(n int64) { *w = binary.AppendVarint(*w, n) }

// isPresent records whether an optional part follows, and returns the same.
func (w *recordWriter) isPresent(present bool) bool {
	if present {
		w.number(1)
	} else {
		w.number(0)
	}
	return present
}

func (w *recordWriter) texts(texts ...string) {
	for _, text := range texts {
		w.number(int64(len(text)))
		*w = append(*w, text...)
	}
}

func (w *recordWriter) list(list []string) {
	w.number(int64(len(list)))
	w.texts(list...)
}

func (w *recordWriter) user(u *event.User) {
	w.texts(u.Username, u.UID)
	w.list(u.Groups)
	w.number(int64(len(u.Extra)))
	for key, values := range u.Extra {
		w.texts(key)
		w.list(values)
	}
}

type recordReader struct{ rest string }

func (r *recordReader) number() int64 {
	n, length := binary.Varint([]byte(r.rest[:min(len(r.rest), binary.MaxVarintLen64)]))
	r.rest = r.rest[length:]
	return n
}

func (r *recordReader) isPresent() bool { return r.number() == 1 }

func (r *recordReader) text() (text string) {
	length := r.number()
	text, r.rest = r.rest[:length], r.rest[length:]
	return text
}

func (r *recordReader) texts(texts ...*string) {
	for _, text := range texts {
		*text = r.text()
	}
}

func (r *recordReader) list() (list []string) {
	for range r.number() {
		list = append(list, r.text())
	}
	return list
}

func (r *recordReader) user() (u event.User) {
	r.texts(&u.Username, &u.UID)
	u.Groups = r.list()
	u.Extra = readMap(r, r.list)
	return u
}

// readMap returns nil for an empty map.
func readMap[V any](r *recordReader, readValue func() V) map[string]V {
	size := r.number()
	if size == 0 {
		return nil
	}
	m := make(map[string]V, size)
	for range size {
		key := r.text()
		m[key] = readValue()
	}
	return m
}

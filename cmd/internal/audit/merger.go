package audit

import (
	"encoding/binary"
	"hash/maphash"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
)

// A Request is the latest stage of one request that a source has.
type Request struct {
	Event   event.Event
	Cluster string // empty unless the source names it
}

// Finished reports whether the event is the request's last.
func (r *Request) Finished() bool { return match.ProgressOf(&r.Event) == match.Finished }

// A Merger takes events in any order, with duplicates, and reduces the stages and copies of a request to one event. It
// keeps 12 bytes for each request that its collector wants. Final events that disagree are all passed on.
//
// match.ProgressOf decides which stage stands for a request, here and in attribution.Joiner. The Joiner compares the copies
// of a stage itself, because it weighs their signatures and must hold whole events for that.
type Merger struct {
	collector Collector
	seed      maphash.Seed
	seen      map[fingerprint][4]byte // finished requests, with the start of the fingerprint of their first final event
	others    map[fingerprint]bool    // further final events
	pending   unfinished
}

// NewMerger returns a Merger that passes requests to a collector.
func NewMerger(c Collector) *Merger {
	return &Merger{
		collector: c, seed: maphash.MakeSeed(), seen: map[fingerprint][4]byte{}, others: map[fingerprint]bool{},
		pending: unfinished{events: map[fingerprint]*Request{}},
	}
}

// A fingerprint is a hash with a random seed, so a client cannot aim for a collision.
type fingerprint [8]byte

// fingerprint includes more than the audit ID, which a client can reuse to hide one request behind another.
func (m *Merger) fingerprint(e *event.Event, name string, at time.Time, more string) (f fingerprint) {
	type key struct {
		auditID, user, verb, namespace, name, more string
		at                                         int64
	}
	k := key{e.AuditID, e.User.Username, e.Verb, e.ObjectRef.Namespace, name, more, at.UnixMicro()}
	binary.LittleEndian.PutUint64(f[:], maphash.Comparable(m.seed, k))
	return f
}

// requestOf returns the fingerprint that all stages of a request share.
func (m *Merger) requestOf(e *event.Event) fingerprint {
	name := e.ObjectRef.Name
	if e.Verb == "create" && e.ObjectRef.Subresource == "" {
		name = "" // RequestReceived precedes the decoding of the body
	}
	return m.fingerprint(e, name, e.RequestReceivedTimestamp, "")
}

// isIdleProbe reports whether an event is a probe that returned no Secret. An imitation that patches an existing one reads it.
func isIdleProbe(e *event.Event) bool {
	_, isProbe := coverage.ProbeOf(e)
	if !isProbe || e.ResponseStatus == nil {
		return isProbe
	}
	return e.ResponseStatus.Code/100 != 2 && !QuotesSecret(e)
}

// Add takes any event of a cluster.
func (m *Merger) Add(logged event.Event, cluster string) {
	if logged.ObjectRef == nil || isIdleProbe(&logged) {
		return
	}
	r := &Request{logged, cluster}
	e := &r.Event
	if !m.collector.Observe(e) {
		return
	}
	request := m.requestOf(e)
	earlier, finished := m.seen[request]
	if !r.Finished() {
		if !finished {
			m.pending.add(request, r)
		}
		return
	}
	delete(m.pending.events, request)
	final := m.fingerprint(e, e.ObjectRef.Name, e.StageTimestamp, string(EffectOf(*e))+" "+e.EffectiveUser())
	switch {
	case !finished:
		m.seen[request] = [4]byte(final[:])
	case earlier == [4]byte(final[:]) || m.others[final]:
		return
	default:
		m.others[final] = true
	}
	m.collector.Add(r)
}

// Flush ends the input, and passes on the requests that have no final event.
func (m *Merger) Flush() error {
	return m.pending.drain(func(r *Request) {
		request := m.requestOf(&r.Event)
		if _, finished := m.seen[request]; !finished {
			m.seen[request] = [4]byte{}
			m.collector.Add(r)
		}
	})
}

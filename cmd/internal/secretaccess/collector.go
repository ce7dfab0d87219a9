package secretaccess

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

const responseStarted event.Stage = "ResponseStarted"

// A Query selects requests for a Secret.
type Query struct {
	Namespace, Name string    // an empty namespace is any; the name can be a pattern
	Start, End      time.Time // zero is unbounded
	Verbs           []string  // empty is any
	Denied          bool      // refused requests instead of the others
	Sender          func(*event.Event) bool
	EveryAddress    bool // keep a row for each address, up to MaxExtraAddresses
}

// A Row is one request, or repeats of one request by the same user from the same address and program. Its details are
// those of the newest.
type Row struct {
	Time         time.Time          `json:"time"`
	FirstTime    time.Time          `json:"firstTime"`
	Count        int                `json:"count"`
	Namespace    string             `json:"namespace"` // empty for a request across all namespaces
	Secret       string             `json:"secret"`    // empty if the query is a pattern and the request has no name
	Access       Access             `json:"access"`
	Verb         string             `json:"verb"`
	Effect       attribution.Effect `json:"effect"`
	Who          string             `json:"who"`
	ActingAs     string             `json:"actingAs,omitempty"`
	Person       string             `json:"person,omitempty"`
	PersonSource string             `json:"personSource,omitempty"`
	Automated    bool               `json:"automated"`
	Token        string             `json:"token,omitempty"`
	Pod          string             `json:"pod,omitempty"`
	Address      string             `json:"address,omitempty"`
	UserAgent    string             `json:"userAgent,omitempty"`
	Selector     string             `json:"selector,omitempty"`
	Code         int                `json:"code,omitempty"`
	AuditID      string             `json:"auditID"`
	Cluster      string             `json:"cluster,omitempty"`
	// ManyAddresses is true if the row folds requests from too many addresses to list.
	ManyAddresses bool `json:"manyAddresses,omitempty"`
}

// A Collector takes events in any order, with duplicates. Beyond its rows it keeps 12 bytes for each request that
// concerns the Secret.
type Collector struct {
	// Refused counts the requests that only Query.Denied shows.
	Refused int
	// Named is true if any request names the Secret. Lists match a mistyped name too.
	Named bool

	query   Query
	seed    maphash.Seed
	seen    map[fingerprint][4]byte // finished requests, with the start of the fingerprint of their first final event
	others  map[fingerprint]bool    // further final events
	pending unfinished
	rows    folder
}

// NewCollector returns an empty Collector.
func NewCollector(q Query) *Collector {
	return &Collector{
		query: q, seed: maphash.MakeSeed(), seen: map[fingerprint][4]byte{}, others: map[fingerprint]bool{},
		pending: unfinished{events: map[fingerprint]*origin{}},
		rows:    folder{groups: map[groupKey][]*group{}, repeats: maxRepeats, everyAddress: q.EveryAddress, extra: map[extraKey]*group{}},
	}
}

// A fingerprint is a hash with a random seed, so a client cannot aim for a collision.
type fingerprint [8]byte

// fingerprint includes more than the audit ID, which a client can reuse to hide one request behind another.
func (c *Collector) fingerprint(e *event.Event, at time.Time, more string) (f fingerprint) {
	type key struct {
		auditID, user, verb, namespace, name, more string
		at                                         int64
	}
	k := key{e.AuditID, e.User.Username, e.Verb, e.ObjectRef.Namespace, e.ObjectRef.Name, more, at.UnixMicro()}
	binary.LittleEndian.PutUint64(f[:], maphash.Comparable(c.seed, k))
	return f
}

// Add takes any event.
func (c *Collector) Add(e event.Event) { c.AddFrom(e, "") }

// AddFrom takes any event of a cluster. It reduces the stages and copies of a request to one event.
func (c *Collector) AddFrom(e event.Event, cluster string) {
	if !c.query.concerns(&e) {
		return
	}
	c.Named = c.Named || e.ObjectRef.Name != ""
	request := c.fingerprint(&e, e.RequestReceivedTimestamp, "")
	earlier, finished := c.seen[request]
	if e.Stage == event.RequestReceived || e.Stage == responseStarted && e.Verb == "watch" {
		if !finished {
			c.pending.add(request, &origin{e, cluster})
		}
		return
	}
	delete(c.pending.events, request)
	switch final := c.fingerprint(&e, e.StageTimestamp, string(effectOf(e))+" "+e.EffectiveUser()); {
	case !finished:
		c.seen[request] = [4]byte(final[:])
	case earlier == [4]byte(final[:]) || c.others[final]:
		return
	default:
		c.others[final] = true
	}
	c.record(&e, cluster)
}

// inRange also accepts a watch that began earlier and was still open.
func (q *Query) inRange(e *event.Event) bool {
	open := e.Verb == "watch" && (e.Stage == responseStarted && effectOf(*e) == attribution.EffectDone && !timedOut(e, q.Start) || !e.StageTimestamp.Before(q.Start))
	return (open || !e.RequestReceivedTimestamp.Before(q.Start)) && (q.End.IsZero() || e.RequestReceivedTimestamp.Before(q.End))
}

func (c *Collector) record(e *event.Event, cluster string) {
	q := &c.query
	r := newRow(e, q.Name)
	if r.Access == "" || !q.inRange(e) || q.Sender != nil && !q.Sender(e) || len(q.Verbs) > 0 && !slices.Contains(q.Verbs, r.Verb) {
		return
	}
	if refused := r.Effect == attribution.EffectRefused; refused != q.Denied && !(refused && quotesSecret(e)) {
		if refused {
			c.Refused++
		}
		return
	}
	if r.Cluster = cluster; IsPattern(q.Name) {
		r.Secret = secretOf(e)
	}
	c.rows.add(r)
}

func newRow(e *event.Event, secret string) Row {
	actor, effect := attribution.ActorOf(e), effectOf(*e)
	r := Row{
		Time: e.RequestReceivedTimestamp, FirstTime: e.RequestReceivedTimestamp, Count: 1, Namespace: e.ObjectRef.Namespace, Secret: secret,
		Access: classify(e, effect), Verb: cmp.Or(e.ObjectRef.Subresource, e.Verb), Effect: effect,
		Who: actor.User, ActingAs: actor.ActingAs, Person: actor.Person, PersonSource: actor.PersonSource, Automated: isAutomated(actor),
		Token: attribution.Authentication(e, "credential-id"), Pod: attribution.Authentication(e, "pod-name"),
		Address: attribution.Address(e), UserAgent: e.UserAgent, Selector: selector(e), AuditID: e.AuditID,
	}
	if e.ResponseStatus != nil {
		r.Code = e.ResponseStatus.Code
	}
	return r
}

// Actor is who sent the request.
func (r *Row) Actor() attribution.Actor {
	return attribution.Actor{User: r.Who, ActingAs: r.ActingAs, Person: r.Person, PersonSource: r.PersonSource}
}

func newestFirst(a, b Row) int {
	return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.AuditID, b.AuditID), cmp.Compare(a.Who, b.Who), cmp.Compare(a.Verb, b.Verb))
}

// AddressesOmitted reports whether Query.EveryAddress exceeded its limit. Call it after Rows.
func (c *Collector) AddressesOmitted() bool { return c.rows.overflowed }

// Rows ends the collection and returns the newest rows, or all if limit is 0. They are ordered by access, with people
// before automated users, then newest first.
func (c *Collector) Rows(limit int) ([]Row, error) {
	err := c.pending.drain(func(o *origin) {
		request := c.fingerprint(&o.Event, o.Event.RequestReceivedTimestamp, "")
		if _, finished := c.seen[request]; !finished {
			c.seen[request] = [4]byte{}
			c.record(&o.Event, o.Cluster)
		}
	})
	rows := c.rows.all()
	slices.SortFunc(rows, newestFirst)
	if limit > 0 {
		rows = rows[:min(len(rows), limit)]
	}
	rank := func(r Row) int {
		n := 2 * slices.Index(Accesses(), r.Access)
		if r.Automated {
			n++
		}
		return n
	}
	slices.SortStableFunc(rows, func(a, b Row) int { return rank(a) - rank(b) })
	return rows, err
}

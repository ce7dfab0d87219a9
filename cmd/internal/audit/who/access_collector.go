package who

import (
	"cmp"
	"slices"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// manyRows distinct requests take up to 100 MiB.
const manyRows = 30_000

// An AccessQuery selects requests for a Secret.
type AccessQuery struct {
	Namespace, Name string    // an empty namespace is any; the name can be a pattern
	Start, End      time.Time // zero is unbounded
	Verbs           []string  // empty is any
	Denied          bool      // refused requests instead of the others
	Sender          func(*event.Event) bool
	EveryAddress    bool                          // keep a row for each address, up to MaxExtraAddresses
	MaxRows         int                           // bounds the distinct requests; 0 is unbounded
	Warn            func(format string, a ...any) // prints each message once
}

// An AccessRow is one request, or repeats of one request by the same user from the same address and program. Its details are
// those of the newest.
type AccessRow struct {
	Time         time.Time          `json:"time"`
	FirstTime    time.Time          `json:"firstTime"`
	Count        int                `json:"count"`
	Namespace    string             `json:"namespace"` // empty for a request across all namespaces
	Secret       string             `json:"secret"`    // empty if the query is a pattern and the request has no name
	Access       audit.Access       `json:"access"`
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

// A Collector turns the requests that concern a Secret into rows.
type Collector struct {
	// Refused counts the requests that only AccessQuery.Denied shows.
	Refused int
	// Named is true if any request names the Secret. Lists match a mistyped name too.
	Named bool

	query AccessQuery
	rows  folder
}

// NewCollector returns an empty Collector.
func NewCollector(q AccessQuery) *Collector {
	return &Collector{
		query: q,
		rows:  folder{groups: map[groupKey]*group{}, addresses: map[requestKey][]string{}, repeats: maxRepeats, everyAddress: q.EveryAddress},
	}
}

// Observe selects the events that concern the Secret.
func (c *Collector) Observe(e *event.Event) bool {
	if c.TooLarge() || !c.query.concerns(e) {
		return false
	}
	c.Named = c.Named || e.ObjectRef.Name != ""
	return true
}

// inRange also accepts a watch that began earlier and was still open.
func (q *AccessQuery) inRange(e *event.Event) bool {
	open := e.Verb == "watch" && (e.Stage == match.ResponseStarted && audit.EffectOf(*e) == attribution.EffectDone && !timedOut(e, q.Start) || !e.StageTimestamp.Before(q.Start))
	return (open || !e.RequestReceivedTimestamp.Before(q.Start)) && (q.End.IsZero() || e.RequestReceivedTimestamp.Before(q.End))
}

// Add records a request, if the query selects it.
func (c *Collector) Add(request *audit.Request) {
	q, e := &c.query, &request.Event
	r := newRow(e, q.Name)
	if c.TooLarge() || r.Access == "" || !q.inRange(e) || q.Sender != nil && !q.Sender(e) || len(q.Verbs) > 0 && !slices.Contains(q.Verbs, r.Verb) {
		return
	}
	if refused := r.Effect == attribution.EffectRefused; refused != q.Denied && !(refused && audit.QuotesSecret(e)) {
		if refused {
			c.Refused++
		}
		return
	}
	if r.Cluster = request.Cluster; audit.IsPattern(q.Name) {
		r.Secret = secretOf(e)
	}
	if c.rows.add(r); q.MaxRows == 0 && len(c.rows.addresses) > manyRows {
		q.Warn("The answer has more than %d rows, and each takes about 2 KiB of memory. Narrow the search, or set a limit with --max-rows.", manyRows)
	}
}

func newRow(e *event.Event, secret string) AccessRow {
	actor, effect := attribution.ActorOf(e), audit.EffectOf(*e)
	r := AccessRow{
		Time: e.RequestReceivedTimestamp, FirstTime: e.RequestReceivedTimestamp, Count: 1, Namespace: e.ObjectRef.Namespace, Secret: secret,
		Access: audit.Classify(e, effect), Verb: cmp.Or(e.ObjectRef.Subresource, e.Verb), Effect: effect,
		Who: actor.User, ActingAs: actor.ActingAs, Person: actor.Person, PersonSource: actor.PersonSource, Automated: isAutomated(actor),
		Token: attribution.Authentication(e, "credential-id"), Pod: attribution.Authentication(e, "pod-name"),
		Address: attribution.Address(e), UserAgent: e.UserAgent, Selector: audit.Selector(e), AuditID: e.AuditID,
	}
	if e.ResponseStatus != nil {
		r.Code = e.ResponseStatus.Code
	}
	return r
}

// Actor is who sent the request.
func (r *AccessRow) Actor() attribution.Actor {
	return attribution.Actor{User: r.Who, ActingAs: r.ActingAs, Person: r.Person, PersonSource: r.PersonSource}
}

func newestFirst(a, b AccessRow) int {
	return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.AuditID, b.AuditID), cmp.Compare(a.Who, b.Who), cmp.Compare(a.Verb, b.Verb))
}

// TooLarge reports whether the Collector has stopped at AccessQuery.MaxRows.
func (c *Collector) TooLarge() bool {
	return c.query.MaxRows > 0 && len(c.rows.addresses) > c.query.MaxRows
}

// AddressesOmitted reports whether AccessQuery.EveryAddress exceeded its limit. Call it after Rows.
func (c *Collector) AddressesOmitted() bool { return c.rows.overflowed }

// Rows returns the newest rows, or all if limit is 0. They are ordered by access, with people
// before automated users, then newest first.
func (c *Collector) Rows(limit int) []AccessRow {
	rows := c.rows.all()
	slices.SortFunc(rows, newestFirst)
	if limit > 0 {
		rows = rows[:min(len(rows), limit)]
	}
	rank := func(r AccessRow) int {
		n := 2 * slices.Index(audit.Accesses(), r.Access)
		if r.Automated {
			n++
		}
		return n
	}
	slices.SortStableFunc(rows, func(a, b AccessRow) int { return rank(a) - rank(b) })
	return rows
}

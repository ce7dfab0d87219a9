// Package exposure works out which passwords and Secrets a user or token may still hold. If the evidence allows both
// answers, it lists the item.
package exposure

import (
	"hash/maphash"
	"regexp"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/secretaccess"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A Subject is a user, or the start of the ID of a token or certificate.
type Subject struct {
	User  string `json:"user,omitempty"`
	Token string `json:"token,omitempty"`
}

func (s Subject) sent(e *event.Event) bool {
	return s.is(attribution.ActorOf(e)) || s.Token != "" && attribution.HasToken(e, s.Token)
}

func (s Subject) is(a attribution.Actor) bool { return s.User != "" && cli.IsUser(a, s.User) }

var alphanumeric = regexp.MustCompile(`[A-Za-z0-9]+`)

// Word returns a text that each of the subject's events contains, however it is encoded. It may be empty.
func (s Subject) Word() (longest string) {
	for _, word := range alphanumeric.FindAllString(s.User+s.Token, -1) {
		if len(word) >= len(longest) {
			longest = word
		}
	}
	return longest
}

// An object is a row's identity. A Secret without a name stands for all of its namespace, or of the cluster.
type object struct {
	kind            Kind
	namespace, name string
}

// A sight is the subject's latest access to an object.
type sight struct {
	access    string
	at, until time.Time
}

// A write is the latest successful write or deletion of a Secret.
type write struct {
	at time.Time
	by string
}

// stillOpen ends a request whose final event is missing. Such a watch may deliver every later value.
var stillOpen = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// A Collector takes events in any order, with duplicates and at any stage.
type Collector struct {
	// FirstRead and LastRead span the gets and lists of any Secret by anyone.
	FirstRead, LastRead time.Time

	subject  Subject
	since    time.Time
	hasEvent bool            // of the subject
	aliases  map[string]bool // usernames that the subject may share with others

	seed       maphash.Seed
	finished   map[uint64]bool
	unfinished map[uint64]event.Event

	seen, maybeSeen  map[object]sight
	written, deleted map[object]write
	accountEvents    []event.Event
}

// NewCollector returns a Collector that ignores reads and indirect routes that ended before since.
func NewCollector(subject Subject, since time.Time) *Collector {
	return &Collector{
		subject: subject, since: since, aliases: map[string]bool{},
		seed: maphash.MakeSeed(), finished: map[uint64]bool{}, unfinished: map[uint64]event.Event{},
		seen: map[object]sight{}, maybeSeen: map[object]sight{}, written: map[object]write{}, deleted: map[object]write{},
	}
}

// Add takes any event.
func (c *Collector) Add(e event.Event) {
	if e.ObjectRef == nil {
		return
	}
	if attribution.Relevant(&e) {
		c.accountEvents = append(c.accountEvents, e)
	}
	mine := c.subject.sent(&e)
	if mine {
		c.hasEvent = true
		c.addAlias(attribution.ActorOf(&e))
	}
	isSecret := e.ObjectRef.APIGroup == "" && e.ObjectRef.Resource == "secrets"
	if isSecret {
		c.addSecretRequest(&e)
	}
	if _, route := routeOf(&e); !mine || !isSecret && route == "" {
		return
	}
	// A client can reuse an audit ID, but cannot choose the time of reception.
	type request struct {
		auditID, verb, namespace, name string
		at                             int64
	}
	id := request{e.AuditID, e.Verb, e.ObjectRef.Namespace, e.ObjectRef.Name, e.RequestReceivedTimestamp.UnixMicro()}
	if e.Verb == "create" {
		id.name = "" // RequestReceived precedes the decoding of the body
	}
	switch key := maphash.Comparable(c.seed, id); {
	case e.Stage == event.ResponseComplete || e.Stage == event.Panic:
		c.finished[key] = true
		delete(c.unfinished, key)
		c.addSight(&e, e.StageTimestamp)
	case !c.finished[key] && (e.Stage != event.RequestReceived || c.unfinished[key].Stage == ""):
		c.unfinished[key] = e
	}
}

// addAlias records the username behind a token or a person's name, because histories have only usernames.
func (c *Collector) addAlias(a attribution.Actor) {
	switch {
	case c.subject.is(attribution.Actor{User: a.User, ActingAs: a.ActingAs}):
	case c.subject.User != "" && strings.HasPrefix(a.PersonSource, "impersonatedUser"):
		c.aliases[a.ActingAs] = true
	default:
		c.aliases[a.User] = true
	}
}

func (c *Collector) addSecretRequest(e *event.Event) {
	at := e.RequestReceivedTimestamp
	if e.Verb == "get" || e.Verb == "list" {
		if c.FirstRead.IsZero() || at.Before(c.FirstRead) {
			c.FirstRead = at
		}
		if at.After(c.LastRead) {
			c.LastRead = at
		}
	}
	if attribution.OutcomeOf(e) != attribution.Succeeded || secretaccess.Of(e) != secretaccess.Write {
		return
	}
	writes, key := c.written, object{Secret, e.ObjectRef.Namespace, e.ObjectRef.Name}
	if strings.HasPrefix(e.Verb, "delete") {
		writes = c.deleted
	}
	if at.After(writes[key].at) {
		writes[key] = write{at, e.User.Username}
	}
}

// routeOf returns how a request can lead to Secrets without reading one, or "".
func routeOf(e *event.Event) (Kind, string) {
	switch o := e.ObjectRef; {
	case o.APIGroup != "":
	case o.Resource == "pods" && (o.Subresource == "exec" || o.Subresource == "attach"):
		return Pod, o.Subresource
	case o.Resource == "pods" && o.Subresource == "ephemeralcontainers" && e.Verb != "get":
		return Pod, "debugged"
	case o.Resource == "pods" && o.Subresource == "" && e.Verb == "create" && !e.DryRun():
		return Pod, "created"
	case o.Resource == "serviceaccounts" && o.Subresource == "token":
		return ServiceAccount, "token"
	}
	return "", ""
}

// accessName returns Row.Access for a Secret request. A write returns the value, and a dry run or a deletion can.
func accessName(verb string, access secretaccess.Access) string {
	switch {
	case verb == "list", verb == "watch":
		return verb + "ed"
	case verb == "deletecollection":
		return verb
	case access == secretaccess.Read, access == secretaccess.PossibleRead:
		return "read"
	case verb == "delete":
		return "deleted"
	}
	return "wrote"
}

func (c *Collector) addSight(e *event.Event, until time.Time) {
	sights, key := c.maybeSeen, object{Secret, e.ObjectRef.Namespace, e.ObjectRef.Name}
	access := secretaccess.Of(e)
	s := sight{accessName(e.Verb, access), e.RequestReceivedTimestamp, until}
	switch {
	case access == "":
		// The code of an exec is 101, which Outcome takes for a refusal if a log shipper has dropped the decision.
		if key.kind, s.access = routeOf(e); s.access == "" || e.ResponseStatus != nil && e.ResponseStatus.Code/100 == 4 {
			return
		}
	case e.Verb == "create" && key.name == "":
		key.kind = GeneratedSecret
	case access == secretaccess.Read, access == secretaccess.Write && s.access == "wrote":
		sights = c.seen
	}
	if last := sights[key]; !until.Before(c.since) && (until.After(last.until) || until.Equal(last.until) && s.at.After(last.at)) {
		sights[key] = s
	}
}

// finish records the requests that have no final event.
func (c *Collector) finish() {
	for _, e := range c.unfinished {
		until := e.StageTimestamp.Add(attribution.CommitAfter)
		if e.Verb == "watch" {
			until = stillOpen
		}
		c.addSight(&e, until)
	}
	clear(c.unfinished)
}

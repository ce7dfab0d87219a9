// Package exposure works out which passwords and Secrets a user or token may still hold. If the evidence allows both
// answers, it lists the item.
package exposure

import (
	"regexp"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/cli"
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

// A Collector is the audit.Collector of what a subject has seen, and of what has changed since.
type Collector struct {
	subject  Subject
	since    time.Time
	hasEvent bool            // of the subject
	aliases  map[string]bool // usernames that the subject may share with others
	hasReads bool            // gets or lists of any Secret, by anyone

	seen, maybeSeen  map[object]sight
	written, deleted map[object]write
	accountEvents    []event.Event
}

// NewCollector returns a Collector that ignores reads and indirect routes that ended before since.
func NewCollector(subject Subject, since time.Time) *Collector {
	return &Collector{
		subject: subject, since: since, aliases: map[string]bool{},
		seen: map[object]sight{}, maybeSeen: map[object]sight{}, written: map[object]write{}, deleted: map[object]write{},
	}
}

// Observe notes everyone's changes, and selects the subject's requests that can lead to a Secret.
func (c *Collector) Observe(e *event.Event) bool {
	if attribution.Relevant(e) {
		c.accountEvents = append(c.accountEvents, *e)
	}
	c.hasReads = c.hasReads || audit.IsGetOrListOfSecrets(e)
	isSecret := e.ObjectRef.APIGroup == "" && e.ObjectRef.Resource == "secrets"
	if isSecret {
		c.addWrite(e)
	}
	if !c.subject.sent(e) {
		return false
	}
	c.hasEvent = true
	c.addAlias(attribution.ActorOf(e))
	_, route := routeOf(e)
	return isSecret || route != ""
}

// Add takes a request of the subject.
func (c *Collector) Add(r *audit.Request) {
	e := &r.Event
	switch {
	case r.Finished():
		c.addSight(e, e.StageTimestamp)
	case e.Verb == "watch":
		c.addSight(e, stillOpen)
	default:
		c.addSight(e, e.StageTimestamp.Add(attribution.CommitAfter))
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

func (c *Collector) addWrite(e *event.Event) {
	at := e.RequestReceivedTimestamp
	if attribution.OutcomeOf(e) != attribution.Succeeded || audit.AccessOf(e) != audit.Write {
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
func accessName(verb string, access audit.Access) string {
	switch {
	case verb == "list", verb == "watch":
		return verb + "ed"
	case verb == "deletecollection":
		return verb
	case access == audit.Read, access == audit.PossibleRead:
		return "read"
	case verb == "delete":
		return "deleted"
	}
	return "wrote"
}

func (c *Collector) addSight(e *event.Event, until time.Time) {
	sights, key := c.maybeSeen, object{Secret, e.ObjectRef.Namespace, e.ObjectRef.Name}
	access := audit.AccessOf(e)
	s := sight{accessName(e.Verb, access), e.RequestReceivedTimestamp, until}
	switch {
	case access == "":
		// The code of an exec is 101, which Outcome takes for a refusal if a log shipper has dropped the decision.
		if key.kind, s.access = routeOf(e); s.access == "" || e.ResponseStatus != nil && e.ResponseStatus.Code/100 == 4 {
			return
		}
	case e.Verb == "create" && key.name == "":
		key.kind = GeneratedSecret
	case access == audit.Read, access == audit.Write && s.access == "wrote":
		sights = c.seen
	}
	if last := sights[key]; !until.Before(c.since) && (until.After(last.until) || until.Equal(last.until) && s.at.After(last.at)) {
		sights[key] = s
	}
}

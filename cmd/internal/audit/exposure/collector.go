// Package exposure works out which passwords and Secrets a user or token may still hold. If the evidence allows both
// answers, it lists the item: an all-clear needs an identity that was found, and only requests that are known to be harmless.
//
// Memory follows the subject's rows. What others did to Secrets waits in a temporary file until those rows are known.
package exposure

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// An object is a row's identity. A Secret without a name stands for all of its namespace, or of the cluster.
type object struct {
	kind            Kind
	namespace, name string
}

// A sight is the subject's latest access to an object.
type sight struct {
	action    Action // if the value is still the same
	access    string
	at, until time.Time
	first     time.Time // of the earliest access
	reason    string    // of a known route
	secret    string    // the name in the request
}

// gravity ranks the routes to one object.
func (s sight) gravity() int {
	switch s.reason {
	case "":
		return 0
	case reachesSecrets:
		return 2
	}
	return 1
}

// merge prefers the graver route, and then the access that ended last.
func (s sight) merge(other sight) sight {
	if s.access == "" {
		return other
	}
	order := cmp.Or(cmp.Compare(other.gravity(), s.gravity()), other.until.Compare(s.until), other.at.Compare(s.at))
	if order > 0 {
		s, other = other, s
	}
	if other.first.Before(s.first) {
		s.first = other.first
	}
	return s
}

// stillOpen ends a request whose final event is missing. Such a watch may deliver every later value.
var stillOpen = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// A Collector is the audit.Collector of what a subject has seen, and of what has changed since.
type Collector struct {
	subject      Subject
	since, until time.Time
	identity     identity
	scope        scope
	aliases      map[string]bool // usernames that the subject may share with others
	tokens       issuedTokens
	repeating    bool // everyone's events have been noted

	seen, maybeSeen map[object]sight
	contexts        map[object]*Context

	hasReads      bool // gets or lists of any Secret, by anyone
	everyone      histories
	switches      switchCalls
	accountEvents []event.Event

	// Rows sets these.
	histories map[object]history
	targets   map[object]*target
}

// NewCollector returns a Collector of the subject's reads and indirect routes in a period. A zero bound is open.
func NewCollector(subject Subject, since, until time.Time) *Collector {
	return &Collector{
		subject: subject, since: since, until: until, identity: newIdentity(), aliases: map[string]bool{},
		scope:  scope{namespaces: map[string]bool{}, unexplained: map[object]bool{}},
		tokens: issuedTokens{followed: map[string]bool{}, pending: map[string]string{}},
		seen:   map[object]sight{}, maybeSeen: map[object]sight{}, contexts: map[object]*Context{},
		everyone: histories{recent: map[object]history{}}, histories: map[object]history{},
		switches: switchCalls{writes: map[object][]call{}, gets: map[client][]call{}, mints: map[client][]call{}},
	}
}

// Close removes the temporary files.
func (c *Collector) Close() {
	if c.everyone.spooled.Close(); c.tokens.deferred != nil {
		c.tokens.deferred.Close()
	}
}

// sent reports whether a request is the subject's, or has a token that the subject issued.
func (c *Collector) sent(e *event.Event) bool {
	return c.subject.sent(e) || len(c.tokens.followed) > 0 && c.tokens.followed[tokenOf(e)]
}

// Observe notes everyone's changes, and selects the subject's requests that are not harmless.
func (c *Collector) Observe(e *event.Event) bool {
	if !c.repeating {
		c.noteEveryone(e)
	}
	actor, isSubject := attribution.ActorOf(e), c.sent(e)
	if c.noteScope(e, isSubject); !isSubject {
		c.identity.compare(c.subject, append(iamNames(e), actor.User, actor.ActingAs, actor.Person)...)
		if !c.repeating {
			c.tokens.postpone(e)
		}
		return false
	}
	c.identity.found = true
	c.addAlias(actor)
	c.tokens.add(e)
	return !isHarmless(e)
}

func (c *Collector) noteEveryone(e *event.Event) {
	if attribution.Relevant(e) {
		c.accountEvents = append(c.accountEvents, *e)
	}
	c.hasReads = c.hasReads || audit.IsGetOrListOfSecrets(e)
	c.everyone.add(e)
	c.switches.add(e)
}

// addAlias records the username behind a token or a person's name, because histories have only usernames.
func (c *Collector) addAlias(a attribution.Actor) {
	switch {
	case c.subject.is(attribution.Actor{User: a.User, ActingAs: a.ActingAs}):
	case c.subject.is(a) && strings.HasPrefix(a.PersonSource, "impersonatedUser"):
		c.aliases[a.ActingAs] = true
	default:
		c.aliases[a.User] = true
	}
}

// Add takes a request of the subject.
func (c *Collector) Add(r *audit.Request) {
	e := &r.Event
	s := sight{action: Check, at: e.RequestReceivedTimestamp, first: e.RequestReceivedTimestamp, until: e.StageTimestamp}
	switch {
	case r.Finished():
	case e.Verb == "watch":
		s.until = stillOpen
	default:
		s.until = s.until.Add(attribution.CommitAfter)
	}
	switch {
	case audit.IsSecretRequest(e):
		c.addSecretRequest(e, s)
	case wasRefused(e):
	case isMintOrRevoke(e): // these count at any time, and passwords decides about them
		c.addContext(object{Password, e.ObjectRef.Namespace, e.ObjectRef.Name}, e)
	default:
		route := routeOf(e)
		s.access, s.reason = route.access, route.reason
		c.addSight(c.maybeSeen, route.object, s, e)
	}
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

func (c *Collector) addSecretRequest(e *event.Event, s sight) {
	access, key := audit.AccessOf(e), secretsOf(e)
	s.access, s.secret = accessName(e.Verb, access), strings.Clone(e.ObjectRef.Name)
	readsRelease := key.kind == helmRelease && key.name != "" && audit.IsRead(e.Verb)
	switch {
	case access == "":
	case access == audit.Read, access == audit.Write && s.access == "wrote", readsRelease:
		s.action = Rotate
		c.addSight(c.seen, key, s, e)
	default:
		c.addSight(c.maybeSeen, key, s, e)
	}
}

func (c *Collector) addSight(sights map[object]sight, key object, s sight, e *event.Event) {
	if s.until.Before(c.since) {
		return
	}
	if !c.until.IsZero() && !s.at.Before(c.until) {
		sights, key = c.maybeSeen, object{kind: User, name: cmp.Or(c.subject.User, c.subject.Token)}
		s.access, s.reason = "active", "has requests after --until"
	}
	sights[key] = sights[key].merge(s)
	c.addContext(key, e)
}

// sightsOf returns the subject's requests for a Secret, the certain ones first, and then the lists that can have returned it.
func (c *Collector) sightsOf(secret object) []sight {
	sights := []sight{c.seen[secret], c.maybeSeen[secret], c.maybeSeen[object{Secret, secret.namespace, ""}], c.maybeSeen[object{kind: Secret}]}
	return slices.DeleteFunc(sights, func(s sight) bool { return s.access == "" })
}

func (c *Collector) addContext(key object, e *event.Event) {
	if c.contexts[key] == nil {
		c.contexts[key] = &Context{}
	}
	c.contexts[key].add(e)
}

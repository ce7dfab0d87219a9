package change

import (
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A Query selects changes. Empty fields select any.
type Query struct {
	Start, End time.Time // of the request: from Start on, before End

	Namespace  string
	Credential string // <release>.<account>: requests for it and writes of its Secret
	AuditID    string
	// KMS selects changes of KMSSecrets and writes of Secrets from a KMS instead.
	KMS bool
}

// Matches reports whether the query selects an event.
func (q Query) Matches(e *event.Event) bool {
	namespace, credential := e.Account()
	received := e.RequestReceivedTimestamp
	wanted := attribution.Relevant(e)
	if q.KMS {
		wanted = e.IsKMS()
	}
	return wanted &&
		(q.Namespace == "" || namespace == q.Namespace) &&
		(q.Credential == "" || credential == q.Credential || e.IsCollectionDelete()) &&
		(q.AuditID == "" || e.AuditID == q.AuditID) &&
		(q.Start.IsZero() || !received.Before(q.Start)) &&
		(q.End.IsZero() || received.Before(q.End))
}

// Widened also selects the requests and commits that belong to those at the ends of the query's range.
func (q Query) Widened() Query {
	if !q.End.IsZero() {
		q.End = q.End.Add(attribution.CommitAfter)
	}
	if !q.Start.IsZero() {
		q.Start = q.Start.Add(-attribution.CommitAfter)
	}
	return q
}

// Joiner turns records, which must be added newest first, into the changes that the query selects.
func (q Query) Joiner(o attribution.JoinOptions, handle func(*attribution.Change) error) (add func(attribution.Record) error, flush func() error) {
	wanted, wide := o.Wanted, q.Widened()
	o.Wanted = func(e *event.Event) bool { return q.Matches(e) && (wanted == nil || wanted(e)) }
	j := attribution.NewJoiner(o, handle)
	return func(r attribution.Record) error {
		if !wide.Matches(&r.Event) {
			return nil
		}
		return j.Add(r)
	}, j.Flush
}

// Changes calls handle with the changes in events, newest first. The events can be in any order.
func Changes(events []event.Event, q Query, own attribution.Identities, o attribution.JoinOptions, handle func(*attribution.Change) error) error {
	newestFirst := make([]*event.Event, len(events))
	for i := range events {
		newestFirst[i] = &events[i]
	}
	slices.SortStableFunc(newestFirst, func(a, b *event.Event) int {
		return b.RequestReceivedTimestamp.Compare(a.RequestReceivedTimestamp)
	})
	add, flush := q.Joiner(o, handle)
	for _, e := range newestFirst {
		if err := add(attribution.Record{Event: *e, Class: attribution.Classify(e, own)}); err != nil {
			return err
		}
	}
	return flush()
}

// An Index lists the names that occur in a set of events, each list sorted.
type Index struct{ Namespaces, Credentials, Users []string }

// Add adds the names of an event.
func (i *Index) Add(e *event.Event) {
	if !attribution.Relevant(e) || e.IsCollectionDelete() {
		return
	}
	namespace, credential := e.Account()
	actor := attribution.ActorOf(e)
	i.Namespaces, i.Credentials = withName(i.Namespaces, namespace), withName(i.Credentials, credential)
	i.Users = withName(withName(i.Users, actor.User), actor.ActingAs)
}

func withName(sorted []string, name string) []string {
	if at, found := slices.BinarySearch(sorted, name); !found && name != "" {
		return slices.Insert(sorted, at, name)
	}
	return sorted
}

// IndexOf returns the names in those events that the query selects.
func IndexOf(events []event.Event, q Query) (index Index) {
	for i := range events {
		if q.Matches(&events[i]) {
			index.Add(&events[i])
		}
	}
	return index
}

package match

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// MaxCandidates is the number of requests kept for one entry, which is enough for a Conflict finding.
const MaxCandidates = 2

// Candidates returns the requests that match an entry most closely, one per actor. If no exact match succeeded, the
// caller's unfinished requests count too, and others holds the RequestReceived events of other users: enough to include
// one who sent none of the requests.
func Candidates(book ledger.Ledger, entry ledger.Entry, events []event.Event) (closest Relation, requests, others []event.Event) {
	related := make(map[Relation][]event.Event)
	for _, e := range events {
		if r := Relate(book, entry, e); r != Unrelated {
			closest, related[r] = max(closest, r), append(related[r], e)
		}
	}
	succeeded := slices.ContainsFunc(related[Exact], func(e event.Event) bool { return e.Outcome() == event.Succeeded })
	if !succeeded {
		others = bestPerActor(related[OtherReceived], MaxCandidates+1)
	}
	delete(related, OtherReceived)
	requests = related[closest]
	if closest == Exact && !succeeded {
		requests = slices.Concat(requests, related[CallerReceived])
	}
	return closest, bestPerActor(requests, MaxCandidates), others
}

// Rivals returns the RequestReceived events that contest an entry which only requests without a response match.
// Their users may have made the change by impersonating the caller, and their final events are missing.
func Rivals(book ledger.Ledger, entry ledger.Entry, events []event.Event) []event.Event {
	closest, requests, others := Candidates(book, entry, events)
	if closest != Exact {
		return nil
	}
	return slices.DeleteFunc(others, func(other event.Event) bool {
		return slices.ContainsFunc(requests, func(e event.Event) bool { return e.User.Username == other.User.Username })
	})
}

// WithoutRequests returns a copy of the events without those that are related to an entry.
func WithoutRequests(book ledger.Ledger, entry ledger.Entry, events []event.Event) []event.Event {
	return slices.DeleteFunc(slices.Clone(events), func(e event.Event) bool { return Relate(book, entry, e) != Unrelated })
}

// bestPerActor returns the request with the most definite outcome of each actor, up to the limit.
func bestPerActor(requests []event.Event, limit int) []event.Event {
	slices.SortStableFunc(requests, func(a, b event.Event) int {
		return cmp.Or(cmp.Compare(Actor(a), Actor(b)), cmp.Compare(b.Outcome(), a.Outcome()))
	})
	requests = slices.CompactFunc(requests, func(a, b event.Event) bool { return Actor(a) == Actor(b) })
	return requests[:min(len(requests), limit)]
}

// Actor names the user of a request together with their impersonator. Stored findings contain this text.
func Actor(e event.Event) string {
	if name := Impersonator(&e); name != "" {
		return fmt.Sprintf("%q on behalf of %q", name, e.EffectiveUser())
	}
	return fmt.Sprintf("%q", e.EffectiveUser())
}

// Impersonator returns the authenticated user if the request ran as someone else, otherwise "".
func Impersonator(e *event.Event) string {
	if e.User.Username != e.EffectiveUser() {
		return e.User.Username
	}
	return ""
}

package match_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
)

type events = []event.Event

func TestCandidates(t *testing.T) {
	done, timeout, reception := request(), request(timedOut), request(received)
	root, roots, ivans := request(throughRoot, timedOut), request(throughRoot, received), request(by("ivan"), received)
	for name, c := range map[string]struct {
		log                      events
		closest                  match.Relation
		requests, others, rivals events
	}{
		"unrelated":                       {log: events{request(otherAuditID)}},
		"a success hides receptions":      {log: events{reception, ivans, request(throughRoot)}, closest: match.Exact, requests: events{request(throughRoot)}},
		"one per actor":                   {log: events{timeout, root, done}, closest: match.Exact, requests: events{done, root}},
		"a timeout does not hide them":    {log: events{root, reception, roots, ivans}, closest: match.Exact, requests: events{reception, root}, others: events{ivans, roots}, rivals: events{ivans}},
		"only another user's reception":   {log: events{ivans}, closest: match.OtherReceived, others: events{ivans}},
		"no more than a conflict reports": {log: events{request(by("c")), request(by("b")), request(by("a"))}, closest: match.OtherUser, requests: events{request(by("a")), request(by("b"))}},
	} {
		t.Run(name, func(t *testing.T) {
			closest, requests, others := match.Candidates(book, janesEntry(), c.log)
			assert.Equal(t, c.closest, closest)
			assert.ElementsMatch(t, c.requests, requests)
			assert.ElementsMatch(t, c.others, others)
			assert.ElementsMatch(t, c.rivals, match.Rivals(book, janesEntry(), c.log))
		})
	}
}

// Stored findings contain this text.
func TestActor(t *testing.T) {
	assert.Equal(t, `"jane"`, match.Actor(request()))
	assert.Equal(t, `"root" on behalf of "jane"`, match.Actor(request(throughRoot)))
}

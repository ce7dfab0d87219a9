package match_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
)

func inGroups(groups ...string) func(*event.Event) {
	return func(e *event.Event) { e.User.Groups = groups }
}

func withoutExtras(e *event.Event)    { e.User.Extra = nil }
func withoutAddresses(e *event.Event) { e.SourceIPs = nil }

func TestIsRefuted(t *testing.T) {
	reduced := func(e *event.Event) {
		original := *e
		e.SourceIPs = nil
		match.KeepSender(e, &original)
	}
	chosenExtras := func(e *event.Event) { e.ImpersonatedUser.Extra = map[string][]string{"a": {"b"}} }
	for name, c := range map[string]struct {
		log  events
		want bool
	}{
		"no request":             {nil, false},
		"the sender":             {events{request(timedOut)}, false},
		"another address":        {events{request(timedOut, otherAddress)}, true},
		"its reception":          {events{request(received, otherAddress)}, true},
		"its reduced copy":       {events{request(timedOut, otherAddress, reduced)}, true},
		"a success":              {events{request(otherAddress)}, false},
		"the sender's reception": {events{request(timedOut, otherAddress), request(received)}, false},
		"an impersonator":        {events{request(timedOut, throughRoot)}, true},
		"a conflict":             {events{request(timedOut, throughRoot), request(timedOut, otherAddress)}, false},
		"impersonated extras":    {events{request(timedOut, throughRoot, chosenExtras)}, false},
		"dropped extras":         {events{request(timedOut, withoutExtras)}, false},
		"dropped addresses":      {events{request(timedOut, withoutAddresses)}, false},
		"dropped groups":         {events{request(timedOut, inGroups())}, false},
		"cut groups":             {events{request(timedOut, inGroups("a", "(3 more)"))}, false},
		"groups that were bytes": {events{request(timedOut, inGroups("\ufffd"))}, false},
	} {
		t.Run(name, func(t *testing.T) {
			entry := janesEntry()
			assert.Equal(t, c.want, match.IsRefuted(book, entry, c.log))
			entry.Sender = ""
			assert.False(t, match.IsRefuted(book, entry, c.log), "an entry from before 0.5.0")
		})
	}
}

func TestConfirm(t *testing.T) {
	commit := request(itsCommit)
	for name, c := range map[string]struct {
		request event.Event
		want    match.Confirmation
	}{
		"the request":              {request(), match.Confirmed},
		"outer white space":        {request(by("jane ")), match.Confirmed},
		"another address":          {request(otherAddress), match.OtherSender},
		"no address":               {request(withoutAddresses), match.OtherSender},
		"an impersonator":          {request(throughRoot), match.OtherSender},
		"another user's reception": {request(by("ivan"), received), match.Undecided},
		"another user":             {request(by("ivan")), match.SomebodyElses},
		"another operation":        {request(revoke), match.SomebodyElses},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, c.want, match.Confirm(&commit, &c.request))
			assert.Equal(t, match.NoDigest, match.Confirm(&event.Event{RequestURI: "/"}, &c.request))
		})
	}
}

func TestEndsWithLoggedAddress(t *testing.T) {
	assert.False(t, match.EndsWithLoggedAddress(match.Addresses(t.Context())))
	for header, want := range map[string]bool{"forged, 10.0.0.7": true, "10.0.0.7, fe80::1%eth0": false} {
		assert.Equal(t, want, match.EndsWithLoggedAddress(match.Addresses(match.WithAddresses(t.Context(), []string{header}))), header)
	}
}

package projector

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

// sentFrom gives a request the credential and the address of its user, who may impersonate another.
func sentFrom(user, as string) func(*event.Event) {
	return func(e *event.Event) {
		e.User.Username, e.SourceIPs = user, []string{"address of " + user}
		e.User.Extra = map[string][]string{"authentication.kubernetes.io/credential-id": {"certificate of " + user}}
		if as != "" {
			e.ImpersonatedUser = &event.User{Username: as, Groups: []string{"system:authenticated"}}
		}
	}
}

func fromAddress(address string) func(*event.Event) {
	return func(e *event.Event) { e.SourceIPs = []string{address} }
}

func senderDigestOf(request event.Event) string {
	return match.SenderDigest(request.AuditID, *cmp.Or(request.ImpersonatedUser, &request.User), request.SourceIPs)
}

// mintedBy returns an account with one mint of jane's, which the request made.
func mintedBy(committed event.Event) Account {
	a := account("jane")
	a.Ledger.Entries[0].Sender = senderDigestOf(committed)
	return a
}

// foldOneByOne passes each event through the stored evidence, and returns the history after each. Nothing is still running.
func foldOneByOne(t *testing.T, a Account, events ...event.Event) (versions []history.History) {
	loop := &Loop{own: own, clock: clock.RealClock{}, intents: &queue{}, unanswered: &queue{}}
	var kept []event.Event
	for _, e := range events {
		var err error
		kept, err = decode(encode(a.evidence(a.readable(append(kept, e)), own)))
		require.NoError(t, err)
		a.Before = loop.nextHistory(a, kept, nil)
		versions = append(versions, a.Before)
	}
	return versions
}

func finalHistory(t *testing.T, a Account, events ...event.Event) history.History {
	return foldOneByOne(t, a, events...)[len(events)-1]
}

// Any event may be late or lost, so no version of the history may have a wrong sender. With all events it has a name.
func TestRequestsWithOneAuditID(t *testing.T) {
	senders := [][2]string{{"jane", ""}, {"root", "jane"}, {"ivan", "jane"}, {"olga", ""}}
	for seed := range uint64(need.Rounds(100, 1000)) {
		random := rand.New(rand.NewPCG(seed, 0))
		draw := func(n int, among [][2]string, codes ...int) event.Event {
			sender := among[random.IntN(len(among))]
			e := request(1, "", sentFrom(sender[0], sender[1]), answered(codes[random.IntN(len(codes))]), fromAddress(fmt.Sprint(sender[0], random.IntN(2))))
			return auditlog.At(e, at(1).Add(-time.Duration(n)*time.Millisecond))
		}
		committed := draw(1, senders[:3], 201, 504)
		events := []event.Event{auditlog.Received(committed), committed}
		for n := range random.IntN(4) {
			twin := draw(2+n, senders, 409, 504)
			events = append(events, auditlog.Received(twin), twin)
		}
		versions := foldOneByOne(t, mintedBy(committed), shuffled(random, events)...)
		require.Len(t, versions[len(versions)-1].Entries, 1, "seed %d", seed)
		for _, shown := range versions {
			isConflict := slices.ContainsFunc(shown.Findings, func(f history.Finding) bool { return f.Type == history.FindingConflict })
			if len(shown.Entries) > 0 && !isConflict {
				require.Equal(t, match.Impersonator(&committed), shown.Entries[0].ImpersonatedBy, "seed %d", seed)
			}
		}
	}
}

func TestSenderInTheLedger(t *testing.T) {
	type events = []event.Event
	with := auditlog.With
	timedOut, ofRoot := request(1, "", sentFrom("jane", ""), answered(504)), request(1, "", sentFrom("root", "jane"), answered(504))
	reception, rival := auditlog.Received(timedOut), auditlog.Received(ofRoot)
	retry := with(auditlog.At(timedOut, at(1).Add(-time.Second)), fromAddress("another"))
	withoutExtra := with(timedOut, func(e *event.Event) { e.User.Extra = nil })
	withoutAddress := with(timedOut, func(e *event.Event) { e.SourceIPs = nil })
	byJane, byRoot := mintedBy(timedOut), mintedBy(ofRoot)
	for name, c := range map[string]struct {
		account Account
		events  events
		named   bool
	}{
		"confirms a request beside a rival":                     {byJane, events{timedOut, rival}, true},
		"confirms a RequestReceived event":                      {byJane, events{reception}, true},
		"confirms a RequestReceived event beside a retry":       {byJane, events{reception, retry}, true},
		"refutes an aborted request":                            {byRoot, events{reception, timedOut}, false},
		"refutes a RequestReceived event":                       {byRoot, events{reception}, false},
		"refutes an impersonator":                               {byJane, events{rival, ofRoot}, false},
		"does not refute a success":                             {byRoot, events{with(timedOut, answered(201))}, true},
		"does not refute a conflict":                            {byRoot, events{timedOut, request(1, "", sentFrom("ivan", "jane"), answered(504))}, true},
		"does not refute a request without groups":              {byJane, events{with(timedOut, func(e *event.Event) { e.User.Groups = nil })}, true},
		"does not refute a request without extras":              {byJane, events{withoutExtra, retry, rival}, true},
		"does not refute a request without an address":          {byJane, events{withoutAddress, retry, rival}, true},
		"refutes nothing if an earlier release wrote the entry": {account("jane"), events{timedOut, rival}, true},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(6) {
				shown := finalHistory(t, c.account, shuffled(rand.New(rand.NewPCG(seed, 0)), c.events)...)
				require.Equal(t, c.named, len(shown.Entries) == 1, "seed %d", seed)
			}
		})
	}
	t.Run("keeps the real request's entry after the evidence was lost", func(t *testing.T) {
		a := byRoot
		a.Before = finalHistory(t, a, ofRoot)
		assert.Equal(t, a.Before, finalHistory(t, a, reception, timedOut))
	})
}

// The mint server and the audit event can disagree about one request, and its client must not escape attribution by that.
func TestAlteredSender(t *testing.T) {
	const credentialID = "authentication.kubernetes.io/credential-id"
	type change = func(*event.Event)
	asJane := func(group string) change {
		return func(e *event.Event) {
			sentFrom("root", "jane")(e)
			e.ImpersonatedUser.Groups = []string{"admins", group, "system:authenticated"}
		}
	}
	for name, c := range map[string]struct{ sent, logged change }{
		"with oversized extras":               {sent: func(e *event.Event) { e.User.Extra["claims"] = []string{strings.Repeat("x", 9000)} }},
		"with an oversized group":             {sent: asJane(strings.Repeat("g", 8200))},
		"with a group that is not UTF-8":      {sent: asJane("\xff")},
		"with only the credential ID dropped": {logged: func(e *event.Event) { e.User.Extra = map[string][]string{"pod-name": {"runner"}} }},
		"with dots replaced by a shipper": {logged: func(e *event.Event) {
			e.User.Extra = map[string][]string{strings.ReplaceAll(credentialID, ".", "_"): e.User.Extra[credentialID]}
		}},
		"with an impersonated key that the front proxy lowercases": {
			sent: func(e *event.Event) {
				asJane("ops")(e)
				e.ImpersonatedUser.Extra = map[string][]string{credentialID: {"x"}}
			},
			logged: func(e *event.Event) {
				e.ImpersonatedUser.Extra = map[string][]string{strings.ToUpper(credentialID): {"x"}}
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			sent := request(1, "", sentFrom("jane", ""), answered(504), c.sent)
			a := mintedBy(sent)
			var logged event.Event
			require.NoError(t, json.Unmarshal(marshal(auditlog.With(sent, c.logged)), &logged))
			ingest.Bound(&logged)
			assert.Len(t, finalHistory(t, a, auditlog.Received(request(1, "olga")), logged).Entries, 1)
		})
	}
}

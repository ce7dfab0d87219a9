package archivetest

import (
	"math/rand/v2"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var (
	MintServer = attribution.Components([]string{auditlog.MintServer})
	// ChangeEpoch is some time after a full hour, and so never at the start of the oldest day.
	ChangeEpoch = time.Now().UTC().Truncate(time.Hour).Add(-110 * time.Minute)
)

// MintOf is a mint of the credential NAME.app with a response code.
func MintOf(name string, code int) event.Event {
	e := auditlog.Mint(ChangeEpoch, 0)
	e.ObjectRef.Name, e.AuditID, e.ResponseStatus.Code = name+".app", name, code
	return e
}

func Committed(request event.Event) event.Event {
	return auditlog.Commit(request, 3*time.Millisecond)
}

// SpreadMints are mints with their commits, a second apart.
func SpreadMints(start time.Time, n int) (list []event.Event) {
	for i := range n {
		e := auditlog.At(auditlog.Mint(start, i), start.Add(time.Duration(i)*time.Second))
		list = append(list, e, Committed(e))
	}
	return list
}

func Minute(n int) time.Time { return ChangeEpoch.Add(time.Duration(n) * time.Minute) }

// Hostile are values that a client can put into the fields it chooses, and names that an identity provider may give.
var Hostile = []string{
	"", " ", "jane", "O'Brien \"q\" \\", "line\nbreak\r\ttab", "*", ">", "a*b>c", "ü€𝄞", "\u202e\ufeff\u2028", "\x00\x01\x7f",
	"007", "1.50", "-0", "1e3", "2026-01-01T00:00:00.000000Z", "10.0.0.1", "null", "true", "{}", "[]", `["a"]`, "{", "[",
	"_msg", "_time", "$1", "%s", "a|b", `" or 1:=1 or "`, "`", "missing _msg field", strings.Repeat("long ", 5000),
}

func pick(r *rand.Rand) string { return Hostile[r.IntN(len(Hostile))] }

// AnyEvent has any value in any field, and a time within the last hours.
func AnyEvent(r *rand.Rand) event.Event {
	e := MintEvent(r.IntN(3_000_000))
	e.AuditID, e.UserAgent, e.Source = pick(r), pick(r), pick(r)
	e.Stage = []event.Stage{event.RequestReceived, event.ResponseComplete, event.Panic}[r.IntN(3)]
	e.RequestURI = "/" + pick(r)
	if r.IntN(3) == 0 {
		e.RequestURI += "?dryRun=All"
	}
	e.User = event.User{Username: pick(r), UID: pick(r), Extra: map[string][]string{pick(r) + "k": {pick(r)}}}
	for range r.IntN(3) {
		e.User.Groups = append(e.User.Groups, pick(r))
	}
	if r.IntN(2) == 0 {
		e.ImpersonatedUser = &event.User{Username: pick(r)}
	}
	if r.IntN(4) == 0 {
		e.ObjectRef = nil
	} else {
		e.ObjectRef.Namespace, e.ObjectRef.Name, e.ObjectRef.UID = pick(r), pick(r), pick(r)
	}
	switch r.IntN(4) {
	case 0:
		e.ResponseStatus = nil
	case 1:
		e.ResponseStatus = &event.ResponseStatus{}
	case 2:
		e.ResponseStatus = &event.ResponseStatus{Code: 200, Message: "Connection closed early"}
	}
	switch r.IntN(3) {
	case 0:
		e.Annotations = nil
	case 1:
		e.Annotations = map[string]string{"authorization.k8s.io/decision": pick(r), pick(r) + "a": pick(r)}
	}
	return e
}

// Epoch is recent enough for VictoriaLogs to take it.
var Epoch = time.Now().UTC().Add(-time.Hour).Truncate(time.Second)

func MintEvent(i int) event.Event { return auditlog.Mint(Epoch, i) }

func Mints(from, to int) []event.Event { return auditlog.Mints(Epoch, from, to) }

package match_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var (
	noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	book = ledger.Ledger{Account: "a"}
)

// request returns jane's successful mint at noon, with changes.
func request(changes ...func(*event.Event)) event.Event {
	return auditlog.With(auditlog.At(auditlog.Mint(noon, 1), noon), changes...)
}

func by(user string) func(*event.Event) { return func(e *event.Event) { e.User.Username = user } }
func timedOut(e *event.Event)           { e.ResponseStatus.Code = 504 }
func received(e *event.Event)           { *e = auditlog.Received(*e) }
func refused(e *event.Event)            { *e = auditlog.Refused(*e) }
func late(e *event.Event)               { *e = auditlog.At(*e, noon.Add(time.Hour)) }
func itsCommit(e *event.Event)          { *e = auditlog.Commit(*e, 0) }
func revoke(e *event.Event)             { e.ObjectRef.Subresource = "revoke" }
func otherAuditID(e *event.Event)       { e.AuditID = "other" }
func otherAddress(e *event.Event)       { e.SourceIPs = []string{"10.0.0.8"} }
func throughRoot(e *event.Event) {
	e.User.Username, e.ImpersonatedUser = "root", &event.User{Username: "jane", Groups: []string{"system:authenticated"}}
}

// janesEntry returns the ledger entry of request().
func janesEntry() ledger.Entry {
	e := request()
	return ledger.Entry{
		Operation: ledger.Mint, At: noon, AuditID: e.AuditID,
		Caller: book.CallerDigest(e.AuditID, "jane"), Sender: match.SenderDigest(e.AuditID, e.User, e.SourceIPs),
	}
}

func TestRelate(t *testing.T) {
	for name, c := range map[string]struct {
		event event.Event
		want  match.Relation
	}{
		"the request":                    {request(), match.Exact},
		"through an impersonator":        {request(throughRoot), match.Exact},
		"its reception":                  {request(received), match.CallerReceived},
		"another time":                   {request(late), match.Skewed},
		"a reception at another time":    {request(late, received), match.Skewed},
		"another user":                   {request(by("ivan")), match.OtherUser},
		"another user at another time":   {request(by("ivan"), late), match.OtherUser},
		"another user's reception":       {request(by("ivan"), received), match.OtherReceived},
		"another user's later reception": {request(by("ivan"), received, late), match.Unrelated},
		"another audit ID":               {request(otherAuditID), match.Unrelated},
		"another operation":              {request(revoke), match.Unrelated},
		"the commit":                     {request(itsCommit), match.Unrelated},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, c.want, match.Relate(book, janesEntry(), c.event), "by the ledger")
			shown := match.Entry{Operation: ledger.Mint, At: noon, By: "jane", ID: "op", JoinKey: match.JoinKey("op", request().AuditID)}
			assert.Equal(t, c.want, shown.Relate(&c.event), "by the history")
		})
	}
}

func TestEntryFit(t *testing.T) {
	const none, restsOn, admits, names = 0, 1, 2, 3 // each implies those before it
	jane, viaRoot, inLedger := match.Entry{By: "jane"}, match.Entry{By: "jane", ImpersonatedBy: "root"}, match.Entry{AuditID: request().AuditID}
	for name, c := range map[string]struct {
		entry match.Entry
		event event.Event
		want  int
	}{
		"the user":                      {jane, request(by(" jane\t")), names},
		"a timeout":                     {jane, request(timedOut), names},
		"a timeout, for a success":      {match.Entry{By: "jane", Succeeded: true}, request(timedOut), none},
		"a reception, for a success":    {match.Entry{By: "jane", Succeeded: true}, request(received), names},
		"a refusal":                     {jane, request(refused), none},
		"another time":                  {jane, request(late), none},
		"a skewed entry":                {match.Entry{Skewed: true}, request(late), admits},
		"a hidden impersonator":         {jane, request(throughRoot), admits},
		"the impersonator":              {viaRoot, request(throughRoot), names},
		"the impersonator's reception":  {viaRoot, request(throughRoot, received), names},
		"another reception":             {viaRoot, request(by("ivan"), received), none},
		"a reception without a user":    {jane, request(by(""), received), none},
		"the impersonated user":         {viaRoot, request(), none},
		"an unnamed entry":              {match.Entry{}, request(), admits},
		"the commit of a named entry":   {jane, request(itsCommit), none},
		"the commit of an unnamed one":  {inLedger, request(itsCommit), restsOn},
		"the commit's reception":        {inLedger, request(itsCommit, received), none},
		"a later commit":                {inLedger, request(itsCommit, late), none},
		"another commit":                {inLedger, request(itsCommit, otherAuditID), none},
		"a ledger explains a late time": {inLedger, request(late), restsOn},
		"a history does not":            {match.Entry{}, request(late), none},
	} {
		t.Run(name, func(t *testing.T) {
			c.entry.Operation, c.entry.At = ledger.Mint, noon
			assert.Equal(t, c.want >= restsOn, c.entry.RestsOn(&c.event), "RestsOn")
			assert.Equal(t, c.want >= admits, c.entry.Admits(&c.event), "Admits")
			assert.Equal(t, c.want >= names, c.entry.Names(&c.event), "Names")
		})
	}
}

// The API documents the computation.
func TestJoinKey(t *testing.T) {
	assert.Equal(t, "c1e5d9f94e6ff681ae67ccedf31c33f3", match.JoinKey("op", "a-id")) // SHA-256 of "2:op4:a-id"
}

func TestWindows(t *testing.T) {
	const took = 8 * time.Millisecond
	for name, c := range map[string]struct {
		fits        func(*event.Event, time.Time) bool
		event       event.Event
		first, last time.Duration
	}{
		"a success":              {match.CouldCommitAt, request(), -5 * time.Second, 5*time.Second + took},
		"a timeout":              {match.CouldCommitAt, request(timedOut), -5 * time.Second, 15*time.Second + took},
		"a reception":            {match.CouldCommitAt, request(received), -5 * time.Second, 75 * time.Second},
		"a clock that went back": {match.CouldCommitAt, request(func(e *event.Event) { e.StageTimestamp = noon.Add(-time.Hour) }), -5 * time.Second, 5 * time.Second},
		"a write":                {match.CouldStore, request(itsCommit), -15 * time.Second, 15 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			for offset, want := range map[time.Duration]bool{c.first - 1: false, c.first: true, c.last: true, c.last + 1: false} {
				assert.Equal(t, want, c.fits(&c.event, noon.Add(offset)), offset)
			}
		})
	}
}

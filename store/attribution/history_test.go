package attribution

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// join returns the changes of some records, newest first. By default, they are long past.
func join(t *testing.T, o JoinOptions, all []Record) (changes []*Change) {
	t.Helper()
	if o.Now.IsZero() {
		o.Now = noon.AddDate(0, 1, 0)
	}
	j := NewJoiner(o, func(c *Change) error { changes = append(changes, c); return nil })
	newestFirst := func(a, b Record) int {
		return b.Event.RequestReceivedTimestamp.Compare(a.Event.RequestReceivedTimestamp)
	}
	for _, r := range slices.SortedStableFunc(slices.Values(all), newestFirst) {
		require.NoError(t, j.Add(r))
	}
	require.NoError(t, j.Flush())
	require.Empty(t, j.claims)
	require.Empty(t, j.related)
	return changes
}

func withOperations(operations ...Operation) JoinOptions {
	return JoinOptions{Account: func(*event.Event) *Account { return &Account{UID: testUID, Operations: operations} }}
}

// operationOf returns the entry that the projector writes for a request.
func operationOf(e event.Event) Operation {
	return Operation{
		ID: "op", JoinKey: match.JoinKey("op", e.AuditID), Operation: ledger.Mint, At: e.RequestReceivedTimestamp,
		By: e.EffectiveUser(), ImpersonatedBy: Impersonator(&e), ResponseUnknown: e.Outcome() != event.Succeeded,
	}
}

func timeOut(e *event.Event)      { e.ResponseStatus = &event.ResponseStatus{Code: 504} }
func otherAuditID(e *event.Event) { e.AuditID = "other" }
func throughRoot(e *event.Event) {
	e.ImpersonatedUser, e.User.Username = &event.User{Username: e.User.Username}, "root"
}

func TestHistoryJoin(t *testing.T) {
	jane, done := mint("jane", 504), mint("jane", 201)
	retry, ivan := later(auditlog.With(jane, otherAuditID), time.Second), later(mint("ivan", 504), time.Second)
	root, commit := later(auditlog.With(jane, throughRoot), time.Second), auditlog.Commit(jane, time.Millisecond)
	attempt := func(e event.Event) event.Event { return auditlog.With(auditlog.Commit(e, time.Millisecond), timeOut) }
	named, unnamed, keyless := operationOf(jane), operationOf(jane), operationOf(jane)
	unnamed.By, keyless.JoinKey = "", ""
	second := keyless
	second.ID = "second"
	type entries = []Operation
	for name, c := range map[string]struct {
		records   []Record
		entries   entries
		uncovered bool
		age       time.Duration
		want      string // "op" if the change is that entry, and "op?" if it may be
	}{
		"the key selects one of two requests": {records: records("", jane, retry), entries: entries{named}, want: "jane Failed, jane Done op"},
		"also in uncovered time":              {records: records("", jane, retry), entries: entries{named}, uncovered: true, want: "jane Failed, jane Done op"},
		"before the deadline":                 {records: records("", jane, retry), entries: entries{named}, age: time.Minute, want: "jane Unknown, jane Done op"},
		"a restore undid the second of two":   {records: records("", done, later(auditlog.With(done, otherAuditID), time.Second)), entries: entries{operationOf(done)}, want: "jane Undone, jane Done op"},
		"another user copies the audit ID":    {records: records("", jane, ivan), entries: entries{named}, want: "ivan Failed, jane Done op"},
		"their final event is missing":        {records: records("", auditlog.Received(ivan)), entries: entries{named}, uncovered: true, want: "ivan Unknown"},
		"an impersonator copies it":           {records: records("", jane, root), entries: entries{named}, want: "root Unknown op?, jane Unknown op?"},
		"only their request is left":          {records: records("", root), entries: entries{named}, want: "root Unknown op?"},
		"the commit tells the senders apart":  {records: records("", jane, root, commit), entries: entries{named}, want: "root Failed, jane Done op"},
		"a conflict hides the impersonator":   {records: records("", jane, root, attempt(root)), entries: entries{named}, want: "root Done op, jane Failed"},
		"both commits timed out":              {records: records("", jane, root, attempt(jane), attempt(root)), entries: entries{named}, want: "root Unknown op?, jane Unknown op?"},
		"an unnamed entry names nobody":       {records: records("", jane, attempt(jane)), entries: entries{unnamed}, want: "jane Unknown op?"},
		"its commit awaits the deadline":      {records: records("", jane, commit), entries: entries{unnamed}, age: time.Minute, want: "jane Unknown op"},
		"only its commit is left":             {records: records("", commit, ivan), entries: entries{unnamed}, want: "ivan Failed, mint Done op"},
		"a refusal is no rival":               {records: records("", jane, later(auditlog.Refused(jane), time.Second)), entries: entries{named}, want: "jane Refused, jane Done op"},
		"a direct write is no commit":         {records: records("", write("ivan", "update")), entries: entries{unnamed}, want: "ivan Done"},
		"an unsigned success is no rival":     {records: append(records(Signed, done), records(Unsigned, later(done, time.Second))...), entries: entries{operationOf(done)}, want: "jane Done, jane Done op"},
		"nor does it take the entry":          {records: append(records(Signed, jane), records(Unsigned, later(done, time.Second))...), entries: entries{named}, want: "jane Done op?, jane Unknown op?"},
		"a replayed timeout is a rival":       {records: append(records(Signed, jane), records(Unsigned, later(jane, time.Second))...), entries: entries{named}, want: "jane Unknown op?, jane Unknown op?"},
		"no key, one request":                 {records: records("", jane), entries: entries{keyless}, want: "jane Done op"},
		"no key, uncovered":                   {records: records("", jane), entries: entries{keyless}, uncovered: true, want: "jane Unknown op?"},
		"no key, uncovered, a commit":         {records: records("", jane, write(auditlog.MintServer, "update")), entries: entries{keyless}, uncovered: true, want: "jane Done op"},
		"no key, two requests":                {records: records("", jane, retry), entries: entries{keyless}, want: "jane Unknown op?, jane Unknown op?"},
		"no key, two entries":                 {records: records("", done, retry), entries: entries{keyless, second}, want: "jane Unknown op?, jane Done op?"},
	} {
		t.Run(name, func(t *testing.T) {
			o := withAccount(testUID, -time.Hour, c.entries...)
			if o.Covers = func(*event.Event) bool { return !c.uncovered }; c.age > 0 {
				o.Now = noon.Add(c.age)
			}
			var got []string
			for _, change := range join(t, o, c.records) {
				entry := change.OperationID
				if entry == "" && change.MayBe("op") {
					entry = "op?"
				}
				got = append(got, strings.TrimSpace(fmt.Sprintln(strings.TrimPrefix(change.Event.User.Username, NamespacePrefix("mintlog")), change.Effect, entry)))
				assert.False(t, change.MayBe("unknown"))
			}
			assert.Equal(t, c.want, strings.Join(got, ", "))
		})
	}
}

// Whoever copies an entry's audit ID, and whichever events are lost, the entry goes to no other sender and its request has not failed.
func TestSharedAuditID(t *testing.T) {
	joined := 0
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 0))
		requests := []event.Event{mint("jane", 504), mint("ivan", 504), auditlog.With(mint("jane", 504), throughRoot), auditlog.With(mint("olga", 504), otherAuditID)}
		r.Shuffle(len(requests), func(a, b int) { requests[a], requests[b] = requests[b], requests[a] })
		caller := requests[0]
		commit := auditlog.With(auditlog.Commit(caller, time.Millisecond), []func(*event.Event){nil, timeOut}[r.IntN(2)])
		events := []event.Event{caller, auditlog.Received(caller), commit}
		for _, rival := range requests[1:] {
			rival = later(rival, time.Duration(r.IntN(8000)-4000)*time.Millisecond+time.Microsecond)
			events = append(events, rival, auditlog.Received(rival))
		}
		events = slices.DeleteFunc(events, func(event.Event) bool { return r.IntN(4) == 0 })
		for _, c := range join(t, withAccount(testUID, -time.Hour, operationOf(caller)), records("", events...)) {
			isCaller := c.Event.User.Username == caller.User.Username
			if c.Class.IsRequest() && c.Effect == EffectDone {
				joined++
				require.True(t, isCaller, "seed %d", seed)
			}
			require.True(t, isCaller || c.OperationID == "", "seed %d", seed)
			require.False(t, isCaller && c.Effect == EffectFailed, "seed %d", seed)
		}
	}
	assert.Greater(t, joined, 1500)
}

func TestCorroborate(t *testing.T) {
	request := mint("jane", 504)
	named := withOperations(operationOf(request))
	for name, c := range map[string]struct {
		options JoinOptions
		found   Corroboration
		want    Effect
	}{
		"nothing new":              {JoinOptions{}, Corroboration{}, EffectFailed},
		"uncovered":                {JoinOptions{}, Corroboration{Uncovered: true}, EffectUnknown},
		"listed":                   {JoinOptions{}, Corroboration{Listed: true}, EffectUnknown},
		"attributed":               {JoinOptions{}, Corroboration{Listed: true, Attributed: true}, EffectDone},
		"the reader knows a rival": {named, Corroboration{}, EffectUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			change := join(t, c.options, records("", request))[0]
			change.Corroborate(c.found)
			assert.Equal(t, c.want, change.Effect)
		})
	}
}

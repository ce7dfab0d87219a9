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
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

const testUID = "uid-postgres-orders.app"

func mint(user string, code int) event.Event {
	e := auditlog.Mint(noon, 1)
	e.User.Username, e.ResponseStatus.Code = user, code
	return e
}

func write(user, verb string) event.Event {
	return auditlog.Write(mint("", 0), time.Millisecond, user, verb)
}

func later(e event.Event, d time.Duration) event.Event {
	return auditlog.At(e, e.RequestReceivedTimestamp.Add(d))
}

func records(signature Signature, events ...event.Event) (all []Record) {
	for _, e := range events {
		all = append(all, Record{Event: e, Class: Classify(&e, InNamespace("mintlog")), Signature: signature})
	}
	return all
}

// expect checks the changes for many orders of simultaneous records, each given twice.
func expect(t *testing.T, o JoinOptions, all []Record, want ...string) {
	t.Helper()
	if o.Now.IsZero() {
		o.Now = noon.Add(time.Hour)
	}
	all, r := slices.Concat(all, all), rand.New(rand.NewPCG(1, 1))
	for range 100 {
		r.Shuffle(len(all), func(a, b int) { all[a], all[b] = all[b], all[a] })
		slices.SortStableFunc(all, func(a, b Record) int {
			return b.Event.RequestReceivedTimestamp.Compare(a.Event.RequestReceivedTimestamp)
		})
		var got []string
		j := NewJoiner(o, func(c *Change) error {
			line := strings.TrimSpace(fmt.Sprintln(strings.TrimPrefix(c.Event.User.Username, NamespacePrefix("mintlog")), c.What(), c.Effect, c.Signature))
			if c.Contradicted {
				line += " contradicted"
			}
			got = append(got, line)
			return nil
		})
		for _, record := range all {
			require.NoError(t, j.Add(record))
		}
		require.NoError(t, j.Flush())
		require.ElementsMatch(t, want, got)
	}
}

func TestSignedRecordsWin(t *testing.T) {
	done, lost := mint("root", 201), mint("root", 503)
	commit := auditlog.Commit(done, time.Millisecond)
	f := func(signed, unsigned []event.Event, want ...string) {
		t.Helper()
		expect(t, JoinOptions{}, append(records(Signed, signed...), records(Unsigned, unsigned...)...), want...)
	}
	type events = []event.Event
	genuine := events{auditlog.Received(done), done, commit}
	truncated := done
	truncated.RequestReceivedTimestamp = noon
	f(genuine, genuine, "root Mint Done Signed")
	f(genuine, events{truncated}, "root Mint Done Signed")
	otherPerson := done
	otherPerson.User.Extra = map[string][]string{"username": {"ivan"}}
	f(genuine, events{otherPerson}, "root Mint Done Signed contradicted")
	withoutDecision := lost
	withoutDecision.Annotations = nil
	f(events{lost, commit}, events{withoutDecision}, "root Mint Done Signed")
	f(genuine, events{mint("root", 403), mint("ivan", 201)}, "root Mint Done Signed contradicted")
	f(events{lost, commit}, events{later(mint("ivan", 201), time.Microsecond)}, "root Mint Done Signed", "ivan Mint Done Unsigned")
	f(events{lost, commit}, events{later(commit, time.Second)}, "root Mint Done Signed", "mint Unasked Done Unsigned")
	f(events{lost}, events{commit}, "root Mint Done Unsigned")
	f(events{auditlog.Received(done), commit}, events{mint("root", 403)}, "root Mint Done Signed", "root Mint Refused Unsigned")
	expect(t, JoinOptions{}, records("", done, commit, mint("root", 403), mint("ivan", 201)), "root Mint Done", "root Mint Refused", "ivan Mint Done")
}

func TestAnInconclusiveRequestFailedOnlyIfTheLogIsComplete(t *testing.T) {
	lost, timedOut, cozystack := records("", mint("jane", 503)), write(auditlog.MintServer, "update"), mint("jane", 503)
	timedOut.ResponseStatus.Code, cozystack.ObjectRef.APIGroup = 504, CozystackGroup
	expect(t, JoinOptions{}, lost, "jane Mint Failed")
	expect(t, JoinOptions{Now: noon.Add(time.Minute)}, lost, "jane Mint Unknown")
	expect(t, JoinOptions{Deadline: 2 * time.Hour}, lost, "jane Mint Unknown")
	expect(t, JoinOptions{Gaps: []gap.Gap{{From: noon, Until: noon.Add(time.Second)}}}, lost, "jane Mint Unknown")
	expect(t, JoinOptions{}, append(records("", timedOut), lost...), "jane Mint Unknown")
	expect(t, JoinOptions{}, records("", cozystack), "jane Mint Unknown")
}

func withAccount(uid string, created time.Duration, operations ...Operation) JoinOptions {
	operations = append(operations, Operation{Operation: ledger.Create, At: noon.Add(created)})
	return JoinOptions{Account: func(*event.Event) *Account {
		return &Account{UID: uid, Created: noon.Add(created), Operations: operations}
	}}
}

func TestTheLedgerCorrectsRequests(t *testing.T) {
	done, lost := records("", mint("jane", 201), write(auditlog.MintServer, "update")), records("", mint("jane", 503))
	expect(t, withAccount(testUID, -time.Hour, Operation{Operation: ledger.Mint, At: noon, By: "jane"}), done, "jane Mint Done")
	expect(t, withAccount(testUID, -time.Hour), done, "jane Mint Undone")
	stale := withAccount(testUID, -time.Hour)
	stale.Now = noon.Add(time.Second)
	expect(t, stale, done, "jane Mint Done")
	expect(t, withAccount("restored", -time.Hour), done, "jane Mint Undone")
	expect(t, withAccount("recreated", time.Second), done, "jane Mint Done")
	expect(t, withAccount(testUID, -time.Hour, Operation{Operation: ledger.Mint, At: noon.Add(-time.Minute), Skewed: true}), done, "jane Mint Done")
	expect(t, withAccount(testUID, -time.Hour, Operation{Operation: ledger.Mint, At: noon, By: "jane", ResponseUnknown: true}), lost, "jane Mint Done")
	expect(t, withAccount(testUID, -time.Hour, Operation{Operation: ledger.Mint, At: noon, By: "jane"}), lost, "jane Mint Failed")
}

func TestOnlyTheLedgerDecidesBetweenInconclusiveRequestsWithOneAuditID(t *testing.T) {
	for _, offset := range []time.Duration{time.Microsecond, time.Second} {
		both := records("", mint("jane", 503), later(mint("ivan", 503), offset), write(auditlog.MintServer, "update"))
		expect(t, JoinOptions{}, both, "jane Mint Unknown", "ivan Mint Unknown")
		byJane := Operation{Operation: ledger.Mint, At: noon, By: "jane", ResponseUnknown: true}
		expect(t, withAccount(testUID, -time.Hour, byJane), both, "jane Mint Done", "ivan Mint Failed")
	}
}

func TestADeletionIsNotReportedWhileTheSecretLivesOn(t *testing.T) {
	deletion, bulk, update := write("ivan", "delete"), write("ivan", "deletecollection"), later(write("olga", "update"), time.Minute)
	deletion.ObjectRef.UID, deletion.ResponseStatus.Details.UID = "", testUID
	bulk.ObjectRef.UID, bulk.ObjectRef.Name = "", ""
	expect(t, withAccount("recreated", 0), records("", deletion), "ivan Delete Done")
	expect(t, withAccount(testUID, 0), records("", deletion), "ivan Delete DryRun")
	expect(t, JoinOptions{}, records("", deletion, update), "olga Write Done", "ivan Delete DryRun")
	expect(t, JoinOptions{}, append(records(Signed, deletion), records(Unsigned, update)...), "olga Write Done Unsigned", "ivan Delete Done Signed")
	expect(t, withAccount("recreated", 0), records("", bulk), "ivan Delete Unknown")
	expect(t, withAccount(testUID, -time.Hour), records("", bulk), "ivan Delete Missed")
}

func TestComponentsCoverBothModesAndNoOtherServiceAccount(t *testing.T) {
	own := Components([]string{"system:serviceaccount:vault:mintlog", "custom"})
	for user, want := range map[string]bool{
		"custom": true, "system:serviceaccount:vault:mint": true,
		"system:serviceaccount:vault:default": false, "system:serviceaccount:mintlog:mint": false, "vault:mint": false, "": false,
	} {
		assert.Equal(t, want, own.Has(user), user)
	}
}

func TestANameNeedsEvidence(t *testing.T) {
	jane, ivan := mint("jane", 503), later(mint("ivan", 503), -time.Second)
	commit, withoutDigest := auditlog.Commit(jane, time.Millisecond), write(auditlog.MintServer, "update")
	revoke, asJane := mint("jane", 503), mint("root", 503)
	revoke.ObjectRef.Subresource, asJane.ImpersonatedUser = "revoke", &event.User{Username: "jane "}
	forRoot := auditlog.Commit(asJane, time.Millisecond)
	inGap := JoinOptions{Gaps: []gap.Gap{{From: noon, Until: noon.Add(time.Second)}}}
	byJane := withAccount(testUID, -time.Hour, Operation{Operation: ledger.Mint, At: noon, By: "jane", ResponseUnknown: true})
	f := func(name string, o JoinOptions, all []Record, want ...string) {
		t.Run(name, func(t *testing.T) { expect(t, o, all, want...) })
	}
	f("the commit confirms the user", inGap, records("", jane, commit), "jane Mint Done")
	f("the commit confirms the effective user", inGap, records("", asJane, forRoot), "root Mint Done")
	f("the impersonator's request is lost", JoinOptions{}, records("", jane, forRoot), "jane Mint Unknown")
	f("the history cannot overrule that", byJane, records("", jane, forRoot), "jane Mint Unknown")
	timedOut := func(e *event.Event) { e.ResponseStatus = &event.ResponseStatus{Code: 504} }
	f("the history confirms a commit that timed out", byJane, records("", jane, auditlog.With(commit, timedOut)), "jane Mint Done")
	f("the impersonator's commit timed out", byJane, records("", jane, auditlog.With(forRoot, timedOut)), "jane Mint Unknown")
	f("the impersonator's request did not commit", JoinOptions{}, records("", asJane, commit), "root Mint Unknown")
	for name, alter := range map[string]func(*event.Event){
		"address":    func(e *event.Event) { e.SourceIPs = []string{"127.0.0.1", "10.0.0.8"} },
		"credential": func(e *event.Event) { e.User.Extra = nil },
		"group":      func(e *event.Event) { e.User.Groups = e.User.Groups[1:] },
	} {
		f("another "+name, byJane, records("", auditlog.With(jane, alter), commit), "jane Mint Unknown")
	}
	f("the commit decides between users", JoinOptions{}, records("", jane, ivan, commit), "jane Mint Done", "ivan Mint Failed")
	f("two senders ran as the confirmed user", JoinOptions{}, records("", jane, later(asJane, -time.Second), commit), "jane Mint Unknown", "root Mint Unknown")
	f("another user", JoinOptions{}, records("", ivan, commit), "mint Unasked Done", "ivan Mint Failed")
	f("another user in a gap", inGap, records("", ivan, commit), "mint Unasked Done", "ivan Mint Unknown")
	f("another operation", JoinOptions{}, records("", revoke, commit), "mint Unasked Done", "jane Revoke Failed")
	f("a possible impersonator", JoinOptions{}, records("", auditlog.Received(asJane), commit), "root Mint Unknown")
	f("no digest", JoinOptions{}, records("", ivan, withoutDigest), "ivan Mint Unknown")
	f("the history confirms the user", byJane, records("", jane, withoutDigest), "jane Mint Done")
	f("the history names another user", byJane, records("", ivan, withoutDigest), "ivan Mint Unknown")
}

// Archived commits hold the digest, so it must never change.
func TestCallerDigest(t *testing.T) {
	assert.Equal(t, "fa72d8f59654aba56827332e5478d96f", match.CallerDigest("a-id", ledger.Mint, "jane")) // SHA-256 of "4:a-id4:Mint4:jane"
	user := event.User{Groups: []string{"g"}, Extra: map[string][]string{"authentication.kubernetes.io/credential-id": {"JTI=1"}}}
	assert.Equal(t, "8e9c2f9a85ea93350c5bc1902514f560", match.SenderDigest("a-id", user, []string{"forged", "::1"})) // of "4:a-id3:::15:JTI=11:g"
}

// Whichever events of several users' requests with one audit ID are lost, only the committed one is Done or Undone.
func TestLostEventsNeverYieldAWrongName(t *testing.T) {
	r, done := rand.New(rand.NewPCG(4, 7)), 0
	for range 3000 {
		caller := mint("jane", []int{201, 503}[r.IntN(2)])
		commits := []event.Event{auditlog.Commit(caller, time.Millisecond), write(auditlog.MintServer, "update")}
		events := []event.Event{caller, auditlog.Received(caller), commits[r.IntN(2)]}
		for _, user := range []string{"ivan", "olga"} {
			rival := later(mint(user, []int{409, 503}[r.IntN(2)]), time.Duration(r.IntN(20_000)-15_000)*time.Millisecond)
			events = append(events, rival, auditlog.Received(rival))
		}
		events = slices.DeleteFunc(events, func(event.Event) bool { return r.IntN(3) == 0 })
		slices.SortStableFunc(events, func(a, b event.Event) int { return b.RequestReceivedTimestamp.Compare(a.RequestReceivedTimestamp) })
		o := []JoinOptions{{}, withAccount(testUID, -time.Hour, Operation{Operation: ledger.Mint, At: noon, By: "jane"})}[r.IntN(2)]
		o.Now = noon.Add(time.Hour)
		j := NewJoiner(o, func(c *Change) error {
			if c.Class.IsRequest() && (c.Effect == EffectDone || c.Effect == EffectUndone) {
				done++
				require.Equal(t, "jane", c.Event.User.Username, "%v", events)
			}
			return nil
		})
		for _, record := range records("", events...) {
			require.NoError(t, j.Add(record))
		}
		require.NoError(t, j.Flush())
	}
	assert.Greater(t, done, 500)
}

func TestUnwantedRefusalsAreNotHeld(t *testing.T) {
	const perSecond = 50
	j := NewJoiner(JoinOptions{Wanted: (*event.Event).Eligible}, func(c *Change) error { return fmt.Errorf("unexpected change: %v", c) })
	for i := 100 * perSecond; i > 0; i-- {
		e := auditlog.Refused(auditlog.At(auditlog.Mint(noon, i), noon.Add(time.Duration(i)*time.Second/perSecond)))
		for _, record := range records(Signed, auditlog.Received(e), e) {
			require.NoError(t, j.Add(record))
		}
		require.LessOrEqual(t, len(j.waiting)+len(j.merging)+len(j.related), 3*perSecond)
	}
	require.NoError(t, j.Flush())
}

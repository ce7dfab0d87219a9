package projector

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheEvidenceFoldsToWhatAllEventsFoldTo(t *testing.T) {
	inRandomWorlds(t, func(t *testing.T, r *rand.Rand, w world) {
		kept, err := decode(encode(evidence(w.account, w.events, own)))
		require.NoError(t, err)
		require.Equal(t, Fold(w.account, w.events, own), Fold(w.account, kept, own))
	})
}

// TestAnEventOfATimeThatCannotBeWrittenDownIsNotRead is of what somebody publishes who took over a pipeline.
func TestAnEventOfATimeThatCannotBeWrittenDownIsNotRead(t *testing.T) {
	zone := time.FixedZone("", -60*60)
	for _, moment := range []time.Time{start.AddDate(-2027, 0, 0), start.AddDate(-57, 0, 0), start.AddDate(7974, 0, 0), time.Date(9999, 12, 31, 23, 59, 59, 0, zone)} {
		for _, change := range []func(*event.Event){
			func(e *event.Event) { e.RequestReceivedTimestamp = moment },
			func(e *event.Event) { e.StageTimestamp = moment },
		} {
			for _, e := range []event.Event{request(1, "jane", change), write(1, mintUser, change), write(1, "eve", change)} {
				_, ok := readable(e)
				assert.False(t, ok, moment)
			}
		}
	}
}

func TestTheEvidenceIsTheSameInWhateverPortionsEventsCome(t *testing.T) {
	inRandomWorlds(t, func(t *testing.T, r *rand.Rand, w world) {
		want := string(encode(evidence(w.account, w.events, own)))
		var kept []event.Event
		for rest := shuffled(r, append(w.events, w.events...)); len(rest) > 0; {
			n := 1 + r.IntN(len(rest))
			kept = evidence(w.account, append(kept, rest[:n]...), own)
			rest = rest[n:]
		}
		require.Equal(t, want, string(encode(kept)))
	})
}

func TestTheEvidenceThatGrewWithTheLedgerFoldsToWhatAllEventsFoldTo(t *testing.T) {
	inRandomWorlds(t, func(t *testing.T, r *rand.Rand, w world) {
		var kept []event.Event
		whole := w.account.Ledger
		seen := make(map[string]bool)
		for i := len(whole.Entries) - 1; i >= 0; i-- {
			// The ledger as it stood: without the newer entries. Events come once their entry is there; all others when
			// the last is.
			w.account.Ledger = ledger.Ledger{Account: whole.Account, Entries: whole.Entries[i:]}
			var arrived []event.Event
			for _, e := range w.events {
				if id := e.Identity(); !seen[id] && (i == 0 || e.AuditID == whole.Entries[i].AuditID) {
					seen[id] = true
					arrived = append(arrived, e)
				}
			}
			kept = evidence(w.account, append(kept, shuffled(r, arrived)...), own)
		}
		w.account.Ledger = whole
		require.Equal(t, Fold(w.account, w.events, own).Entries, Fold(w.account, kept, own).Entries)
	})
}

func TestAFloodDisplacesNoEvidence(t *testing.T) {
	need.Time(t)
	a := account("jane", "olga")
	events := []event.Event{request(1, "jane", answered(503)), request(9, "jane"), write(3, "ivan")}
	for n := range 3000 {
		mallory := fmt.Sprint("mallory-", n)
		events = append(events,
			request(1, mallory), request(2, mallory),
			request(1, mallory, answered(503)), request(1, mallory, received),
			request(1, mallory, onBehalfOf("olga")),
			request(1, "jane", between(1, time.Hour+time.Duration(n)*time.Second, 2*time.Hour)),
			request(10+n, mallory, answered(409)), request(10+n, mallory, denied), request(10+n, mallory, dryRun),
			request(10+n, mallory, answered(503)), request(10+n, mallory, received),
			write(4+n, mallory, denied), write(4+n, "ivan"),
		)
	}
	a.StoredMatches = false
	want := Fold(a, events, own)
	require.Len(t, want.Entries, 1)
	assert.Equal(t, "jane", want.Entries[0].By)
	assert.Equal(t, []string{"ivan"}, want.Writers)
	kept := evidence(a, events, own)
	assert.Less(t, len(kept), 25)
	assert.Equal(t, want, Fold(a, kept, own))
}

func TestALedgerThatWentBackFindsTheSuccessesThatItLost(t *testing.T) {
	a := account("jane", "jane", "jane")
	kept := evidence(a, []event.Event{request(1, "jane"), request(2, "jane"), request(3, "jane")}, own)
	a.Ledger.Entries = a.Ledger.Entries[2:] // the last two mints are gone
	assert.Len(t, Fold(a, evidence(a, kept, own), own).Findings, 2)
}

func TestALedgerThatWentBackWithItsSecretIsRestored(t *testing.T) {
	a := account("jane", "jane", "jane")
	var events []event.Event
	for n := 1; n <= 3; n++ {
		events = append(events, request(n, "jane"), write(n, mintUser))
	}
	kept := evidence(a, events, own)
	a.UID, a.Ledger.Entries = "another", a.Ledger.Entries[2:]
	assert.Equal(t, history.FindingRestored, Fold(a, evidence(a, kept, own), own).Findings[0].Type)
}

func TestEvidenceBeyondItsBoundIsThatOfTheOldestEntries(t *testing.T) {
	a := account(make([]string, 24)...)
	var events []event.Event
	for n := 1; n <= 24; n++ {
		for i := range 2 {
			events = append(events, request(n, fmt.Sprint(n, i)+strings.Repeat("\x01", 2000), onBehalfOf("")))
		}
	}
	value := encode(evidence(a, events, own))
	assert.LessOrEqual(t, len(value), maxEvidenceBytes)
	kept, err := decode(value)
	require.NoError(t, err)
	require.Greater(t, len(kept), 30)
	assert.Equal(t, auditID(24), kept[0].AuditID)
	assert.Equal(t, auditID(24-(len(kept)-1)/2), kept[len(kept)-1].AuditID)
}

func TestACopyOfAnAccountElsewhereHasEvidenceOfItsOwn(t *testing.T) {
	a, copied, renamed, later := account("jane"), account("jane"), account("jane"), account("jane", "olga")
	copied.Namespace, renamed.Credential = "tenant-beta", "postgres-copy.app"
	assert.NotEqual(t, a.key(), copied.key())
	assert.NotEqual(t, a.key(), renamed.key())
	assert.Equal(t, a.key(), later.key())
}

// TestWhoActedOnAnothersBehalfDoesNotHideBehindAnOlderRequest is of somebody who may impersonate jane, and operates until
// the ledger has forgotten jane's audit id, then uses it and leaves before the answer.
func TestWhoActedOnAnothersBehalfDoesNotHideBehindAnOlderRequest(t *testing.T) {
	moment := func(n int) time.Time { return start.Add(time.Duration(n) * 100 * time.Millisecond) }
	a := account()
	var kept []event.Event
	operate := func(n int, id, user string, changes ...func(*event.Event)) event.Event {
		a.Ledger = a.Ledger.Append(ledger.Entry{
			ID: hexID(n), Operation: ledger.Mint, At: moment(n), AuditID: id, Caller: a.Ledger.CallerDigest(id, "jane"), Stored: "s",
		})
		e := request(1, user, append(changes, func(e *event.Event) {
			e.AuditID, e.RequestReceivedTimestamp, e.StageTimestamp = id, moment(n).Add(-10*time.Millisecond), moment(n).Add(10*time.Millisecond)
		})...)
		kept = evidence(a, append(kept, e), own)
		a.Before = Fold(a, kept, own)
		return e
	}
	janes := operate(1, auditID(1), "jane")
	for n := 2; n <= 32; n++ {
		operate(n, auditID(n), "olga", onBehalfOf("jane"))
	}
	operate(33, auditID(1), "olga", onBehalfOf("jane"), answered(503))
	assert.Equal(t, history.Entry{ID: hexID(33), Revision: 34, By: "jane", ImpersonatedBy: "olga", Response: history.Unknown}, a.Before.Entries[0])
	again := Fold(a, append(kept, janes), own)
	require.Len(t, again.Findings, 1, "what comes twice makes nobody vanish")
	assert.Equal(t, history.FindingConflict, again.Findings[0].Type)
	assert.Contains(t, again.Findings[0].Message, "olga")
}

func TestEvidenceHoldsNothingThatTheFoldDoesNotRead(t *testing.T) {
	e := request(1, "jane", func(e *event.Event) {
		e.SourceIPs, e.UserAgent = []string{"192.0.2.1"}, "agent-secret"
		e.RequestURI += "&token=uri-secret"
		e.User.Extra, e.User.UID = map[string][]string{"k": {"extra-secret"}}, "uid-secret"
		e.Annotations["x"] = "annotation-secret"
		e.ResponseStatus.Message, e.ResponseStatus.Reason = "message-secret", "reason-secret"
	})
	a := account("jane")
	value := string(encode(evidence(a, []event.Event{e}, own)))
	assert.NotContains(t, value, "secret")
	assert.NotContains(t, value, "192.0.2.1")
	assert.NotContains(t, value, "audit.log")
	assert.Contains(t, value, "jane")
}

func TestAReducedEventIsTheSameEvent(t *testing.T) {
	inRandomWorlds(t, func(t *testing.T, r *rand.Rand, w world) {
		for _, e := range w.events {
			if !e.Eligible() {
				continue
			}
			reduced := reduce(e)
			require.Equal(t, e.Identity(), reduced.Identity())
			require.Equal(t, e.Outcome(), reduced.Outcome())
		}
	})
}

func TestEvidenceThatIsNoListOfEventsIsAnErrorThatQuotesNothing(t *testing.T) {
	for _, value := range []string{"", "{", "\"hunter2\"", `{"auditID":"hunter2"}`, `[1]`} {
		_, err := decode([]byte(value))
		require.Error(t, err, value)
		assert.NotContains(t, err.Error(), "hunter2")
	}
	assert.True(t, json.Valid(encode(nil)))
	kept, err := decode(encode(nil))
	require.NoError(t, err)
	assert.Empty(t, kept)
}

func TestOfRequestsUnderAnAuditIDThatNoLedgerHasOnlySuccessesAreRead(t *testing.T) {
	long := func(e *event.Event) { e.AuditID = strings.Repeat("a", maxAuditIDBytes+1) }
	for _, unread := range []event.Event{request(9, "jane", long, answered(101)), request(9, "jane", long, received)} {
		_, ok := readable(unread)
		assert.False(t, ok)
	}
	assert.Len(t, Fold(account("jane"), []event.Event{request(9, "jane", long)}, own).Findings, 1)
	_, ok := readable(request(9, "jane", answered(101)))
	assert.True(t, ok)
}

package main

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/attribution"
)

func TestCheckChangeRows(t *testing.T) {
	for want, spoil := range map[string]func(*Account){
		"":                   func(*Account) {},
		"has no change row":  func(a *Account) { a.Rows = nil },
		"that no ledger has": func(a *Account) { a.Rows[0]["user"] = "ivan" },
		"forged event":       func(a *Account) { a.Rows[0]["user"] = forger },
		"more than once":     func(a *Account) { a.RepeatedRows = 1 },
	} {
		r := settled(t, byJane)
		a := &r.Accounts[0]
		e := a.Changes[0].Event
		a.Changes[0].Signature = attribution.Signed
		a.Rows = []map[string]string{{
			"_time": e.RequestReceivedTimestamp.Format(time.RFC3339Nano), "audit_id": e.AuditID, "operation": "mint", "effect": "Done", "user": "jane", "effective_user": "jane",
		}}
		spoil(a)
		v := Check(*r)
		found := strings.Join(append(v.Wrong, v.Missing...), "\n")
		assert.Contains(t, found, want)
		assert.Equal(t, want == "", found == "", found)
	}
}

func TestConclusionsFromAbsence(t *testing.T) {
	failed, intrusion := map[string]string{"effect": "Failed"}, map[string]string{"effect": "Done", "_msg": attribution.Intrusion}
	for _, c := range []struct {
		name     string
		row      map[string]string
		fault    Fault
		problems int
	}{
		{"perhaps", map[string]string{"effect": string(attribution.EffectUnknown)}, Fault{Kind: restoreArchive}, 0},
		{"failed after a restore", failed, Fault{Kind: restoreArchive}, 1},
		{"an intrusion after a restore", intrusion, Fault{Kind: restoreArchive}, 1},
		{"failed under another policy", failed, Fault{Kind: changePolicy, Of: apiserver(0)}, 1},
		{"an intrusion under another policy", intrusion, Fault{Kind: changePolicy, Of: apiserver(0)}, 1},
		{"failed with a dropped commit", failed, Fault{Kind: kill, Of: apiserver(0)}, 0},
		{"an intrusion with a dropped request", intrusion, Fault{Kind: fill, Of: "log"}, 0},
		{"an intrusion while the other server was killed", intrusion, Fault{Kind: kill, Of: apiserver(1)}, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := settled(t, byJane)
			mint := r.Answers[0]
			c.row["audit_id"] = mint.AuditID
			r.Accounts[0].Rows = []map[string]string{c.row}
			r.Faults = []Suffered{{Fault: c.fault, Began: mint.Began, Ended: mint.Ended, Unlogged: span{from: mint.Began}, Erased: map[string]bool{mint.AuditID: true}}}
			var v Verdict
			r.check(0, &v).conclusionsFromAbsence()
			assert.Len(t, v.Missing, c.problems)
		})
	}
}

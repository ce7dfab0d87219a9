package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

func TestWhoNames(t *testing.T) {
	for _, c := range []struct {
		name    string
		change  func(*whoRow)
		isWrong bool
	}{
		{"the caller", func(*whoRow) {}, false},
		{"another user", func(r *whoRow) { r.Who = "ivan" }, true},
		{"another user, undone", func(r *whoRow) { r.Who, r.Effect = "ivan", attribution.EffectUndone }, true},
		{"another user, perhaps", func(r *whoRow) { r.Who, r.Effect = "ivan", attribution.EffectUnknown }, false},
		{"without the impersonated user", func(r *whoRow) { r.ActingAs = "" }, true},
		{"a RequestReceived event", func(r *whoRow) { r.ActingAs, r.Stage = "", event.RequestReceived }, false},
		{"a request that no ledger has", func(r *whoRow) { r.AuditID = "another" }, true},
		{"another operation", func(r *whoRow) { r.What = "Revoke" }, true},
		{"an unsigned forgery", func(r *whoRow) { r.Who, r.Signature = forger, attribution.Unsigned }, false},
		{"a signed forgery", func(r *whoRow) { r.Who = forger }, true},
		{"the caller from the history", func(r *whoRow) { r.Source = "History" }, false},
		{"another impersonator from the history", func(r *whoRow) { r.Source, r.Who = "History", "ivan" }, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := settled(t, asJane)
			mint := &r.Answers[0]
			row := whoRow{
				Source: "AuditLog", What: "Mint", Who: "root", ActingAs: "jane", AuditID: mint.AuditID, OperationID: mint.ID,
				Effect: attribution.EffectDone, Stage: event.ResponseComplete, Signature: attribution.Signed,
			}
			c.change(&row)
			mint.Code, mint.ID = 504, ""
			r.Faults = []Suffered{{Fault: Fault{Kind: restoreArchive}, Erased: map[string]bool{mint.AuditID: true}}}
			var v Verdict
			r.check(0, &v).whoNames([]whoRow{row})
			assert.Equal(t, c.isWrong, len(v.Wrong) > 0, strings.Join(v.Wrong, "\n"))
		})
	}
}

package exposure

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestMintMatching(t *testing.T) {
	jane := auditlog.Mint(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), 1)
	received := jane.RequestReceivedTimestamp
	padded, asJane, otherAPI := jane, jane, auditlog.Mint(received, 0)
	padded.User.Username = "jane "
	asJane.User.Username, asJane.ImpersonatedUser = "root", &event.User{Username: "jane"}
	otherAPI.ObjectRef.APIGroup = attribution.CozystackGroup
	for name, c := range map[string]struct {
		request   event.Event
		operation audit.Entry
		// minted: the request can be the operation. identified: the log shows that it is.
		minted, identified bool
	}{
		"the same user":                     {jane, audit.Entry{Entry: coverage.Entry{By: "jane"}}, true, true},
		"outer white space":                 {padded, audit.Entry{Entry: coverage.Entry{By: "jane"}}, true, true},
		"a conflict hides the impersonator": {asJane, audit.Entry{Entry: coverage.Entry{By: "jane"}}, true, true},
		"the key of another request":        {jane, audit.Entry{Entry: coverage.Entry{By: "jane", JoinKey: match.JoinKey("a1", "other")}}, false, false},
		"its own key":                       {jane, audit.Entry{Entry: coverage.Entry{By: "jane", JoinKey: match.JoinKey("a1", jane.AuditID)}}, true, true},
		"a skewed entry":                    {auditlog.At(jane, received.Add(time.Hour)), audit.Entry{Entry: coverage.Entry{Skewed: true}}, true, false},
		"a request to another API":          {otherAPI, audit.Entry{Entry: coverage.Entry{By: "jane"}}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			c.operation.Operation, c.operation.At = ledger.Mint, received
			c.operation.ID, c.operation.Succeeded = "a1", true
			account := &audit.Account{Namespace: "tenant-acme", Name: "postgres-orders.app", Entries: []audit.Entry{c.operation}}
			collector := &Collector{aliases: map[string]bool{c.operation.By: true}, accountEvents: []event.Event{c.request}}
			all, err := collector.passwords([]*audit.Account{account}, attribution.Identities{})
			assert.NoError(t, err)
			p := all[object{Password, account.Namespace, account.Name}]
			p.myMints = p.mints
			p.subject.User = "someone else"
			assert.Equal(t, c.minted, p.minted(c.operation))
			if c.operation.By != "" {
				assert.Equal(t, c.identified, !p.underAlias(c.operation))
			}
		})
	}
}

func TestAccountSecretReads(t *testing.T) {
	stored := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		account audit.Account
		after   time.Duration // the current password was stored
		want    []any
	}{
		"a hash":                             {audit.Account{Hashed: true}, time.Hour, nil},
		"plaintext":                          {audit.Account{Plaintext: true}, time.Hour, []any{Rotate, Current}},
		"plaintext, within the clocks' skew": {audit.Account{Plaintext: true}, -ledger.ClockSkew / 2, []any{Rotate, Current}},
		"replaced plaintext":                 {audit.Account{Plaintext: true}, -time.Hour, nil},
		"replaced, but not applied":          {audit.Account{Plaintext: true, NotApplied: true}, -time.Hour, []any{Rotate, NotApplied}},
		"a webhook's format":                 {audit.Account{}, time.Hour, []any{Check, FormatUnknown}},
	} {
		t.Run(name, func(t *testing.T) {
			read := auditlog.Write(auditlog.Mint(stored, 0), c.after, "jane", "get")
			key, _ := credentialOf(secretsOf(&read))
			p := password{Collector: NewCollector(Subject{User: "jane"}, time.Time{}, time.Time{}), key: key, account: &c.account}
			p.Add(&audit.Request{Event: read})
			var got []any
			p.addReads(stored, func(action Action, _ string, _ time.Time, state State) { got = append(got, action, state) })
			assert.Equal(t, c.want, got)
		})
	}
}

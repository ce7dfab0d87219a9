package coverage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestEntryEvidence(t *testing.T) {
	jane := auditlog.Mint(now, 1)
	at, later := jane.RequestReceivedTimestamp, jane.RequestReceivedTimestamp.Add(time.Hour)
	root, padded := jane, jane
	root.User.Username, padded.User.Username = "root", " jane"
	asJane := root
	asJane.ImpersonatedUser = &event.User{Username: "jane"}
	uncertainCommit := auditlog.Write(jane, 0, auditlog.MintServer, "update")
	uncertainCommit.ResponseStatus.Code = 504

	history := func(by, impersonator string) Entry {
		return Entry{Operation: ledger.Mint, At: at, By: by, ImpersonatedBy: impersonator}
	}
	withLedger := func(by, impersonator string) Entry {
		book := ledger.Ledger{Account: "a"}
		entry := match.FromLedger(book, ledger.Entry{Operation: ledger.Mint, At: at, AuditID: jane.AuditID, Caller: book.CallerDigest(jane.AuditID, "jane")})
		entry.By, entry.ImpersonatedBy = by, impersonator
		return Entry(entry)
	}
	for name, c := range map[string]struct {
		entry   Entry
		event   event.Event
		records bool
	}{
		"history: outer white space":                 {history("jane", ""), padded, true},
		"history: the user's own request":            {history("jane", "root"), jane, false},
		"history: the user's own reception":          {history("jane", "root"), auditlog.Received(jane), false},
		"history: the impersonator's reception":      {history("jane", "root"), auditlog.Received(asJane), true},
		"history: a conflict hides the impersonator": {history("jane", ""), asJane, true},
		"ledger: the caller":                         {withLedger("jane", ""), jane, true},
		"ledger: the impersonator's reception":       {withLedger("jane", "root"), auditlog.Received(asJane), true},
		"ledger: another user reuses the audit ID":   {withLedger("jane", ""), root, false},
		"ledger: the caller reuses the audit ID":     {withLedger("jane", ""), auditlog.At(jane, later), false},
		"ledger: a Mismatch finding":                 {withLedger("", ""), root, true},
		"ledger: a Skewed finding":                   {withLedger("", ""), auditlog.At(jane, later), true},
		"ledger: another user's later reception":     {withLedger("", ""), auditlog.Received(auditlog.At(root, later)), false},
		"ledger: the commit":                         {withLedger("", ""), auditlog.Write(jane, 0, auditlog.MintServer, "update"), true},
		"ledger: a commit that timed out":            {withLedger("", ""), uncertainCommit, true},
		"ledger: a later write reuses the audit ID":  {withLedger("", ""), auditlog.Write(jane, time.Hour, auditlog.MintServer, "update"), false},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, c.records, len(Lacking([]Entry{c.entry}, []event.Event{c.event})) == 0)
		})
	}
}

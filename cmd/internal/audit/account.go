package audit

import (
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
)

// An Account is what the Credential view says about a password.
type Account struct {
	Namespace, Name, UID string
	Created              time.Time
	Deleting             bool
	// Plaintext and Hashed describe the stored form. Neither is set for a webhook's format.
	Plaintext, Hashed bool

	Entries []Entry // the newest operations, newest first; none if the ledger is broken
	ID      string  // of the newest operation
	Partial bool    // Entries lacks older operations, or direct writes

	// These describe the current password.
	NotIssued, Revoked, Migrated bool
	Conflict                     bool // several users' requests match the newest operation
	OutOfBand                    bool
	Writers                      []attribution.Actor
	WrittenAt                    time.Time // of the newest write by one of the Writers; zero if unknown
	NotApplied                   bool
	Waiting                      string // why the application has not applied it, if it says
	EngineSilent                 bool   // the application does not report whether it has applied a password

	HasOutOfBandFinding bool // at any revision
}

// An Entry is one operation of an account's history.
type Entry struct {
	coverage.Entry
	Pending, Unattributed bool // it names no user yet, or for good
	Disputed              bool // the audit log and the ledger disagree on its user
	InGap                 bool
}

// InvolvesCozystack reports whether a change is a request to Cozystack's own API, or a write by Cozystack.
func InvolvesCozystack(c *attribution.Change) bool {
	return cozystack.IsOrigin(c.Class.Origin) || c.Event.ObjectRef.APIGroup == attribution.CozystackGroup
}

// ForJoin returns the account as a Joiner takes it, or nil if it is gone.
func (a *Account) ForJoin() *attribution.Account {
	if a == nil {
		return nil
	}
	account := &attribution.Account{UID: a.UID, Created: a.Created}
	for _, e := range a.Entries {
		account.Operations = append(account.Operations, attribution.Operation{
			Operation: e.Operation, At: e.At, By: e.By, ImpersonatedBy: e.ImpersonatedBy, ResponseUnknown: !e.Succeeded, Skewed: e.Skewed,
			ID: e.ID, JoinKey: e.JoinKey,
		})
	}
	return account
}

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
	Mismatch              bool // the audit log has its request only from another user
	InGap                 bool
	NotLogged             bool // mintlog ran without an audit log
}

// A Manager is the party that mints an account's passwords.
type Manager string

// The managers.
const (
	ManagedByMintlog   Manager = "mintlog"
	ManagedByCozystack Manager = "Cozystack"
)

// ManagerOf returns who managed the account at the time of a change, or "" if the change does not show it.
func ManagerOf(c *attribution.Change) Manager {
	switch group := c.Event.ObjectRef.APIGroup; {
	case cozystack.IsOrigin(c.Class.Origin), group == attribution.CozystackGroup:
		return ManagedByCozystack
	case c.Class.Origin == attribution.OriginMintlog, c.Class.IsRequest():
		return ManagedByMintlog
	}
	return ""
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

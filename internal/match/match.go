// Package match decides which requests in the audit log can have made an entry of a ledger or a history. The projector
// and verify have the ledger, with the audit ID and a digest of the caller. who and exposure have the history that the
// projector wrote, and its join keys. All of them use Entry.Relate. The events must concern the entry's account.
package match

import (
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// A Relation says how closely an event matches a ledger entry. A greater one is closer.
type Relation int

const (
	Unrelated      Relation = iota
	OtherReceived           // another user's RequestReceived event, which does not show whether they impersonated the caller
	Skewed                  // everything matches except the time
	OtherUser               // a final event that names another user
	CallerReceived          // the caller's RequestReceived event, which does not show whom the request ran as
	Exact
)

// An Entry is what a reader knows about one operation.
type Entry struct {
	Operation ledger.Operation
	Revision  int64
	At        time.Time // by the mint server's clock

	// These come from the ledger, and are empty if only the history was read.
	AuditID  string
	Confirms func(username string) bool

	// These come from the history.
	ID, JoinKey    string // a server before 0.6.0 shows no key
	By             string // empty if it names nobody
	ImpersonatedBy string // also empty if several users' requests ran as By
	Succeeded      bool   // it reports a 2xx response
	Skewed         bool   // At does not agree with the audit log's clock
}

// FromLedger returns what a ledger says about one of its entries.
func FromLedger(book ledger.Ledger, entry ledger.Entry) Entry {
	return Entry{
		Operation: entry.Operation, Revision: entry.Revision, At: entry.At, AuditID: entry.AuditID,
		Confirms: func(username string) bool { return book.Confirms(entry, username) },
	}
}

// Relate compares an eligible event with an entry of the ledger.
func Relate(book ledger.Ledger, entry ledger.Entry, e event.Event) Relation {
	return FromLedger(book, entry).Relate(&e)
}

// Relate compares an eligible event with the entry.
func (entry Entry) Relate(e *event.Event) Relation {
	if operation, ok := e.Operation(); !ok || operation != entry.Operation || !entry.allowsAuditID(e) {
		return Unrelated
	}
	isCaller := entry.isCaller(e)
	reception := e.Stage == event.RequestReceived
	apart := !CouldCommitAt(e, entry.At)
	switch {
	case !isCaller && reception && apart:
		return Unrelated
	case !isCaller && reception:
		return OtherReceived
	case !isCaller:
		return OtherUser
	case apart:
		return Skewed
	case reception:
		return CallerReceived
	}
	return Exact
}

// JoinKey lets a reader of the audit log recognize the request of a history entry, without showing its audit ID to others.
// The API documents its computation.
func JoinKey(operationID, auditID string) string { return digest(operationID, auditID) }

func (entry Entry) allowsAuditID(e *event.Event) bool {
	if entry.JoinKey != "" {
		return entry.JoinKey == JoinKey(entry.ID, e.AuditID)
	}
	hasLedger := entry.Confirms != nil || entry.AuditID != ""
	return !hasLedger || entry.AuditID == e.AuditID
}

// isCaller reports whether the request's user can be the entry's caller. Like the ledger, it ignores outer white space.
func (entry Entry) isCaller(e *event.Event) bool {
	switch {
	case entry.Confirms != nil:
		return entry.Confirms(e.EffectiveUser())
	case entry.By == "":
		return true
	case entry.ImpersonatedBy != "" && entry.ImpersonatedBy != Impersonator(e):
		return false
	}
	return strings.Trim(entry.By, " \t") == strings.Trim(e.EffectiveUser(), " \t")
}

// Admits reports whether the projector can have written the entry's history for this request.
func (entry Entry) Admits(e *event.Event) bool {
	otherResponse := entry.Succeeded && e.Outcome() == event.Indeterminate
	otherTime := !entry.Skewed && !CouldCommitAt(e, entry.At)
	if otherResponse || otherTime || !e.Eligible() {
		return false
	}
	switch entry.Relate(e) {
	case Exact, CallerReceived, Skewed:
		return true
	case OtherReceived:
		return entry.isImpersonatorsReception(e)
	}
	return false
}

// Names reports whether the entry admits a request, and shows both its user and its impersonator.
func (entry Entry) Names(e *event.Event) bool {
	sameSender := entry.ImpersonatedBy == Impersonator(e) || entry.isImpersonatorsReception(e)
	return entry.By != "" && sameSender && entry.Admits(e)
}

// A RequestReceived event names only the authenticated user.
func (entry Entry) isImpersonatorsReception(e *event.Event) bool {
	return e.Stage == event.RequestReceived && entry.ImpersonatedBy != "" && entry.ImpersonatedBy == e.User.Username
}

// RestsOn reports whether an event can be the evidence for the entry's history. If that names nobody, the Secret write
// suffices, and so does any request that the ledger relates to the entry: it explains a Mismatch or Skewed finding.
func (entry Entry) RestsOn(e *event.Event) bool {
	switch {
	case !e.Eligible():
		return false
	case entry.By != "":
		return entry.Admits(e)
	case e.IsWrite():
		return e.Stage != event.RequestReceived && entry.StoredBy(e)
	case entry.AuditID != "":
		return entry.Relate(e) != Unrelated
	}
	return entry.Admits(e)
}

// StoredBy reports whether a Secret write can be the entry's commit.
func (entry Entry) StoredBy(write *event.Event) bool {
	return CouldStore(write, entry.At) && entry.allowsAuditID(write)
}

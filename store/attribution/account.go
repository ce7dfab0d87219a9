package attribution

import (
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// accountLag is how far the Account that a reader sees, which comes from a cache, may be behind the audit log.
const accountLag = ledger.ClockSkew

// An Account is the current state of an account. It shows what the audit log cannot: that a deletion did not happen,
// or that a restore undid an operation.
type Account struct {
	UID        string
	Created    time.Time   // in whole seconds
	Operations []Operation // the history, newest first
}

// An Operation is one entry of an account's history.
type Operation struct {
	Operation          ledger.Operation
	At                 time.Time
	By, ImpersonatedBy string // empty if unattributed
	ResponseUnknown    bool
	Skewed             bool // At does not agree with the audit log
	// ID and JoinKey are those of the API. Without a key, any request of the same user at about that time fits the entry.
	ID, JoinKey string
}

func (o Operation) entry() match.Entry {
	return match.Entry{
		Operation: o.Operation, At: o.At, By: o.By, ImpersonatedBy: o.ImpersonatedBy,
		Succeeded: o.By != "" && !o.ResponseUnknown, Skewed: o.Skewed, ID: o.ID, JoinKey: o.JoinKey,
	}
}

// MayBeDryRun reports whether the change is a user's deletion that the admission policy did not annotate. The audit
// log alone records such a dry run like a real deletion.
func (c *Change) MayBeDryRun() bool { return c.Effect == EffectDone && c.isUnannotatedDeletion() }

func (c *Change) isUnannotatedDeletion() bool {
	return c.Class.Action == ActionDelete && c.Class.Origin == OriginUser && c.Event.Annotations[event.PasswordWrittenAnnotation] == ""
}

// readAccount gives a request, a commit or a deletion the current state of its account.
func (j *Joiner) readAccount(c *Change) {
	_, isRequest := c.Event.Operation()
	kind := c.Class.Kind()
	isCommit, isDeletion := kind == KindCommit && c.Class.Outcome == Succeeded, kind == KindDelete || kind == KindBulkDelete
	if isRequest || isCommit || isDeletion {
		c.account = j.options.Account(&c.Event)
	}
	switch {
	case c.account == nil:
	case isDeletion:
		c.survived = c.account.survived(c)
	default:
		j.claimEntries(c)
	}
}

// wouldList reports whether a completed request would fit an entry of the history. A restore removes the newest
// operations and keeps older ones, which a recreated account does not have.
func (a *Account) wouldList(c *Change) bool {
	mayBeForged := c.Signature == Unsigned && c.Commit == nil
	if a == nil || c.recent || mayBeForged {
		return false
	}
	precedes := func(o Operation) bool {
		isSeed := o.Operation.ByPlatform() && c.AccountUID() == a.UID
		return isSeed || !o.Skewed && Follows(&c.Event, o.At)
	}
	mayHide := func(o Operation) bool { // the clocks may differ, or the request may have run as the entry's user
		switch o.entry().Relate(&c.Event) {
		case match.OtherReceived:
			return true
		case match.Skewed: // any join key has matched, but a name would come from another request
			isLikeliest := o.JoinKey != "" || o == a.Operations[0]
			return isLikeliest && o.By == ""
		}
		return false
	}
	return slices.ContainsFunc(a.Operations, precedes) && !slices.ContainsFunc(a.Operations, mayHide)
}

// survived reports whether the account is the one that a deletion was for.
func (a *Account) survived(c *Change) bool {
	if c.AccountUID() == a.UID {
		return true
	}
	return c.AccountUID() == "" && Follows(&c.Event, a.Created.Add(time.Second))
}

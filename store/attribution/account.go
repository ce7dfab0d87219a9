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
}

func (o Operation) entry() match.Entry {
	return match.Entry{
		Operation: o.Operation, At: o.At, By: o.By, ImpersonatedBy: o.ImpersonatedBy,
		Succeeded: o.By != "" && !o.ResponseUnknown, Skewed: o.Skewed,
	}
}

// MayBeDryRun reports whether the change is a user's deletion that the admission policy did not annotate. The audit
// log alone records such a dry run like a real deletion.
func (c *Change) MayBeDryRun() bool { return c.Effect == EffectDone && c.isUnannotatedDeletion() }

func (c *Change) isUnannotatedDeletion() bool {
	return c.Class.Action == ActionDelete && c.Class.Origin == OriginUser && c.Event.Annotations[event.PasswordWrittenAnnotation] == ""
}

func (c *Change) dependsOnAccount() bool {
	_, ours := c.Event.Operation()
	kind := c.Class.Kind()
	return c.Effect != EffectRefused && c.Effect != EffectDryRun && (ours || kind == KindDelete || kind == KindBulkDelete)
}

// correct adds what the account shows about a request or a deletion.
func (a *Account) correct(c *Change, logsCommits bool) {
	if c.Class.IsRequest() {
		a.addHistory(c, logsCommits)
	} else {
		c.evidence.survived = a.survived(c)
	}
	c.decide()
}

func (a *Account) addHistory(c *Change, logsCommits bool) {
	var found, attributed, unattributed bool
	for _, o := range a.Operations {
		entry := o.entry()
		if !entry.Admits(&c.Event) {
			continue
		}
		found = true
		if o.By == "" {
			unattributed = true
		} else if o.ResponseUnknown && entry.Names(&c.Event) {
			attributed = true
		}
	}
	mayHaveCommit := c.Commit != nil || c.uncertainCommit || c.contested || !logsCommits
	c.evidence.named, c.evidence.unattributed = attributed && mayHaveCommit, unattributed
	c.evidence.unlisted, c.evidence.awaitsEvent = !found && a.shouldList(c), a.awaitsEvent(c.Class.Action)
}

// awaitsEvent reports whether the newest operation is of this kind and unattributed. If the clocks differ, a request at
// any time may be its own.
func (a *Account) awaitsEvent(action Action) bool {
	return len(a.Operations) > 0 && Action(a.Operations[0].Operation) == action && a.Operations[0].By == ""
}

// shouldList reports whether the history would list a completed request. A restore removes the newest operations and
// keeps older ones, which a recreated account does not have. An unsigned request without a commit may never have been
// done, and a request known only from its reception may have run as another user.
func (a *Account) shouldList(c *Change) bool {
	if c.Signature == Unsigned && c.Commit == nil || c.Class.Outcome == Received {
		return false
	}
	return slices.ContainsFunc(a.Operations, func(o Operation) bool {
		return !o.Skewed && Follows(&c.Event, o.At) || o.Operation.ByPlatform() && c.AccountUID() == a.UID
	})
}

// survived reports whether the account is the one that a deletion was for.
func (a *Account) survived(c *Change) bool {
	if c.AccountUID() == a.UID {
		return true
	}
	return c.AccountUID() == "" && Follows(&c.Event, a.Created.Add(time.Second))
}

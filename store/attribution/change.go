package attribution

import (
	"cmp"
	"time"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/event"
)

// A Signature says whether mintlog's archiver signed a record.
type Signature string

// The signature states. The zero value means that signatures were not checked.
const (
	Signed   Signature = "Signed"
	Unsigned Signature = "Unsigned"
)

// A Record is a classified event from the archive or from a log file.
type Record struct {
	Event     event.Event
	Class     Class
	Signature Signature
	// FiledAt is the time by which the archive sorted the record, if any. A forged event may claim another.
	FiledAt time.Time
}

// An Effect is what all available records together say about the result of a request.
type Effect string

// The effects.
const (
	EffectDone    Effect = "Done"
	EffectUnknown Effect = "Unknown" // the response proves nothing, and the log may be incomplete
	EffectFailed  Effect = "Failed"  // the response proves nothing, and the complete log or history has no commit
	EffectRefused Effect = "Refused"
	EffectDryRun  Effect = "DryRun"
	EffectUndone  Effect = "Undone" // done, but the account has since been restored to an earlier state
	EffectMissed  Effect = "Missed" // a deletecollection that did not delete the account in question
)

// A Change is a request that changed an account or tried to. One of KindCommit is a commit without a request.
type Change struct {
	// Record is the request's final event, or its RequestReceived event if there is no other.
	Record
	// Commit is the Secret write for a mint or revoke, if the log has it.
	Commit *event.Event
	Effect Effect
	// Pending is set until the attribution deadline has passed.
	Pending bool
	// InGap is set if related events may be in an open gap.
	InGap bool
	// Contradicted is set if an unsigned record disagreed with this signed one and was ignored.
	Contradicted bool
	// OperationID identifies the entry of the account's history that the change made, and with it the user that a
	// RequestReceived event does not show. It is empty if no entry is known to be the change's.
	OperationID string

	claimed bool // another change stands for it, as its request or as a better copy
	account *Account
	claims  []*claim
	evidence
}

// NewChange returns the change that one record describes by itself.
func NewChange(r Record) *Change {
	c := &Change{Record: r}
	c.Effect = c.decide()
	return c
}

// What returns the change's category: Mint, Revoke, Create, Delete, Write, or Unasked for a commit without a request.
func (c *Change) What() string {
	switch kind := c.Class.Kind(); {
	case kind == KindMint, kind == KindRevoke, kind == KindCreate:
		return string(kind)
	case kind == KindCommit:
		return "Unasked"
	case kind == KindBulkDelete, c.Event.Verb == "delete":
		return "Delete"
	}
	return "Write"
}

// ByPlatform reports whether mintlog, Cozystack or Kubernetes made the change as part of an account's life cycle.
func (c *Change) ByPlatform() bool {
	if c.Class.Origin == cozystack.OriginController || c.Class.Origin == cozystack.OriginMigration {
		return true
	}
	kind := c.Class.Kind()
	return c.Class.Origin != OriginUser && (kind == KindCreate || kind == KindDelete || kind == KindBulkDelete)
}

// PasswordUnchanged reports whether the change is known to have kept the password.
func (c *Change) PasswordUnchanged() bool {
	kind := c.Class.Kind()
	return kind == KindMetadata || kind == KindMigrate || c.Effect == EffectFailed
}

// AccountUID returns the UID of the account Secret, if the log has it.
func (c *Change) AccountUID() string {
	if c.Commit != nil {
		return secretUID(c.Commit)
	}
	return secretUID(&c.Event)
}

func secretUID(e *event.Event) string {
	switch {
	case e.ObjectRef != nil && e.ObjectRef.UID != "":
		return e.ObjectRef.UID
	case e.ResponseStatus != nil:
		return e.ResponseStatus.Details.UID
	}
	return ""
}

// A requestKey is what the events of a request and of its commit share. Clients choose audit IDs, so it is not unique.
type requestKey struct{ auditID, namespace, credential string }

func keyOf(e *event.Event) requestKey {
	namespace, credential := e.Account()
	return requestKey{e.AuditID, namespace, credential}
}

// sameRequest reports whether two events describe one HTTP request. Some log shippers cut the time of reception to
// whole seconds; their copies are recognized by the stage timestamp.
func sameRequest(a, b *event.Event) bool {
	if keyOf(a) != keyOf(b) || a.IsWrite() != b.IsWrite() {
		return false
	}
	x, y := a.RequestReceivedTimestamp, b.RequestReceivedTimestamp
	truncated := x.Equal(y.Truncate(time.Second)) || y.Equal(x.Truncate(time.Second))
	return x.Equal(y) || truncated && (a.Stage != b.Stage || a.StageTimestamp.Equal(b.StageTimestamp))
}

// ContradictsSigned reports whether an unsigned event contradicts a signed one. It may lack fields, which log shippers
// drop, but must not add a person or a dry run.
func ContradictsSigned(signed *event.Event, unsigned event.Event) bool {
	person := ActorOf(&unsigned).Person
	adds := person != "" && person != ActorOf(signed).Person || unsigned.DryRun() && !signed.DryRun()
	if adds && signed.Identity() == unsigned.Identity() {
		return true
	}
	if unsigned.Decision() == "" && unsigned.Stage == signed.Stage {
		unsigned.Annotations = signed.Annotations
	}
	unsigned.User.Username = cmp.Or(unsigned.User.Username, signed.User.Username)
	return Contradicts(signed, &unsigned)
}

// Contradicts reports whether two events describe the same request and disagree on its sender, operation or outcome.
// It ignores admission annotations, which not every pipeline keeps.
func Contradicts(a, b *event.Event) bool {
	if !sameRequest(a, b) {
		return false
	}
	x, _ := Request(a)
	y, _ := Request(b)
	differ := x != y || a.Verb != b.Verb || a.User.Username != b.User.Username || a.DryRunInURI() != b.DryRunInURI()
	if a.Stage != b.Stage {
		if !a.RequestReceivedTimestamp.Equal(b.RequestReceivedTimestamp) {
			return false // with a truncated time, these may be two requests that share an audit ID
		}
		if a.Stage == event.RequestReceived || b.Stage == event.RequestReceived {
			return differ
		}
	}
	return differ || a.EffectiveUser() != b.EffectiveUser() || a.Outcome() != b.Outcome()
}

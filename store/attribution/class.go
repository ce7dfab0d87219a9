// Package attribution holds the rules that decide who changed a password: what an audit event is, who acted for whom,
// which identities belong to mintlog, and how far apart related records may be in time.
//
// The projector, the archiver, "mintlog who" and "mintlog verify" all call it. Package logsql generates the queries
// for other pipelines' rows from it.
package attribution

import (
	"slices"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// CozystackGroup is the API group in which Cozystack serves its own mints and revokes. They have no ledger entry, and
// their Secret writes do not carry the request's audit ID.
const CozystackGroup = "core.cozystack.io"

// Request returns the operation that an event requests, from mintlog or from Cozystack.
func Request(e *event.Event) (ledger.Operation, bool) {
	if e.ObjectRef == nil || e.ObjectRef.APIGroup != CozystackGroup {
		return e.Operation()
	}
	object := *e.ObjectRef
	object.APIGroup = event.Group
	return (&event.Event{Verb: e.Verb, ObjectRef: &object}).Operation()
}

// Relevant reports whether an event can concern the password of an account.
func Relevant(e *event.Event) bool { return ActionOf(e) != "" }

// An Action is what an event asks for, regardless of who sent it and whether it succeeded.
type Action string

// The actions. All but the first two are requests on account Secrets.
const (
	ActionMint             Action = "Mint"
	ActionRevoke           Action = "Revoke"
	ActionCreate           Action = "Create"
	ActionMigrate          Action = "Migrate"  // a create that the admission policy recognized as a migration
	ActionUpdate           Action = "Update"   // an update, or a patch known to write the password
	ActionPatch            Action = "Patch"    // a patch of unknown content
	ActionMetadata         Action = "Metadata" // an update or patch known to keep the password
	ActionDelete           Action = "Delete"
	ActionDeleteCollection Action = "DeleteCollection" // known to include account Secrets
	ActionDeleteUnknown    Action = "DeleteUnknown"    // a deletecollection that may include account Secrets
)

// An ActionRule gives the action of a Secret request that has one of the verbs and, if set, the annotation and
// the response code.
type ActionRule struct {
	Verbs      []string
	Annotation string
	Action     Action
	Code       int
}

var actionRules = []ActionRule{
	{Verbs: []string{"create"}, Annotation: event.MigrationAnnotation, Action: ActionMigrate},
	{Verbs: []string{"create"}, Action: ActionCreate},
	{Verbs: []string{"patch"}, Code: 201, Action: ActionCreate}, // a server-side apply
	{Verbs: []string{"update", "patch"}, Annotation: event.PasswordWrittenAnnotation, Action: ActionUpdate},
	{Verbs: []string{"update", "patch"}, Annotation: event.PasswordUnchangedAnnotation, Action: ActionMetadata},
	{Verbs: []string{"update"}, Action: ActionUpdate},
	{Verbs: []string{"patch"}, Action: ActionPatch},
	{Verbs: []string{"delete"}, Action: ActionDelete},
	{Verbs: []string{"deletecollection"}, Annotation: event.PasswordWrittenAnnotation, Action: ActionDeleteCollection},
	{Verbs: []string{"deletecollection"}, Action: ActionDeleteUnknown},
}

// ActionRules returns the rules that ActionOf applies to Secret requests. The first match wins.
func ActionRules() []ActionRule { return slices.Clone(actionRules) }

// ActionOf returns the action of an event, or "" if it concerns no account.
func ActionOf(e *event.Event) Action {
	if operation, ok := Request(e); ok {
		return Action(operation)
	}
	if !e.IsWrite() && !e.IsCollectionDelete() {
		return ""
	}
	for _, rule := range actionRules {
		if slices.Contains(rule.Verbs, e.Verb) && (rule.Annotation == "" || e.Annotations[rule.Annotation] != "") &&
			(rule.Code == 0 || e.ResponseStatus != nil && int(e.ResponseStatus.Code) == rule.Code) {
			return rule.Action
		}
	}
	return ""
}

// A Kind is what an action means, given who sent it.
type Kind string

// The kinds.
const (
	KindMint         Kind = "Mint"
	KindRevoke       Kind = "Revoke"
	KindCommit       Kind = "Commit"       // mintlog, or Cozystack's API, stored a password
	KindCreate       Kind = "Create"       // mintlog created an account Secret, by seeding or for a first mint
	KindForeignWrite Kind = "ForeignWrite" // someone else wrote the Secret, possibly the password
	KindMetadata     Kind = "Metadata"     // someone else wrote the Secret and kept the password
	KindMigrate      Kind = "Migrate"
	KindDelete       Kind = "Delete"
	KindBulkDelete   Kind = "BulkDelete"
	KindHousekeeping Kind = "Housekeeping" // histories, labels and owners, written by mintlog or Kubernetes
)

// A KindRule gives the kind of an event that has one of the actions and, if any are set, one of the origins.
type KindRule struct {
	Actions []Action
	Origins []Origin
	Kind    Kind
}

var kindRules = []KindRule{
	{[]Action{ActionMint}, nil, KindMint},
	{[]Action{ActionRevoke}, nil, KindRevoke},
	{[]Action{ActionPatch, ActionMetadata, ActionDeleteUnknown}, []Origin{OriginMintlog, OriginCollector}, KindHousekeeping},
	{[]Action{ActionUpdate}, []Origin{OriginMintlog}, KindCommit},
	{[]Action{ActionCreate}, []Origin{OriginMintlog}, KindCreate},
	{[]Action{ActionCreate, ActionUpdate}, []Origin{cozystack.OriginAPI}, KindCommit},
	{[]Action{ActionCreate}, []Origin{cozystack.OriginController}, KindCreate},
	{[]Action{ActionCreate}, []Origin{cozystack.OriginMigration}, KindMigrate},
	{[]Action{ActionUpdate, ActionPatch}, []Origin{cozystack.OriginController, cozystack.OriginMigration}, cozystack.KindPlatformWrite},
	{[]Action{ActionCreate, ActionUpdate, ActionPatch}, nil, KindForeignWrite},
	{[]Action{ActionMetadata}, nil, KindMetadata},
	{[]Action{ActionMigrate}, nil, KindMigrate},
	{[]Action{ActionDelete}, nil, KindDelete},
	{[]Action{ActionDeleteCollection, ActionDeleteUnknown}, nil, KindBulkDelete},
}

// KindRules returns the rules that Class.Kind applies. The first match wins.
func KindRules() []KindRule { return slices.Clone(kindRules) }

// An Outcome is what a single event says about the result of its request.
type Outcome string

// The outcomes. See event.Outcome.
const (
	Succeeded     Outcome = "Succeeded"
	Indeterminate Outcome = "Indeterminate"
	Received      Outcome = "Received"
	Refused       Outcome = "Refused"
	DryRun        Outcome = "DryRun"
)

// OutcomeOf returns the outcome of any audit event. A refused dry run is Refused.
func OutcomeOf(e *event.Event) Outcome {
	switch outcome := e.Outcome(); {
	case outcome == event.Refused:
		return Refused
	case e.DryRun():
		return DryRun
	case outcome == event.Succeeded:
		return Succeeded
	case outcome == event.Received:
		return Received
	}
	return Indeterminate
}

// A Class is the classification of one event.
type Class struct {
	Action  Action
	Origin  Origin
	Outcome Outcome
}

// Fields of an archived row that hold its classification.
const (
	FieldAction  = "class.action"
	FieldOrigin  = "class.origin"
	FieldOutcome = "class.outcome"
	FieldKind    = "class.kind"
)

// Classify classifies an event.
func Classify(e *event.Event, own Identities) Class {
	return Class{Action: ActionOf(e), Origin: own.OriginOf(e), Outcome: OutcomeOf(e)}
}

// Kind returns what the event is, or "" if it concerns no account.
func (c Class) Kind() Kind {
	for _, rule := range kindRules {
		if slices.Contains(rule.Actions, c.Action) && (rule.Origins == nil || slices.Contains(rule.Origins, c.Origin)) {
			return rule.Kind
		}
	}
	return ""
}

// IsRequest reports whether the event is a mint or a revoke.
func (c Class) IsRequest() bool { return c.Action == ActionMint || c.Action == ActionRevoke }

package archive

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// What is the category of a change. See attribution.Change.What.
type What string

// The categories.
const (
	Minted  What = "Mint"
	Revoked What = "Revoke"
	Written What = "Write"
	Unasked What = "Unasked"
	Created What = "Create"
	Deleted What = "Delete"
)

// An Effect is an attribution.Effect, except that a failed request is Unknown.
type Effect string

// The effects.
const (
	Done    = Effect(attribution.EffectDone)
	Unknown = Effect(attribution.EffectUnknown)
	Refused = Effect(attribution.EffectRefused)
	DryRun  = Effect(attribution.EffectDryRun)
)

// Late is attribution.DefaultDeadline.
const Late = attribution.DefaultDeadline

// A Change wraps an attribution.Change.
type Change struct {
	Event  event.Event
	Commit *event.Event

	origin attribution.Origin
	effect attribution.Effect // empty if the caller built the Change
}

func (c *Change) unwrap() *attribution.Change {
	class := attribution.Classify(&c.Event, attribution.Identities{})
	class.Origin = cmp.Or(c.origin, attribution.OriginUser)
	return attribution.NewChange(attribution.Record{Event: c.Event, Class: class})
}

// What returns the change's category.
func (c *Change) What() What { return What(c.unwrap().What()) }

// Routine reports whether the platform made the change.
func (c *Change) Routine() bool { return c.unwrap().ByPlatform() }

// Effect returns the change's result.
func (c *Change) Effect() Effect {
	switch effect := cmp.Or(c.effect, c.unwrap().Effect); {
	case effect == attribution.EffectFailed:
		return Unknown
	case effect == attribution.EffectUnknown && c.effect == "" && c.Commit != nil && match.Confirm(c.Commit, &c.Event) == match.Confirmed:
		return Done
	default:
		return Effect(effect)
	}
}

// Collects reports whether a user is one of attribution.Collectors.
func Collects(user string) bool { return slices.Contains(attribution.Collectors(), user) }

// Changes is ListChanges without signature checks, for a mintlog that runs in the given namespace.
func (a *Archive) Changes(ctx context.Context, q Query, namespace string, handle func(*Change) error) error {
	o := ChangeOptions{JoinOptions: attribution.JoinOptions{Now: time.Now()}, Own: attribution.InNamespace(namespace)}
	return a.ListChanges(ctx, q, o, func(c *attribution.Change) error {
		return handle(&Change{Event: c.Event, Commit: c.Commit, origin: c.Class.Origin, effect: c.Effect})
	})
}

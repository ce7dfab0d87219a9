package attribution

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func annotated(key string) func(*event.Event) {
	return func(e *event.Event) { e.Annotations[key] = "true" }
}

func TestClassification(t *testing.T) {
	const own, collector = auditlog.MintServer, "system:kube-controller-manager"
	with, written := auditlog.With, annotated(event.PasswordWrittenAnnotation)
	unnamed := func(e *event.Event) { e.ObjectRef.Name = "" }
	for name, c := range map[string]struct {
		event                 event.Event
		want                  string
		byPlatform, unchanged bool
	}{
		"mint":                  {event: mint("jane", 201), want: "Mint Mint: new password"},
		"timeout":               {event: mint("jane", 504), want: "Mint Mint: new password, perhaps"},
		"refusal":               {event: mint("jane", 403), want: "Mint Mint: mint refused"},
		"Cozystack's mint":      {event: with(mint("jane", 201), func(e *event.Event) { e.ObjectRef.APIGroup = CozystackGroup }), want: "Mint Mint: new password"},
		"revoke":                {event: with(mint("jane", 201), func(e *event.Event) { e.ObjectRef.Subresource = "revoke" }), want: "Revoke Revoke: revoked"},
		"commit":                {event: write(own, "update"), want: "Commit Unasked: new password"},
		"impersonated commit":   {event: with(write(own, "update"), throughRoot), want: "ForeignWrite Write: written, not by mintlog"},
		"seed":                  {event: write(own, "create"), want: "Create Create: new account", byPlatform: true},
		"applied seed":          {event: with(write(own, "patch"), func(e *event.Event) { e.ResponseStatus.Code = 201 }), want: "Create Create: new account", byPlatform: true},
		"history":               {event: write(own, "patch"), want: "Housekeeping Write: "},
		"unanswered patch":      {event: auditlog.Received(write("ivan", "patch")), want: "ForeignWrite Write: written, not by mintlog, perhaps"},
		"label":                 {event: with(write("ivan", "patch"), annotated(event.PasswordUnchangedAnnotation)), want: "Metadata Write: written, password unchanged", unchanged: true},
		"migration":             {event: with(write("ivan", "create"), annotated(event.MigrationAnnotation)), want: "Migrate Write: migrated, password unchanged", unchanged: true},
		"deletion":              {event: write("ivan", "delete"), want: "Delete Delete: deleted by hand"},
		"removed account":       {event: write(own, "delete"), want: "Delete Delete: " + DeletedByMintlog, byPlatform: true},
		"removed application":   {event: write(collector, "delete"), want: "Delete Delete: " + DeletedWithOwner, byPlatform: true},
		"removed namespace":     {event: with(write(collector, "deletecollection"), unnamed, written), want: "BulkDelete Delete: deleted by deletecollection", byPlatform: true},
		"unknown bulk deletion": {event: with(write("ivan", "deletecollection"), unnamed), want: "BulkDelete Delete: deleted by deletecollection, perhaps"},
	} {
		t.Run(name, func(t *testing.T) {
			change := NewChange(records("", c.event)[0])
			assert.Equal(t, c.want, fmt.Sprintf("%s %s: %s", change.Class.Kind(), change.What(), change.Describe()))
			assert.Equal(t, c.byPlatform, change.ByPlatform())
			assert.Equal(t, c.unchanged, change.PasswordUnchanged())
			assert.Equal(t, name == "deletion", change.MayBeDryRun())
		})
	}
	assert.False(t, Relevant(&event.Event{Verb: "update"}))
}

func TestActorOf(t *testing.T) {
	user := func(name, key string, values ...string) *event.User {
		return &event.User{Username: name, Extra: map[string][]string{key: values}}
	}
	for name, c := range map[string]struct {
		user, impersonated *event.User
		want               Actor
	}{
		"no person":                   {user("jane", "username"), nil, Actor{User: "jane"}},
		"an empty name":               {user("jane", "username", ""), nil, Actor{User: "jane"}},
		"the same name":               {user("jane", "username", "jane"), nil, Actor{User: "jane"}},
		"behind a proxy":              {user("proxy", ""), user("u-1", "username", "jane"), Actor{"proxy", "u-1", "jane", "impersonatedUser.extra.username"}},
		"the authenticator's is kept": {user("role", "sessionName", "ivan"), user("u-1", "username", "jane"), Actor{"role", "u-1", "ivan", "user.extra.sessionName"}},
	} {
		t.Run(name, func(t *testing.T) {
			actor := ActorOf(&event.Event{User: *c.user, ImpersonatedUser: c.impersonated})
			assert.Equal(t, c.want, actor)
			for _, name := range []string{actor.User, actor.ActingAs, actor.Person} {
				assert.Equal(t, name != "", actor.Is(name), name)
			}
			assert.False(t, actor.Is("olga"))
		})
	}
}

func TestAddressAndToken(t *testing.T) {
	e := mint("jane", 201)
	assert.Equal(t, "127.0.0.1", Address(&e))
	assert.Empty(t, Address(&event.Event{}))
	for prefix, want := range map[string]bool{"0f": true, "X509SHA256=0": true, "f": false} {
		assert.Equal(t, want, HasToken(&e, prefix), prefix)
	}
}

package attribution

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestContradictions(t *testing.T) {
	type alteration = func(*event.Event)
	ivan := func(e *event.Event) { e.User.Username = "ivan" }
	received := func(e *event.Event) { *e = auditlog.Received(*e) }
	wholeSeconds := func(e *event.Event) { e.RequestReceivedTimestamp = noon }
	person := func(name string) alteration {
		return func(e *event.Event) { e.User.Extra = map[string][]string{"username": {name}} }
	}
	for name, c := range map[string]struct {
		copy             []alteration
		plain, forSigned bool
	}{
		"a copy":                       {nil, false, false},
		"its reception":                {[]alteration{received}, false, false},
		"another user":                 {[]alteration{ivan}, true, true},
		"another user's reception":     {[]alteration{ivan, received}, true, true},
		"another user, in a cut time":  {[]alteration{ivan, wholeSeconds}, true, true},
		"their reception, in that":     {[]alteration{ivan, received, wholeSeconds}, false, false},
		"another request":              {[]alteration{ivan, otherAuditID, person("Ivan")}, false, false},
		"an impersonator":              {[]alteration{throughRoot}, true, true},
		"an impersonated user":         {[]alteration{func(e *event.Event) { e.ImpersonatedUser = &event.User{Username: "ivan"} }}, true, true},
		"another operation":            {[]alteration{func(e *event.Event) { e.ObjectRef.Subresource = "revoke" }}, true, true},
		"another outcome":              {[]alteration{timeOut}, true, true},
		"a dry run":                    {[]alteration{func(e *event.Event) { e.RequestURI += "&dryRun=All" }}, true, true},
		"a dry run by annotation":      {[]alteration{annotated(event.DryRunAnnotation)}, false, true},
		"another person":               {[]alteration{person("Ivan")}, false, true},
		"a shipper dropped the person": {[]alteration{person("")}, false, false},
		"a shipper dropped the user":   {[]alteration{func(e *event.Event) { e.User.Username = "" }}, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			original := func() event.Event { return auditlog.With(mint("jane", 201), person("Jane")) }
			signed, copied := original(), auditlog.With(original(), c.copy...)
			assert.Equal(t, c.plain, Contradicts(&signed, &copied))
			assert.Equal(t, c.plain, Contradicts(&copied, &signed))
			assert.Equal(t, c.forSigned, ContradictsSigned(&signed, copied))
		})
	}
	t.Run("the mark survives merging", func(t *testing.T) {
		done := mint("jane", 201)
		all := append(records(Signed, auditlog.Received(done)), records(Unsigned, mint("ivan", 201))...)
		assert.True(t, join(t, JoinOptions{}, append(all, records(Signed, done)...))[0].Contradicted)
		all = append(records(Signed, done, write(auditlog.MintServer, "update")), records(Unsigned, write("ivan", "update"))...)
		expect(t, JoinOptions{}, all, "jane Mint Done Signed contradicted")
	})
}

func TestOwnerOfACommit(t *testing.T) {
	commit := auditlog.At(write(auditlog.MintServer, "update"), noon)
	at := func(user string, code int, offset time.Duration) event.Event {
		return auditlog.At(mint(user, code), noon.Add(offset))
	}
	for name, c := range map[string]struct {
		requests []event.Event
		owner    string
	}{
		"a success":          {[]event.Event{at("ivan", 504, -time.Second), at("jane", 201, -time.Minute)}, "jane"},
		"the nearest before": {[]event.Event{at("olga", 504, time.Second), at("jane", 504, -2*time.Second), at("ivan", 504, -time.Minute)}, "jane"},
		"the nearest after":  {[]event.Event{at("olga", 504, 2*time.Second), at("jane", 504, time.Second)}, "jane"},
		"the earliest":       {[]event.Event{at("jane", 504, -CommitAfter)}, "jane"},
		"the latest":         {[]event.Event{at("jane", 504, CommitBefore)}, "jane"},
		"too early and late": {[]event.Event{at("jane", 504, -CommitAfter-1), at("ivan", 504, CommitBefore+1)}, ""},
		"a refusal":          {[]event.Event{at("jane", 403, -time.Second)}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			owner := ""
			for _, change := range join(t, JoinOptions{}, records("", append(c.requests, commit)...)) {
				if change.Commit != nil {
					owner += change.Event.User.Username
					assert.Equal(t, len(c.requests) == 1, change.Presumed())
				}
			}
			assert.Equal(t, c.owner, owner)
		})
	}
}

func TestPresumed(t *testing.T) {
	request := mint("jane", 504)
	all := records("", request, write(auditlog.MintServer, "update"))
	assert.False(t, join(t, JoinOptions{Now: noon}, all)[0].Presumed(), "pending")
	assert.False(t, join(t, JoinOptions{Gaps: []gap.Gap{{From: noon, Until: noon}}}, all)[0].Presumed(), "in a gap")
	assert.False(t, join(t, JoinOptions{}, records("", auditlog.With(request, throughRoot), auditlog.Commit(request, 1)))[0].Presumed(), "another sender")
}

func TestJoinerSelection(t *testing.T) {
	t.Run("routine work is left out", func(t *testing.T) {
		for _, e := range []event.Event{
			write(auditlog.MintServer, "patch"), auditlog.Refused(write(auditlog.MintServer, "create")),
			auditlog.With(write(auditlog.MintServer, "update"), timeOut), auditlog.Received(write("ivan", "update")),
		} {
			expect(t, JoinOptions{}, records("", e))
		}
	})
	t.Run("an unwanted change costs no lookup", func(t *testing.T) {
		lookUp := func(*event.Event) *Account { t.Error("its account was read"); return nil }
		expect(t, JoinOptions{Wanted: func(*event.Event) bool { return false }, Account: lookUp}, records("", mint("jane", 201)))
	})
	t.Run("the handler's error ends it", func(t *testing.T) {
		stop, all := errors.New("stop"), records("", mint("jane", 201), later(mint("jane", 201), -time.Hour))
		j := NewJoiner(JoinOptions{}, func(*Change) error { return stop })
		require.NoError(t, j.Add(all[0]))
		assert.ErrorIs(t, j.Add(all[1]), stop)
	})
}

func TestRestores(t *testing.T) {
	t.Run("of a deleted Secret", func(t *testing.T) {
		deletion, o := auditlog.With(write("ivan", "delete"), annotated(event.PasswordWrittenAnnotation)), withAccount(testUID, -time.Hour)
		for age, want := range map[time.Duration]string{accountLag - 1: "ivan Delete Done", accountLag: "ivan Delete Undone"} {
			o.Now = deletion.StageTimestamp.Add(age)
			expect(t, o, records("", deletion), want)
		}
	})
	t.Run("to an earlier mint of the same user", func(t *testing.T) {
		earlier := Operation{Operation: ledger.Mint, At: noon.Add(-time.Minute), By: "jane"}
		expect(t, withAccount(testUID, -time.Hour, earlier), records("", mint("jane", 201)), "jane Mint Undone")
	})
}

func TestOpenGaps(t *testing.T) {
	open := gap.Gap{From: noon, Until: noon.Add(time.Hour)}
	gaps := []gap.Gap{open, {From: open.From, Until: open.Until, ClosedAt: open.Until}}
	assert.Equal(t, gaps[:1], OpenGaps(gaps, open.Until, time.Time{}))
	assert.Empty(t, OpenGaps(gaps, open.Until.Add(1), time.Time{}))
	assert.Empty(t, OpenGaps(gaps, time.Time{}, noon.Add(-time.Hour)))
}

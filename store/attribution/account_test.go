package attribution

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestClockSkewIsNotARestore(t *testing.T) {
	e := auditlog.Mint(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), 1)
	earlier := e.RequestReceivedTimestamp.Add(-30 * time.Second)
	for name, c := range map[string]struct {
		newest Operation
		want   Effect
	}{
		"a restore":                           {Operation{Operation: ledger.Revoke, At: earlier, By: "root"}, EffectUndone},
		"a later operation by a slow clock":   {Operation{Operation: ledger.Revoke, At: earlier, Skewed: true}, EffectDone},
		"its own entry, not yet found skewed": {Operation{Operation: ledger.Mint, At: earlier}, EffectDone},
	} {
		assert.Equal(t, c.want, join(t, withOperations(c.newest), records("", e))[0].Effect, name)
	}
}

func TestAccountMatching(t *testing.T) {
	jane := auditlog.Mint(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), 1)
	at := jane.RequestReceivedTimestamp
	root, padded, aborted := jane, jane, jane
	root.User.Username, padded.User.Username = "root", "jane "
	aborted.ResponseStatus = &event.ResponseStatus{Code: 503}
	for name, c := range map[string]struct {
		request event.Event
		newest  Operation
		want    Effect
	}{
		"outer white space":                 {padded, Operation{By: "jane"}, EffectDone},
		"the entry is an impersonator's":    {jane, Operation{By: "jane", ImpersonatedBy: "root"}, EffectUndone},
		"the impersonator's reception":      {auditlog.Received(root), Operation{By: "jane", ImpersonatedBy: "root", ResponseUnknown: true}, EffectDone},
		"the entry is a successful request": {aborted, Operation{By: "jane"}, EffectFailed},
	} {
		t.Run(name, func(t *testing.T) {
			c.newest.Operation, c.newest.At = ledger.Mint, at
			o := withOperations(c.newest, Operation{Operation: ledger.Create, At: at.Add(-time.Hour)})
			assert.Equal(t, c.want, join(t, o, records("", c.request))[0].Effect)
		})
	}
}

func TestUnattributedEntryWithTheJoinKey(t *testing.T) {
	e := auditlog.Mint(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), 1)
	at := e.RequestReceivedTimestamp
	newest := Operation{ID: "newest", JoinKey: match.JoinKey("newest", "other"), Operation: ledger.Revoke, At: at.Add(time.Hour), By: "root"}
	oldest := Operation{ID: "oldest", Operation: ledger.Create, At: at.Add(-time.Hour)}
	key := match.JoinKey("middle", e.AuditID)
	for name, c := range map[string]struct {
		offset      time.Duration
		joinKey, by string
		want        Effect
	}{
		"a fast clock":                        {time.Minute, key, "", EffectDone},
		"a slow clock":                        {-time.Minute, key, "", EffectDone},
		"another request's key":               {time.Minute, match.JoinKey("middle", "other"), "", EffectUndone},
		"a server that shows no keys":         {time.Minute, "", "", EffectUndone},
		"the audit ID reused after a restore": {10 * time.Minute, key, "jane", EffectUndone},
	} {
		t.Run(name, func(t *testing.T) {
			middle := Operation{ID: "middle", JoinKey: c.joinKey, Operation: ledger.Mint, At: at.Add(c.offset), By: c.by}
			assert.Equal(t, c.want, join(t, withOperations(newest, middle, oldest), records("", e))[0].Effect)
		})
	}
}

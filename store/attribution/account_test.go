package attribution

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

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
		change := NewChange(Record{Event: e, Class: Classify(&e, Identities{})})
		(&Account{Operations: []Operation{c.newest}}).correct(change, true)
		assert.Equal(t, c.want, change.Effect, name)
	}
}

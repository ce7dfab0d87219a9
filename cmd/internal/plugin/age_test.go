package plugin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestOverdue(t *testing.T) {
	const limit = 90 * 24 * time.Hour
	now := at(0).Time
	unreadable := aged("x", "Revoked", 91, "")
	unreadable.Status.Password.At = nil
	undated := overwritten("x", 91)
	undated.Status.Password.ChangedAt = nil
	for name, c := range map[string]struct {
		credential     v1alpha1.Credential
		overdue, maybe bool
	}{
		"minted at the limit":        {aged("x", "Minted", 90, ""), false, false},
		"minted long ago":            {aged("x", "Minted", 91, ""), true, true},
		"revoked":                    {aged("x", "Revoked", 91, ""), false, false},
		"never issued":               {aged("x", "NotIssued", 91, ""), false, false},
		"migrated recently":          {aged("x", "Migrated", 1, ""), false, true},
		"migrated long ago":          {aged("x", "Migrated", 91, ""), true, true},
		"a future origin":            {aged("x", "Imported", 1, ""), false, true},
		"unreadable ledger":          {unreadable, false, true},
		"written recently":           {overwritten("x", 1), false, true},
		"written long ago":           {overwritten("x", 91), true, true},
		"written at an unknown time": {undated, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			age := ageOf(&c.credential)
			assert.Equal(t, c.overdue, age.overdue(now, limit))
			assert.Equal(t, c.maybe, age.mayBeOverdue(now, limit))
		})
	}
}

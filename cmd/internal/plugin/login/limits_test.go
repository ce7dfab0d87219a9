package login

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestLeavesRoom(t *testing.T) {
	for _, c := range []struct {
		limit, clients int
		want           bool
	}{{0, 500, true}, {1, 0, false}, {2, 0, true}, {3, 1, false}, {10, 7, true}, {10, 8, false}} {
		t.Run(fmt.Sprint(c.clients, " of ", c.limit), func(t *testing.T) { assert.Equal(t, c.want, leavesRoom(c.limit, c.clients)) })
	}
}

func TestBackoffThatOutlastsTheTimeout(t *testing.T) {
	for name, c := range map[string]struct {
		timeout, appliedAfter time.Duration
		attempts              int
		works                 bool
	}{
		"the last attempt succeeds": {25 * time.Second, 3 * time.Second, 2, true},
		"a short timeout":           {5 * time.Second, time.Second, 2, true},
		"there is only one more":    {25 * time.Second, time.Hour, 2, false},
		"a long timeout keeps it":   {100 * time.Second, 40 * time.Second, 3, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				applied, attempts := time.Now().Add(c.appliedAfter), 0
				account := Account{Backoff: 30 * time.Second, Engine: Engine{login: func(context.Context, Account, string) result {
					if attempts++; time.Now().Before(applied) {
						return wrongPassword
					}
					return success
				}}}
				ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
				defer cancel()
				assert.Equal(t, c.works, account.WaitAccepted(ctx, "password", nil) == nil)
				assert.Equal(t, c.attempts, attempts)
			})
		})
	}
}

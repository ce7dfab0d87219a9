package main

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestEveryVerdictIncludesWho(t *testing.T) {
	for name, c := range map[string]struct {
		seen Verdict
		err  error
	}{
		"clean":      {},
		"wrong":      {seen: Verdict{Wrong: []string{"a name"}}},
		"missing":    {seen: Verdict{Missing: []string{"a name"}}},
		"pending":    {seen: Verdict{Pending: 1}},
		"unreadable": {err: errors.New("connection refused")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				look := func() (Verdict, error) { return c.seen, c.err }
				v := awaitVerdict(t.Context(), time.Now().Add(time.Minute), look, func(v *Verdict) {
					v.Who.FromArchive++
					v.missing("a row of who")
				})
				assert.Equal(t, 1, v.Who.FromArchive)
				assert.Equal(t, c.seen.Wrong, v.Wrong)
				assert.Subset(t, v.Missing, append(c.seen.Missing, "a row of who"))
			})
		})
	}
}

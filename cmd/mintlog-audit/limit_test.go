package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

func TestWhoMaxRows(t *testing.T) {
	need.Time(t)
	var log strings.Builder
	e := auditlog.Write(auditlog.Mint(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), 0), 0, "ci", "update")
	for n := range 30_001 {
		e.ObjectRef.Name = fmt.Sprint("s-", n)
		fmt.Fprintf(&log, "%s\n", auditlog.Line(e, ""))
	}
	out, err := run(t, "who secret/* --log LOGS -o json", log.String())
	assert.NoError(t, err, "without the flag, there is no limit")
	assert.Equal(t, 30_001, strings.Count(out, `"secret":"s-`))
	assert.Equal(t, 1, strings.Count(out, "--max-rows"), "but there is one warning")
	out, err = run(t, "who secret/* --log LOGS --max-rows 30000", log.String())
	assert.ErrorContains(t, err, "more than 30000 rows; narrow the search")
	assert.NotContains(t, out, "s-1")
	assert.NotContains(t, out, "KiB")
	out, err = run(t, "who secret/s-1000* --log LOGS --max-rows 11", log.String())
	assert.NoError(t, err)
	assert.Contains(t, out, "s-10009")
	for _, arguments := range []string{"secret/* --max-rows -1", "orders.app --max-rows 1"} {
		_, err = run(t, "who --log LOGS "+arguments, "")
		assert.ErrorContains(t, err, "--max-rows")
	}
}

package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/cmd/internal/audit/who"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestWhoRefusesTooManyRows(t *testing.T) {
	var log strings.Builder
	e := auditlog.Write(auditlog.Mint(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), 0), 0, "ci", "update")
	for n := range who.MaxGroups + 1 {
		e.ObjectRef.Name = fmt.Sprint("s-", n)
		fmt.Fprintf(&log, "%s\n", auditlog.Line(e, ""))
	}
	out, err := run(t, "who secret/* --log LOGS", log.String())
	assert.ErrorContains(t, err, "more than 30000 rows; narrow the search")
	assert.NotContains(t, out, "s-1")
	out, err = run(t, "who secret/s-1000* --log LOGS", log.String())
	assert.NoError(t, err)
	assert.Contains(t, out, "s-10009")
}

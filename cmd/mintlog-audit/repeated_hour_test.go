package main

import (
	"io"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRepeatedHourWarning(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	local := time.Local
	time.Local = berlin
	t.Cleanup(func() { time.Local = local })

	var stderr strings.Builder
	c := command()
	c.SetOut(io.Discard)
	c.SetErr(&stderr)
	c.SetArgs([]string{"who", "secret/db", "--log=../../docs/sample-audit.log", "--since=2025-10-26 02:30"})
	require.NoError(t, c.ExecuteContext(t.Context()))
	assert.Contains(t, stderr.String(), `--since "2025-10-26 02:30" occurs twice`)
}

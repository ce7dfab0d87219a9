package main

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestWhoListsArchivedWatchesThatBeganBeforeTheRange(t *testing.T) {
	t.Setenv("KUBECONFIG", "/no/such/file")
	server, now := victorialogs.Start(t).URL, time.Now()
	watch := func(user string, began, ended time.Duration) map[string]any {
		record := victorialogs.CozystackRecord(now.Add(-began), "watch", "secrets", "", "db")
		record["objectRef"] = map[string]any{"apiVersion": "v1", "resource": "secrets", "namespace": "shop", "name": "db"}
		record["user_username"], record["stageTimestamp"] = user, now.Add(-ended).Format(time.RFC3339Nano)
		return record
	}
	victorialogs.InsertAsCozystack(t, server, watch("still-open", 50*time.Minute, time.Minute), watch("closed", 40*time.Minute, 30*time.Minute))

	var out strings.Builder
	c := command()
	c.SetOut(&out)
	c.SetErr(io.Discard)
	c.SetArgs([]string{"who", "secret/db", "-n", "shop", "--since=10m", "-o", "json", "--victorialogs=" + server})
	require.NoError(t, c.ExecuteContext(t.Context()))
	assert.Contains(t, out.String(), `"who":"still-open"`)
	assert.NotContains(t, out.String(), `"who":"closed"`)
}

package victorialogs

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// Joined returns the lines that the long query in deploy/queries makes of raw rows, newest first, as if the log were
// complete. namespaces and credentials are regular expressions.
func Joined(t require.TestingT, server, namespaces, credentials string) (lines []string) {
	root, err := process.Root()
	require.NoError(t, err)
	text, err := os.ReadFile(filepath.Join(root, "deploy", "queries", "changes-to-one-credential.logsql"))
	require.NoError(t, err)
	query := strings.NewReplacer("tenant-acme", namespaces, `postgres-orders\.app`, credentials, "offset 2m", "offset 0s").Replace(string(text))
	for _, row := range Rows(t, server, query) {
		lines = append(lines, row["_msg"])
	}
	return lines
}

// ChangeRows returns the change rows that a LogsQL filter selects, newest first, without those that were corrected.
func ChangeRows(t require.TestingT, server, filter string) []map[string]string {
	return Rows(t, server, `{log_source="mintlog_change"} `+filter+
		" | last 1 by (revision) partition by (change_id) | math _time as position | sort by (position desc) | delete position")
}

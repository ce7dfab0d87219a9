package victorialogs

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/sandbox/process"
)

// Who is what the panel "who" of the Grafana dashboard shows of namespaces and credentials, each a regular expression as
// Grafana makes one of a variable: newest first.
func Who(t require.TestingT, server, namespaces, credentials string) []string {
	return Panel(t, server, map[string]string{"namespace": namespaces, "credential": credentials})
}

// WhoSettled is Who for a log that is known to be complete.
func WhoSettled(t require.TestingT, server, namespaces, credentials string) []string {
	return Panel(t, server, map[string]string{"namespace": namespaces, "credential": credentials, "deadline": "0s"})
}

// Panel is Who with any of the dashboard's variables set.
func Panel(t require.TestingT, server string, variables map[string]string) []string {
	root, err := process.Root()
	require.NoError(t, err)
	text, err := os.ReadFile(filepath.Join(root, "deploy", "dashboards", "mintlog", "credentials.json"))
	require.NoError(t, err)
	var board struct {
		Panels []struct {
			Type    string
			Targets []struct{ Expr string }
		}
	}
	require.NoError(t, json.Unmarshal(text, &board))
	query := ""
	for _, p := range board.Panels {
		if p.Type == "logs" {
			query = p.Targets[0].Expr
		}
	}
	for name, fallback := range map[string]string{"cluster": "root-cluster", "namespace": ".*", "credential": ".*", "mintlog": "mintlog", "deadline": "2m"} {
		value := cmp.Or(variables[name], fallback)
		query = strings.NewReplacer("${"+name+":regex}", value, "${"+name+":raw}", value).Replace(query)
	}
	require.NotRegexp(t, regexp.MustCompile(`\$\{`), query)
	var shown []string
	for _, row := range Rows(t, server, query) {
		shown = append(shown, row["_msg"])
	}
	return shown
}

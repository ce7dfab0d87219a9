package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

func TestHelpPutsPeopleFirst(t *testing.T) {
	help, err := output(t, "--help")
	require.NoError(t, err)
	assert.Regexp(t, `(?s)\n  who .*\n  doctor .*\n  help .*\n\nFlags:.*mintlog components`, help)
	assert.NotContains(t, help, "stream-server")
	components, err := output(t, "help", "components")
	require.NoError(t, err)
	assert.Regexp(t, `(?s)^Server Components.*\n  all .*\n  stream-server `, components)
	assert.NotContains(t, help, "Additional Commands")
	assert.ErrorContains(t, run(t, "mint", "postgres-orders.app"), "kubectl credentials mint postgres-orders.app")
}

func TestFlagGroups(t *testing.T) {
	help, err := output(t, "who", "--help")
	require.NoError(t, err)
	assert.Regexp(t, `(?s)\nFlags:\n  -n, --namespace .*--since .*--help .*\nKubernetes flags:\n +--context .*\nVictoriaLogs flags:.*\nSignature flags:`, help)
}

func TestMistypedCommandLineAdvice(t *testing.T) {
	for line, advice := range map[string]string{
		"list":                 "\n  kubectl credentials list",
		"history orders.app":   "\n  kubectl credentials history",
		"adopt cluster/orders": "\n  kubectl credentials adopt",
		"docter":               "Did you mean this?\n  doctor",
		"who --user jane":      "use --by",
		"who -A":               "searches all namespaces",
		"who --all-namespaces": "searches all namespaces",
	} {
		t.Run(line, func(t *testing.T) {
			args := strings.Fields(line)
			err := pointToPlugin(run(t, args...), args)
			require.Error(t, err)
			assert.Contains(t, cli.ErrorText(err), advice)
		})
	}
}

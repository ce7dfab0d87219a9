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
	assert.Regexp(t, `(?s)\n  who .*\n  doctor .*\n  help .*Server Components.*\n  all .*\n\nFlags:`, help)
	assert.NotContains(t, help, "Additional Commands")
	assert.ErrorContains(t, run(t, "mint", "postgres-orders.app"), "kubectl credentials mint postgres-orders.app")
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

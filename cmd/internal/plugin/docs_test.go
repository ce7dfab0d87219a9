package plugin

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestThePageHasTheExitCodesOfTheHelp(t *testing.T) {
	text, err := os.ReadFile("../../../docs/reference/kubectl-plugin.md")
	require.NoError(t, err)
	page := string(text)
	for _, line := range strings.Split(exitCodes, "\n") {
		if code := regexp.MustCompile(`^  (\d)  (.+)$`).FindStringSubmatch(line); code != nil {
			assert.Contains(t, strings.ReplaceAll(page, "`", ""), "\n| "+code[1]+" | "+code[2]+" |\n")
		}
	}
}

func TestUnderTheNameOfTheCompleterTheProgramCompletes(t *testing.T) {
	f := func(want []string, line ...string) {
		t.Helper()
		assert.Equal(t, want, arguments(line))
	}
	f([]string{"mint", "x"}, "/usr/bin/kubectl-credentials", "mint", "x")
	f([]string{"__complete", "mint", ""}, "/usr/bin/kubectl_complete-credentials", "mint", "")
	f([]string{}, "kubectl-credentials")

	s := newServer(t)
	s.answers["GET "+collection] = sends(200, credentials())
	assert.Equal(t, "postgres-orders.app\npostgres-orders.report-reader\n:4\n", s.command(t, "__complete", "wait", "").out)
	assert.Equal(t, "dotenv\nenv\njson\nnetrc\npgpass\nsecret\nuri\n:4\n", s.command(t, "__complete", "mint", "x", "-o", "").out)
	assert.Contains(t, s.command(t, "completion", "bash").out, "complete")
}

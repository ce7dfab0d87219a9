package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/postgres"
)

func TestReadmeQuotesTheDemo(t *testing.T) {
	need.Extended(t)
	need.Sandbox(t)
	postgres.Need(t)
	readme, err := os.ReadFile("../../README.md")
	require.NoError(t, err)
	excerpt := regexp.MustCompile("(?s)From `make demo`.*?```text\n(.*?)```").FindSubmatch(readme)
	require.NotNil(t, excerpt)

	var out strings.Builder
	require.NoError(t, tell(t.Context(), &out), out.String())

	rest := out.String()
	for line := range strings.Lines(string(excerpt[1])) {
		found := patternOf(line).FindStringIndex(rest)
		require.NotNil(t, found, "the rest of the demo lacks %q:\n%s", line, rest)
		rest = rest[found[1]:]
	}
}

// patternOf allows other times, query counts and column widths, and any text in place of an ellipsis.
func patternOf(line string) *regexp.Regexp {
	pattern := regexp.QuoteMeta(strings.Join(strings.Fields(line), " "))
	pattern = regexp.MustCompile(`\d\d+`).ReplaceAllLiteralString(pattern, `\d+`)
	return regexp.MustCompile(strings.NewReplacer(" ", " +", "…", ".*").Replace(pattern))
}

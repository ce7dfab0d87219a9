// Package reference renders the generated pages of the manual and checks that the committed ones are current.
// "make generate" runs the tests named TestGenerated… with MINTLOG_GENERATE=1, which makes them write instead of compare.
package reference

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// Check compares a file, given by its path in the repository, with its generated content.
func Check(t testing.TB, path, want string) {
	t.Helper()
	file, got := read(t, path)
	if os.Getenv("MINTLOG_GENERATE") != "" && got != want {
		require.NoError(t, os.WriteFile(file, []byte(want), 0o644))
		return
	}
	assert.Equal(t, want, got, "%s is out of date: run make generate", path)
}

// CheckSection is Check for the text between two markers of a page that also has handwritten text.
func CheckSection(t testing.TB, path, name, want string) {
	t.Helper()
	begin, end := "<!-- begin generated: "+name+" -->\n", "<!-- end generated -->\n"
	_, page := read(t, path)
	before, rest, _ := strings.Cut(page, begin)
	_, after, found := strings.Cut(rest, end)
	require.True(t, found, "%s has no generated section %q", path, name)
	Check(t, path, before+begin+"\n"+strings.TrimSpace(want)+"\n\n"+end+after)
}

func read(t testing.TB, path string) (file, content string) {
	t.Helper()
	root, err := process.Root()
	require.NoError(t, err)
	file = filepath.Join(root, path)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return file, string(text)
}

// Header renders the first two lines of a Markdown table.
func Header(titles ...string) string {
	return Row(titles...) + strings.Repeat("|---", len(titles)) + "|\n"
}

// Row renders one line of a Markdown table.
func Row(cells ...string) string {
	var row strings.Builder
	for _, cell := range cells {
		spans := strings.Split(strings.Join(strings.Fields(cell), " "), "`")
		for i := 0; i < len(spans); i += 2 { // outside code spans, <name> would be read as HTML
			spans[i] = strings.ReplaceAll(spans[i], "<", "&lt;")
		}
		row.WriteString("| " + strings.ReplaceAll(strings.Join(spans, "`"), "|", `\|`) + " ")
	}
	return row.String() + "|\n"
}

// Code renders text as a code span. Empty text stays empty.
func Code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}

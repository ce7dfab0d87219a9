//go:build cluster

package rotation

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// shellCommand matches a line with its continuation lines or its here-document.
const shellCommand = `(.*<<'?EOF'?\n(?s:.*?)\nEOF|(?:.*[\\|]\n)*.+)`

var (
	fencedBlock     = regexp.MustCompile("(?ms)^( *)```(\\w*)\n(.*?)^ *```")
	inlineCommand   = regexp.MustCompile("`((?:kubectl|mintlog|helm) [^`\n]+)`")
	commandPatterns = map[string]*regexp.Regexp{
		"sh":      regexp.MustCompile(`(?m)^` + shellCommand),
		"console": regexp.MustCompile(`(?m)^\$ ` + shellCommand),
	}
)

// A guide is the name of a page in docs/guides. Its code is found by content, so that the page can be rearranged.
type guide string

func (g guide) path() string { return filepath.Join("../../../../docs/guides", string(g)+".md") }

func (g guide) text(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(g.path())
	require.NoError(t, err)
	return string(text)
}

// blocks returns the fenced blocks of a language, without the indentation of a list.
func (g guide) blocks(t *testing.T, language string) (blocks []string) {
	t.Helper()
	for _, match := range fencedBlock.FindAllStringSubmatch(g.text(t), -1) {
		if match[2] == language {
			blocks = append(blocks, strings.TrimSpace(strings.ReplaceAll(match[3], "\n"+match[1], "\n")))
		}
	}
	return blocks
}

// block returns the shortest block of a language that contains the substring.
func (g guide) block(t *testing.T, language, substring string) string {
	t.Helper()
	return g.shortest(t, g.blocks(t, language), substring)
}

// command returns the shortest command that contains the substring, from a block or from inline code.
func (g guide) command(t *testing.T, substring string) string {
	t.Helper()
	matches := inlineCommand.FindAllStringSubmatch(g.text(t), -1)
	for _, language := range []string{"sh", "console"} {
		for _, block := range g.blocks(t, language) {
			matches = append(matches, commandPatterns[language].FindAllStringSubmatch(block, -1)...)
		}
	}
	var commands []string
	for _, match := range matches {
		commands = append(commands, match[1])
	}
	return g.shortest(t, commands, substring)
}

func (g guide) shortest(t *testing.T, candidates []string, substring string) string {
	t.Helper()
	candidates = slices.DeleteFunc(candidates, func(code string) bool { return !strings.Contains(code, substring) })
	require.NotEmpty(t, candidates, "docs/guides/%s.md has no code with %q", g, substring)
	return slices.MinFunc(candidates, func(a, b string) int { return len(a) - len(b) })
}

// replace adapts a guide's example, given pairs of old and new text. Each old text must occur.
func replace(t *testing.T, example string, pairs ...string) string {
	t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		require.Contains(t, example, pair[0])
	}
	return strings.NewReplacer(pairs...).Replace(example)
}

package docs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAPagesCommandsAreReadAsAReaderDoes(t *testing.T) {
	page := strings.ReplaceAll(`
text
'''console
$ one   # why
out
…
$ two |
    three \
    four
$ cat <<'END'
'''
$ not a command
END
shown
'''
- a list

  '''console
  $ five
  indented
  '''

'''yaml
$ no: command
'''
'''sh
apart --from all
'''
`, "'''", "```")
	assert.Equal(t, []step{
		{line: 4, command: "one   # why", output: []string{"out", "…"}},
		{line: 7, command: "two |\n    three \\\n    four"},
		{line: 10, command: "cat <<'END'\n```\n$ not a command\nEND", output: []string{"shown"}},
		{line: 19, command: "five", output: []string{"indented"}},
		{line: 26, command: "apart --from all\n", apart: true},
	}, steps(page))
}

func TestNoPasswordStandsInWhatATestSays(t *testing.T) {
	assert.Equal(t, "pw … end\n", redacted("pw "+strings.Repeat("aB3", 11)+" end\n"))
}

package docs

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/wait"
)

// A variation is a part of an output that differs between runs.
type variation struct {
	commands, text *regexp.Regexp
	replacement    string
}

func varies(commands, text, replacement string) variation {
	return variation{regexp.MustCompile(commands), regexp.MustCompile(text), replacement}
}

// variations are applied in order, to the page and to the real output.
var variations = []variation{
	varies(``, `(?m)^[ \t]+|[ \t]+$`, ""),
	varies(``, `[ \t]+`, " "),
	varies(`^helm`, `LAST DEPLOYED: .*`, "LAST DEPLOYED"),
	varies(``, `\b(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d(:\d\d(\.\d+)?)?Z?`, "<time>"),
	varies(``, `\b\d{4}-\d\d-\d\d\b`, "<date>"),
	varies(``, `\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b|\b[A-Za-z0-9]{32}\b|\b[0-9a-f]{8,}\b`, "<random>"),
	varies(``, `\b(\d+(\.\d+)?(ms|s|m))+\b`, "<duration>"),
	varies(`^mintlog doctor`, `mint:\d+`, "mint:<port>"),
	varies(`^kubectl apply`, `(?m) (created|configured|unchanged)$`, " applied"), // other tests apply the same examples
	varies(`^kubectl delete`, ` from \S+ namespace`, ""),                         // since kubectl 1.34
	varies(`^grep -c jane`, `^[1-9]\d*`, "<count>"),
	varies(`^mintlog doctor`, `(?m)^histories (OK|SKIPPED) .*`, "histories"),                            // skipped until a mint is two minutes old
	varies(`^mintlog verify`, `(?m)^\d+ change.*\n`, ""),                                                // some change rows take as long
	varies(`^mintlog verify`, `(?m)(^- the export covers only part of this day.*\n)+`, "<partial day>"), // depends on where batches begin
	varies(`^mintlog exposure`, `[\d,]+ lines`, "<count> lines"),
	varies(`^mintlog (doctor|verify)`, `\b[1-9]\d* `, "<count> "),
}

func mask(command, output string) string {
	for _, v := range variations {
		if v.commands.MatchString(command) {
			output = v.text.ReplaceAllString(output, v.replacement)
		}
	}
	return strings.TrimSpace(output)
}

// A recording is a command of a page with its real output.
type recording struct {
	step
	printed string
}

// settledOutput runs a command for a recording. There is no expected output to wait for, so a command that only reads is
// repeated until its output has stopped changing.
func (s *shell) settledOutput(t *testing.T, command string) string {
	t.Helper()
	const settlingTime = 3 * time.Second
	printed, code, err := s.run(command)
	if looking.MatchString(command) {
		changed := time.Now()
		wait.True(t, func() bool {
			previous := printed
			printed, code, err = s.run(command)
			if mask(command, printed) != mask(command, previous) {
				changed = time.Now()
			}
			return time.Since(changed) > settlingTime
		}, "the output of %s keeps changing", command)
	}
	require.NoError(t, err)
	require.Zero(t, code, "%s: %s", command, redacted(printed))
	return printed
}

// withOutputs returns a page in which each recording replaces the output below its command.
func withOutputs(page string, recordings []recording) string {
	lines := strings.Split(page, "\n")
	for _, r := range slices.Backward(recordings) {
		indent, _, _ := strings.Cut(lines[r.line-1], "$")
		var output []string
		for line := range strings.Lines(r.printed) {
			output = append(output, strings.TrimRight(indent+line, " \n"))
		}
		start := r.line + strings.Count(r.command, "\n")
		lines = slices.Replace(lines, start, start+len(r.output), output...)
	}
	return strings.Join(lines, "\n")
}

func TestOutputMask(t *testing.T) {
	for name, c := range map[string]struct {
		shown, printed string
		matches        bool
	}{
		"column widths":       {"NAME  BY", "NAME      BY\n", true},
		"times, ages and IDs": {"3s 2026-03-01T10:00:00Z 0f3a77c1", "1m2s 2026-04-02T11:30:00Z 9b2c01de", true},
		"counts":              {"12 rows", "40 rows", true},
		"a count of zero":     {"12 rows", "0 rows", false},
		"another user":        {"new password  jane", "new password  olga", false},
		"another result":      {"Result: intact", "Result: cannot tell", false},
		"another exit status": {"exit status 1", "exit status 2", false},
		"an extra line":       {"NAME", "NAME\nmore", false},
		"an ellipsis":         {"…", "anything", false},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, c.matches, mask("mintlog verify", c.shown) == mask("mintlog verify", c.printed))
		})
	}
}

func TestOutputRecording(t *testing.T) {
	const page = "1. Run:\n\n   ```console\n   $ one |\n     two\n   old\n   $ three\n   ```\n"
	commands := steps(page)
	assert.Equal(t, "1. Run:\n\n   ```console\n   $ one |\n     two\n   a\n\n   b\n   $ three\n   c\n   ```\n",
		withOutputs(page, []recording{{commands[0], "a\n\nb\n"}, {commands[1], "c\n"}}))
}

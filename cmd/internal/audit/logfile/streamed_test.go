package logfile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// A log that is reported as complete has lost no event. A line break between two tokens of an event loses nothing, so either
// result is right for it.
func TestReadStreamedReportsALostEvent(t *testing.T) {
	damages := map[string]func(line string, at int) string{
		"cut":   func(line string, at int) string { return line[:at] },
		"split": func(line string, at int) string { return line[:at] + "\n" + line[at:] },
	}
	for name, damage := range damages {
		for _, mints := range []int{4, 200} { // only the start of a file decides its format
			t.Run(fmt.Sprintf("%s, among %d", name, mints), func(t *testing.T) {
				lines := auditlog.Lines(auditlog.Mints(time.Now(), 0, mints)...)
				damaged := len(lines) - 2
				line := lines[damaged]
				for at := strings.Index(line, `"verb"`); at < len(line); at += 3 {
					changed := slices.Clone(lines)
					changed[damaged] = damage(line, at)
					events, incomplete := readStreamed(t, changed)
					if incomplete == nil {
						require.Equal(t, len(lines), events, "the line is %q", changed[damaged])
					}
				}
			})
		}
	}
}

func readStreamed(t *testing.T, lines []string) (events int, incomplete error) {
	path := filepath.Join(t.TempDir(), "audit.log")
	require.NoError(t, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600))
	source := &Source{Paths: []string{path}, Warn: func(string, ...any) {}}
	require.NoError(t, source.ReadStreamed(t.Context(), func(event.Event) { events++ }))
	return events, source.Logs.Incomplete
}

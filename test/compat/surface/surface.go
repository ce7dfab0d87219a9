// Package surface reads what each release offered to scripts and manifests, from test/compat/testdata/*/surface.txt.
// A line is a kind (a binary's name, "value", "metric", ...) and an item. An item is a name, "name=value" for a value that
// must be accepted, or "name default=value".
package surface

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// Files returns the files of all releases that match a pattern such as "accounts.conf".
func Files(t testing.TB, pattern string) []string {
	t.Helper()
	root, err := process.Root()
	require.NoError(t, err)
	files, err := filepath.Glob(filepath.Join(root, "test", "compat", "testdata", "*", pattern))
	require.NoError(t, err)
	require.NotEmpty(t, files, pattern)
	return files
}

// Released returns the items of all releases by kind. Where two releases had different defaults, the later one counts.
func Released(t testing.TB) map[string][]string {
	t.Helper()
	items := map[string][]string{}
	for _, file := range Files(t, "surface.txt") {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			kind, item, _ := strings.Cut(strings.TrimSpace(line), " ")
			name, _, hasDefault := strings.Cut(item, " default=")
			items[kind] = append(slices.DeleteFunc(items[kind], func(earlier string) bool {
				return earlier == item || hasDefault && strings.HasPrefix(earlier, name+" default=")
			}), item)
		}
	}
	return items
}

// Check fails the test for each released item of a kind that is no longer offered.
func Check(t testing.TB, kind string, offered func(item string) bool) {
	t.Helper()
	items := Released(t)[kind]
	require.NotEmpty(t, items, kind)
	for _, item := range items {
		if !offered(item) {
			t.Errorf("no longer accepted: %s %s", kind, item)
		}
	}
}

// detectedDefaults matches the flags that had a fixed default in 0.1.0, and whose value 0.2.0 derived from the
// installation instead. They override what is detected, so they have no default of their own.
var detectedDefaults = regexp.MustCompile(`^((doctor|enroll|enrolled|unenroll) --(namespace|\w+-service-account)|doctor --(retention|serving-secret|timeout)|who --mint-user)$`)

// CheckCommands checks a binary's commands, flags and defaults, including hidden ones. Some commands validate a flag's
// value only when they run, so accepts is asked about each released value that parses.
func CheckCommands(t testing.TB, binary string, newRoot func() *cobra.Command, accepts func(path []string, flag, value string) bool) {
	t.Helper()
	Check(t, binary, func(item string) bool {
		item, wantDefault, hasDefault := strings.Cut(item, " default=")
		path, option, hasFlag := strings.Cut(" "+item, " -")
		root := newRoot()
		root.InitDefaultCompletionCmd()
		root.InitDefaultVersionFlag()
		command, rest, err := root.Find(strings.Fields(path))
		if found := err == nil && len(rest) == 0; !found || !hasFlag {
			return found
		}
		name, value, hasValue := strings.Cut("-"+option, "=")
		switch flag := lookUp(command, name); {
		case flag == nil:
			return false
		case hasDefault && detectedDefaults.MatchString(item):
			return true
		case hasDefault:
			return strings.EqualFold(flag.DefValue, wantDefault)
		case hasValue:
			return flag.Value.Set(value) == nil && accepts(strings.Fields(path), name, value)
		}
		return true
	})
}

func lookUp(command *cobra.Command, option string) *pflag.Flag {
	command.InheritedFlags() // merges the parents' flags into Flags
	if name, long := strings.CutPrefix(option, "--"); long {
		return command.Flags().Lookup(name)
	}
	return command.Flags().ShorthandLookup(option[1:])
}

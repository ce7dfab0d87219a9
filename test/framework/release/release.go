// Package release provides the programs of earlier releases to tests that compare them with the current ones.
package release

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// A Release is a published version.
type Release struct{ Version, Commit string }

var published = []Release{{"0.4.0", "bec6010"}, {"0.5.0", "c2f4b0c"}, {"0.6.0", "818479cc"}, {"0.7.0", "dc76ef42"}}

// Since returns a release and all later ones.
func Since(version string) []Release {
	for i, r := range published {
		if r.Version == version {
			return published[i:]
		}
	}
	panic("there is no release " + version)
}

// Latest returns the newest release.
func Latest() Release { return published[len(published)-1] }

// Program returns the path of one of the release's programs. It is taken from $MINTLOG_RELEASES/VERSION/bin, or else built
// from the git history. That build uses the current dependencies, because older ones would take minutes to compile.
func (r Release) Program(t *testing.T, name string) string {
	t.Helper()
	need.Extended(t)
	if releases := os.Getenv("MINTLOG_RELEASES"); releases != "" {
		program := filepath.Join(releases, r.Version, "bin", name)
		require.FileExists(t, program)
		return program
	}
	return r.build(t, "cmd/"+name, nil)
}

// Driver builds a main package of the current tree, given by its path in the module, against the release's Go API.
// It always needs the git history.
func (r Release) Driver(t *testing.T, directory string) string {
	t.Helper()
	need.Extended(t)
	return r.build(t, "driver", func(source string) []string { return []string{"cp", "-r", directory, filepath.Join(source, "driver")} })
}

// build compiles a package in the release's source. prepare, if not nil, returns a command to run before.
func (r Release) build(t *testing.T, directory string, prepare func(source string) []string) string {
	t.Helper()
	need.Command(t, "the history is needed: run git fetch --unshallow", "git", "cat-file", "-e", r.Commit)
	root, err := process.Root()
	require.NoError(t, err)
	source := t.TempDir()
	archive, program := filepath.Join(source, "source.tar"), filepath.Join(t.TempDir(), filepath.Base(directory))
	lines := [][]string{
		{"git", "archive", "--output", archive, r.Commit, ":!test", ":!docs"},
		{"tar", "-xf", archive, "-C", source},
		{"cp", "go.mod", "go.sum", source},
	}
	if prepare != nil {
		lines = append(lines, prepare(source))
	}
	lines = append(lines, []string{"go", "-C", source, "build", "-mod=mod", "-trimpath", "-buildvcs=false", "-o", program, "./" + directory})
	for _, line := range lines {
		command := exec.CommandContext(t.Context(), line[0], line[1:]...)
		command.Dir = root
		output, err := command.CombinedOutput()
		require.NoError(t, err, "%s: %s", command, output)
	}
	return program
}

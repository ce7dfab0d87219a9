package tools

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMarkDeferred(t *testing.T) {
	const module = "github.com/mintlog/mintlog/"
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	list := filepath.Join(t.TempDir(), "deferred")
	deferred := "ROOT/whole\t\nROOT/some\tTestA\nROOT/some\tTestA\nROOT/some\tTestB\nROOT/none/below\t\n"
	require.NoError(t, os.WriteFile(list, []byte(strings.ReplaceAll(deferred, "ROOT", root)), 0o600))
	for name, c := range map[string]struct{ line, want string }{
		"a whole package":     {"ok  \t" + module + "whole\t0.1s", "deferred\t" + module + "whole\t[no test ran]"},
		"some tests":          {"ok  \t" + module + "some\t2s", "deferred\t" + module + "some\t2s\t[tests left to make test-all: 2; no other failed]"},
		"no test":             {"ok  \t" + module + "none\t2s", "ok  \t" + module + "none\t2s"},
		"a failure":           {"FAIL\t" + module + "some\t2s", "FAIL\t" + module + "some\t2s"},
		"a failure's message": {`    a_test.go:1: \n * "`, `    a_test.go:1: \n * "`},
		"an empty line":       {"", ""},
	} {
		t.Run(name, func(t *testing.T) {
			command := exec.CommandContext(t.Context(), "./mark-deferred.sh", list)
			command.Stdin = strings.NewReader(c.line + "\n")
			output, err := command.CombinedOutput()
			require.NoError(t, err, "%s", output)
			assert.Equal(t, c.want+"\n", string(output))
		})
	}
}

func TestClusterScript(t *testing.T) {
	t.Run("lists the tests of both packages, and no recorder", func(t *testing.T) {
		output, err := exec.CommandContext(t.Context(), "./cluster.sh", "list").Output()
		require.NoError(t, err)
		names := strings.Fields(string(output))
		assert.Subset(t, names, []string{"NodeFailures", "RotationUnderAClient"})
		assert.NotContains(t, names, "RecordAdoption")
	})
	t.Run("refuses a name that would run nothing", func(t *testing.T) {
		output, err := exec.CommandContext(t.Context(), "./cluster.sh", "run", "Rotation").CombinedOutput()
		require.Error(t, err)
		assert.Contains(t, string(output), "TEST must be one of:\n")
	})
}

// A dependency that needs a newer Go raises the go directive of each module that is updated to it.
func TestModulesBuildWithTheDocumentedGo(t *testing.T) {
	var files []string
	for _, pattern := range []string{"../../go.mod", "../../cmd/*/go.mod", "../../deploy/*/go.mod", "../../deploy/*/*/go.mod", "*/go.mod"} {
		found, err := filepath.Glob(pattern)
		require.NoError(t, err)
		require.NotEmpty(t, found, pattern)
		files = append(files, found...)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.Regexp(t, `(?m)^go 1\.2[0-6](\.\d+)?$`, string(text), "%s must not need Go 1.27: ignore that update in .github/dependabot.yml", file)
		assert.NotContains(t, string(text), "\ntoolchain ", file)
	}
}

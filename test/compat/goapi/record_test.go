//go:build record

package goapi_test

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/compat/goapi"
)

var release = flag.String("release", "", "VERSION=COMMIT of the release to record")

// TestRecordGoAPI writes testdata/<release>/api.go.txt with what earlier releases lack. See ../README.md.
func TestRecordGoAPI(t *testing.T) {
	version, commit, ok := strings.Cut(*release, "=")
	require.True(t, ok, "-release is required")
	source := t.TempDir()
	extract := exec.CommandContext(t.Context(), "bash", "-o", "pipefail", "-c", `git archive "$0" -- . ':!test' ':!deploy/examples' ':!*/internal/*test/*' | tar -xC "$1"`, commit, source)
	extract.Dir = repository
	printed, err := extract.CombinedOutput()
	require.NoError(t, err, "%s", printed)
	packages, err := goapi.Load(t.Context(), source)
	require.NoError(t, err)

	target := filepath.Join(fixtures, version, apiFile)
	recorded, err := filepath.Glob(filepath.Join(fixtures, "*", apiFile))
	require.NoError(t, err)
	var others strings.Builder
	for _, file := range recorded {
		if file != target {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			others.Write(text)
		}
	}
	api := goapi.Of(packages)
	t.Logf("other modules cannot write down the types of:\n%s", strings.Join(api.Unnameable, "\n"))
	require.NoError(t, os.MkdirAll(filepath.Dir(target), 0o755))
	require.NoError(t, os.WriteFile(target, []byte(api.Source(others.String())), 0o644))
}

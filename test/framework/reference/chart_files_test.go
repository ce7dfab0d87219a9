package reference

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestGeneratedChartFiles(t *testing.T) {
	const chart = "../../../deploy/chart"
	committed, fresh := filepath.Join(chart, "mintlog", "files"), t.TempDir()
	copyFiles := func(arguments ...string) {
		out, err := exec.CommandContext(t.Context(), filepath.Join(chart, "copy-files.sh"), arguments...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	if os.Getenv("MINTLOG_GENERATE") != "" {
		copyFiles()
	}
	copyFiles(fresh)
	assert.Equal(t, regularFiles(t, fresh), regularFiles(t, committed), "the chart's files/ is out of date: run deploy/chart/copy-files.sh")
	assert.NotEmpty(t, regularFiles(t, filepath.Join(chart, "mintlog")))
}

// regularFiles returns the contents of a directory tree by path. It fails on a symbolic link, which Flux would omit.
func regularFiles(t *testing.T, directory string) map[string]string {
	files, tree := map[string]string{}, os.DirFS(directory)
	require.NoError(t, fs.WalkDir(tree, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		assert.True(t, entry.Type().IsRegular(), "%s must be a regular file", path)
		text, err := fs.ReadFile(tree, path)
		files[path] = string(text)
		return err
	}))
	return files
}

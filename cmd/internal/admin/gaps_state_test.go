package admin

import (
	"archive/zip"
	"crypto/sha256"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/stream"
)

func TestGapsLeavesTheStateDirectoryUnchanged(t *testing.T) {
	stored, err := zip.OpenReader("../../../test/compat/testdata/0.1.0/stored.zip")
	require.NoError(t, err)
	defer stored.Close()
	fixture, err := fs.Sub(stored, "state")
	require.NoError(t, err)
	state, missing := t.TempDir(), filepath.Join(t.TempDir(), "missing")
	require.NoError(t, os.CopyFS(state, fixture))
	content := func() map[string][sha256.Size]byte {
		files := map[string][sha256.Size]byte{}
		require.NoError(t, filepath.WalkDir(state, func(path string, _ fs.DirEntry, err error) error {
			data, _ := os.ReadFile(path) // nothing for a directory
			files[path] = sha256.Sum256(data)
			return err
		}))
		return files
	}
	before := content()
	for name, temporary := range map[string]string{"with a temporary directory": t.TempDir(), "without one": missing} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("TMPDIR", temporary)
			out, err := program.Output(t, "gaps", "--state="+state)
			require.NoError(t, err)
			assert.Contains(t, out, "\nOpen ")
			assert.True(t, assert.ObjectsAreEqual(before, content()), "the state directory has changed")
		})
	}
	t.Run("in use", func(t *testing.T) {
		s, err := stream.Open(t.Context(), stream.Options{Directory: filepath.Join(state, "stream")})
		require.NoError(t, err)
		defer s.Close()
		assert.ErrorContains(t, program.Run(t, "gaps", "--state="+state), "is mintlog all running?")
	})
}

func TestGapsAcceptRequiresAReason(t *testing.T) {
	for _, reason := range []string{"", " ", strings.Repeat("x", maxAcceptReason+1), "\xff"} {
		assert.ErrorContains(t, program.Run(t, "gaps", "accept", "3f9c0a71d2e4", "--reason="+reason), "--reason")
	}
}

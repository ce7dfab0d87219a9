package webhook

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTheNewestItemsAreKeptWithinTheLimitAndNothingElseIsTouched(t *testing.T) {
	directory := filepath.Join(t.TempDir(), "made", "aside")
	a, err := openAside(directory, 30)
	require.NoError(t, err)
	theirs := filepath.Join(directory, "notes")
	require.NoError(t, os.WriteFile(theirs, []byte(strings.Repeat("theirs", 10)), 0o600))
	for i := range 5 {
		files, err := filepath.Glob(filepath.Join(directory, "*"))
		require.NoError(t, err)
		for _, file := range files {
			info, err := os.Stat(file)
			require.NoError(t, err)
			require.NoError(t, os.Chtimes(file, time.Time{}, info.ModTime().Add(-time.Hour)))
		}
		for range 2 { // as a batch comes that is delivered again
			require.NoError(t, a.keep("cp-1", "malformed", fmt.Appendf(nil, "item %d...", i)))
		}
	}
	var kept []string
	entries, err := os.ReadDir(directory)
	require.NoError(t, err)
	for _, entry := range entries {
		content, err := os.ReadFile(filepath.Join(directory, entry.Name()))
		require.NoError(t, err)
		kept = append(kept, string(content))
	}
	require.ElementsMatch(t, []string{strings.Repeat("theirs", 10), "item 2...", "item 3...", "item 4..."}, kept)
	info, err := os.Stat(directory)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o700), info.Mode().Perm())
}

func TestAFullDiskIsAnErrorOfKeepingAlone(t *testing.T) {
	b := newBench(t)
	b.start()
	require.NoError(t, os.RemoveAll(b.options.SetAside))
	require.Equal(t, 200, b.post(listOf(`"x.account"`, mintItem("1"))).status)
	require.Equal(t, []string{"1"}, b.published.ids())
	require.Contains(t, b.log.String(), "Cannot write to the set-aside directory")
}

//go:build unix

package logfile

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTruncationOfAMappedFileIsAnError(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	defer file.Close()
	require.NoError(t, file.Truncate(1<<20))
	mapped, err := withMapped(file, 1, 1<<20, func(text []byte) error {
		require.NoError(t, file.Truncate(0)) // as logrotate's copytruncate does
		return fmt.Errorf("found a line break at %d", bytes.IndexByte(text, '\n'))
	})
	require.True(t, mapped)
	require.ErrorContains(t, err, "truncated")
}

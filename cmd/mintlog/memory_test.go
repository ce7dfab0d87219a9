package main

import (
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheProcessKeepsWithinTheMemoryOfItsContainer(t *testing.T) {
	t.Cleanup(func() { debug.SetMemoryLimit(math.MaxInt64) })
	cgroup := filepath.Join(t.TempDir(), "memory.max")
	f := func(text string, want int64) {
		t.Helper()
		debug.SetMemoryLimit(math.MaxInt64)
		require.NoError(t, os.WriteFile(cgroup, []byte(text), 0o600))
		keepWithin(cgroup)
		assert.Equal(t, want, debug.SetMemoryLimit(-1))
	}
	f("1073741820\n", 966367638)
	f("max\n", math.MaxInt64)
	t.Setenv("GOMEMLIMIT", "1GiB")
	f("1073741820\n", math.MaxInt64)
}

func TestMemoryLimitOfEachCgroupVersion(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	for version, file := range map[string]string{"v2": "memory.max", "v1": "memory/memory.limit_in_bytes"} {
		t.Run(version, func(t *testing.T) {
			defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
			root := t.TempDir()
			require.NoError(t, os.Mkdir(filepath.Join(root, "memory"), 0o700))
			require.NoError(t, os.WriteFile(filepath.Join(root, file), []byte("1000000000\n"), 0o600))
			keepWithinCgroup(root)
			assert.EqualValues(t, 900_000_000, debug.SetMemoryLimit(-1))
		})
	}
}

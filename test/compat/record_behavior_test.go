//go:build record

package compat_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/compat/behavior"
)

// TestRecordBehavior writes testdata/<release>/behavior.yaml with a release's own binaries. See README.md.
func TestRecordBehavior(t *testing.T) {
	release, binary, ok := strings.Cut(*releases, "=")
	require.True(t, ok, "-releases is required")
	s := newShell(t, release, filepath.Dir(binary))
	cases := parse[[]behavior.Case](t, readFile(t, "commands.yaml"))
	for i, c := range cases {
		exit, stdout, stderr := s.run(c)
		t.Logf("%s: exit status %d\n%s", c.Run, exit, stderr)
		cases[i] = c.Record(exit, stdout)
	}
	text, err := yaml.Marshal(cases)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join("testdata", release, behaviorFile), text, 0o644))
}

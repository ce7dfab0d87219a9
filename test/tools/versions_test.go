// Package tools holds the modules of the servers that the tests run to the versions that mintlog has.
package tools

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
)

// versions are those of the modules that packages are built from.
func versions(t *testing.T, folder string, packages ...string) map[string]string {
	t.Helper()
	_, err := os.ReadFile(filepath.Join(folder, "go.mod")) // so that a result is not taken from go test's cache when a version changes
	require.NoError(t, err)
	list := exec.Command("go", append([]string{"list", "-deps", "-f", "{{with .Module}}{{.Path}} {{with .Replace}}{{.Version}}{{else}}{{.Version}}{{end}}{{end}}"}, packages...)...)
	list.Dir = folder
	out, err := list.Output()
	require.NoError(t, err)
	all := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, version, _ := strings.Cut(strings.TrimSpace(line), " ")
		all[path] = version
	}
	return all
}

func TestMintlogAndTheServersShareTheVersionsOfWhatTheyAreBuiltFromSoThatItIsCompiledOnce(t *testing.T) {
	need.Extended(t)
	ours, servers := versions(t, "../..", "./cmd/..."), versions(t, "servers", "tool")
	require.Contains(t, ours, "k8s.io/apiserver")
	for path, version := range servers {
		if own := ours[path]; own != "" {
			assert.Equal(t, own, version, "%s: go get it at one version in both go.mod and test/tools/servers/go.mod", path)
		}
	}
}

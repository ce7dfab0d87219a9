package version

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/reference"
)

func TestCommitComesFromVCSOrPseudoVersion(t *testing.T) {
	assert.Equal(t, "0123456789ab", commitOf(&debug.BuildInfo{Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef"}}}))
	assert.Equal(t, "abcdef012345", commitOf(&debug.BuildInfo{Main: debug.Module{Version: "v0.0.0-20260102030405-abcdef012345"}}))
	assert.Empty(t, commitOf(&debug.BuildInfo{Main: debug.Module{Version: "v0.3.0"}}))
	assert.Empty(t, commitOf(&debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}))
}

func TestGeneratedVersionNumbers(t *testing.T) {
	stamp := func(path, prefix string) {
		text, err := os.ReadFile(filepath.Join("../..", path))
		require.NoError(t, err)
		numbered := regexp.MustCompile(`(?m)(` + prefix + `)\d+\.\d+\.\d+`)
		reference.Check(t, path, numbered.ReplaceAllString(string(text), "${1}"+strings.TrimPrefix(Number(), "v")))
	}
	stamp("deploy/chart/mintlog/Chart.yaml", `^version: "?|^appVersion: "?`)
	stamp("deploy/chart/mintlog/values.yaml", `^defaultsVersion: `)
	for _, root := range []string{"README.md", "docs", "deploy/examples"} {
		require.NoError(t, fs.WalkDir(os.DirFS("../.."), root, func(path string, _ fs.DirEntry, err error) error {
			if slices.Contains([]string{".md", ".yaml"}, filepath.Ext(path)) {
				stamp(path, `/mintlog:|release/mintlog-`)
			}
			return err
		}))
	}
}

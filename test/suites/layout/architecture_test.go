package layout

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// productPackages walks the tree, because "go list" omits nested modules such as cmd/fluentbit.
func productPackages(t *testing.T) (directories []string) {
	t.Helper()
	require.NoError(t, fs.WalkDir(os.DirFS("."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		isSkipped := slices.Contains([]string{"bin", "build", "test"}, name) || entry.Name() == "testdata" || entry.Name()[0] == '.'
		if entry.IsDir() && isSkipped {
			return fs.SkipDir
		}
		if path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go") {
			directories = append(directories, path.Dir(name))
		}
		return nil
	}))
	slices.Sort(directories)
	return slices.Compact(directories)
}

func TestArchitecturePage(t *testing.T) {
	page, err := os.ReadFile("ARCHITECTURE.md")
	require.NoError(t, err)

	t.Run("lists each product package once", func(t *testing.T) {
		var documented []string
		for _, firstCell := range regexp.MustCompile("(?m)^\\| `[^|]*").FindAllString(string(page), -1) {
			documented = append(documented, strings.FieldsFunc(firstCell, func(r rune) bool { return strings.ContainsRune("|`, ", r) })...)
		}
		require.NotEmpty(t, documented)
		assert.ElementsMatch(t, productPackages(t), documented, "list A is the source tree, list B is ARCHITECTURE.md")
	})

	t.Run("names only paths that exist", func(t *testing.T) {
		paths := regexp.MustCompile("`((?:cmd|deploy|docs|ingest|internal|mint|projector|store|test)/[^`]+)`").FindAllStringSubmatch(string(page), -1)
		require.NotEmpty(t, paths)
		for _, found := range paths {
			_, err := os.Stat(found[1])
			assert.NoError(t, err)
		}
	})
}

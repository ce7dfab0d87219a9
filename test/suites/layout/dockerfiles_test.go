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

func submatches(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, strings.Fields(match[1])...)
	}
	return found
}

// TestDockerfiles checks that every image's build stage receives the packages that it compiles.
func TestDockerfiles(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(text)
	}
	var dockerfiles []string
	require.NoError(t, fs.WalkDir(os.DirFS("."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && slices.Contains([]string{".git", "bin", "build"}, name) {
			return fs.SkipDir
		}
		if path.Base(name) == "Dockerfile" {
			dockerfiles = append(dockerfiles, name)
		}
		return err
	}))
	require.NotEmpty(t, dockerfiles)
	inContext, all := submatches(`(?m)^!(\S+)$`, read(".dockerignore")), packages(t)

	for _, name := range dockerfiles {
		t.Run(name, func(t *testing.T) {
			text := read(name)
			copied := submatches(`(?m)^COPY ([^-].*) \S+$`, text)
			if strings.Contains(text, "make build") {
				text = strings.Join(submatches(`(?m)^build:.*\n((?:\t.*\n)+)`, read("Makefile")), " ")
			}
			programs := submatches(` \./(cmd/\S+)`, text)
			require.NotEmpty(t, programs)
			needed := map[string]bool{"go.mod": true, "go.sum": true}
			for _, program := range programs {
				i := slices.IndexFunc(all, func(p listed) bool { return p.ImportPath == module+program })
				require.NotEqual(t, -1, i, "there is no package %s", program)
				for _, dependency := range append(slices.Clone(all[i].Deps), module+program) {
					if directory, ours := strings.CutPrefix(dependency, module); ours {
						needed[directory] = true
					}
				}
			}
			for source := range needed {
				includes := func(entry string) bool { return entry == "." || strings.HasPrefix(source+"/", entry+"/") }
				assert.True(t, slices.ContainsFunc(inContext, includes), ".dockerignore excludes %s", source)
				assert.True(t, slices.ContainsFunc(copied, includes), "no COPY includes %s", source)
			}
		})
	}
}

package goapi_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/compat/goapi"
	"github.com/mintlog/mintlog/test/framework/need"
)

const (
	repository = "../../.."
	fixtures   = "../testdata"
	apiFile    = "api.go.txt"
)

// compile builds files against a module. They are stored outside it, so they cannot import its internal packages.
func compile(t *testing.T, module string, sources map[string]string) (string, error) {
	outside := t.TempDir()
	arguments := []string{"build", "-o", os.DevNull}
	for name, source := range sources {
		arguments = append(arguments, filepath.Join(outside, name+".go"))
		require.NoError(t, os.WriteFile(filepath.Join(outside, name+".go"), []byte(source), 0o600))
	}
	build := exec.CommandContext(t.Context(), "go", arguments...)
	build.Dir = module
	printed, err := build.CombinedOutput()
	return string(printed), err
}

func TestReleasedGoAPI(t *testing.T) {
	need.Time(t)
	releases, err := filepath.Glob(filepath.Join(repository, "test/tools/apidiff/*.tar.gz"))
	require.NoError(t, err)
	require.NotEmpty(t, releases)
	sources := map[string]string{}
	for _, archive := range releases {
		version := strings.TrimSuffix(filepath.Base(archive), ".tar.gz")
		text, err := os.ReadFile(filepath.Join(fixtures, version, apiFile))
		require.NoError(t, err)
		sources[version] = string(text)
	}
	printed, err := compile(t, repository, sources)
	assert.NoError(t, err, "programs written against a release no longer compile; see the lines of testdata/VERSION/%s:\n%s", apiFile, printed)
}

func TestGeneratedSource(t *testing.T) {
	need.Time(t)
	const released = `package lib
const Limit = 10
type Kind string
type base struct{ Promoted int }
type Row struct { base; Name string }
func (Row) Text() string { return "" }
type Sink interface{ Write(Row) }
func Open(string) error { return nil }
`
	module := t.TempDir()
	write := func(t *testing.T, path, text string) {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(module, path)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(module, path), []byte(text), 0o600))
	}
	write(t, "go.mod", "module example.com/lib\ngo 1.24\n")
	write(t, "lib.go", released)
	write(t, "internal/whole/row.go", "package whole\ntype Row struct{ Promoted int; Name string }\nfunc (Row) Text() string { return \"\" }\n")
	write(t, "internal/partial/row.go", "package partial\ntype Row struct{ Promoted int; Name string }\n")
	packages, err := goapi.Load(t.Context(), module)
	require.NoError(t, err)
	generated := map[string]string{"released": goapi.Of(packages).Source("")}

	aliasTo := func(name string) []string {
		return []string{"package lib\n", "package lib\nimport \"example.com/lib/internal/" + name + "\"\n",
			"type Row struct { base; Name string }", "type Row = " + name + ".Row", `func (Row) Text() string { return "" }`, ""}
	}
	for _, c := range []struct {
		name         string
		replacements []string
		compatible   bool
	}{
		{"an added field", []string{"Name string", "Name, Other string"}, true},
		{"a type behind an alias", aliasTo("whole"), true},
		{"a method lost behind an alias", aliasTo("partial"), false},
		{"a constant's value", []string{"10", "11"}, false},
		{"an untyped constant that gets a type", []string{"Limit = 10", "Limit int = 10"}, false},
		{"an underlying type", []string{"Kind string", "Kind int"}, false},
		{"a promoted field", []string{"Promoted", "Other"}, false},
		{"a field's type", []string{"Name string", "Name Kind"}, false},
		{"a struct that is no longer comparable", []string{"Name string", "Name string; all []int"}, false},
		{"a pointer receiver", []string{"func (Row)", "func (*Row)"}, false},
		{"a method added to an interface", []string{"Write(Row)", "Write(Row); Close()"}, false},
		{"a parameter", []string{"Open(string)", "Open(Kind)"}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			write(t, "lib.go", strings.NewReplacer(c.replacements...).Replace(released))
			printed, err := compile(t, module, generated)
			assert.Equal(t, c.compatible, err == nil, printed)
			assert.NotContains(t, printed, "lib.go", "the changed package itself must compile")
		})
	}
}

package need

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	declarationVariable = "MINTLOG_TEST_DECLARATION"
	rootVariable        = "MINTLOG_TEST_ROOT"
)

var declarations = map[string]func(T){
	"time":            Time,
	"extended":        Extended,
	"tools":           Tools,
	"mounts":          Mounts,
	"server":          func(t T) { Program(t, "etcd") },
	"main tool":       func(t T) { Program(t, "helm") },
	"tool":            func(t T) { Program(t, "helm3") },
	"own":             func(t T) { Program(t, "mintlog") },
	"package":         func(t T) { SystemProgram(t, "absent-package", "absent-program") },
	"present package": func(t T) { SystemProgram(t, "dash", "/bin/sh") },
	"broken package":  func(t T) { SystemPackage(t, func(context.Context) error { return errors.New("disk full") }) },
	"command":         func(t T) { Command(t, "unused", "/bin/sh", "-c", "exit 0") },
}

func TestMain(m *testing.M) {
	if os.Getenv(declarationVariable) == "whole package" {
		Program(Package, "helm3")
	}
	m.Run()
}

// A checkout is the root directory of a child test.
type checkout string

func (c checkout) path(name string) string { return filepath.Join(string(c), name) }

func (c checkout) write(t *testing.T, name, text string) {
	require.NoError(t, os.MkdirAll(filepath.Dir(c.path(name)), 0o700))
	require.NoError(t, os.WriteFile(c.path(name), []byte(text), 0o600))
}

// declare runs a test that makes one declaration.
func (c checkout) declare(t *testing.T, declaration, mode string, inherited ...string) (string, error) {
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestDeclarations$", "-test.testlogfile="+c.path("testlog"))
	child.Env = append(inherited, declarationVariable+"="+declaration, rootVariable+"="+string(c), deferredVariable+"="+c.path("deferred"),
		suiteVariable+"=", "PWD="+packageDirectory)
	switch mode {
	case "short":
		child.Args = append(child.Args, "-test.short")
	case "main", "all":
		child.Env = append(child.Env, suiteVariable+"="+mode)
	}
	output, err := child.CombinedOutput()
	return string(output), err
}

func TestDeclarations(t *testing.T) {
	if declare := declarations[os.Getenv(declarationVariable)]; declare != nil {
		root = os.Getenv(rootVariable)
		declare(t)
		return
	}
	for _, c := range []struct {
		declaration, mode, result, message string
		deferred                           bool
	}{
		{"time", "short", "SKIP", "-short", false},
		{"time", "main", "PASS", "", false},
		{"extended", "short", "SKIP", "make test-all", false},
		{"extended", "plain", "PASS", "", false},
		{"extended", "main", "SKIP", "make test-all", true},
		{"extended", "all", "PASS", "", false},
		{"server", "short", "SKIP", "-short", false},
		{"server", "plain", "SKIP", "make servers", false},
		{"server", "main", "FAIL", "make servers", false},
		{"main tool", "main", "FAIL", "make servers", false},
		{"tool", "plain", "SKIP", "make tools", false},
		{"tool", "main", "SKIP", "make test-all", true},
		{"tool", "all", "FAIL", "make tools", false},
		{"package", "plain", "SKIP", "apt-get install absent-package", false},
		{"package", "main", "SKIP", "make test-all", true},
		{"package", "all", "FAIL", "apt-get install absent-package", false},
		{"present package", "all", "PASS", "", false},
		{"broken package", "plain", "FAIL", "disk full", false},
		{"command", "all", "PASS", "", false},
		{"mounts", "main", "SKIP", "make test-all", true},
		{"mounts", "all", "FAIL", "user namespaces", false}, // the child has no PATH
	} {
		t.Run(c.declaration+"/"+c.mode, func(t *testing.T) {
			empty := checkout(t.TempDir())
			empty.write(t, "deferred", "")
			output, _ := empty.declare(t, c.declaration, c.mode)
			assert.Contains(t, output, "--- "+c.result)
			assert.Contains(t, output, c.message)

			listed, err := os.ReadFile(empty.path("deferred"))
			require.NoError(t, err)
			if c.deferred {
				assert.Equal(t, packageDirectory+"\tTestDeclarations\n", string(listed))
			} else {
				assert.Empty(t, listed)
			}
		})
	}
}

func TestPackage(t *testing.T) {
	c := checkout(t.TempDir())
	output, err := c.declare(t, "whole package", "main")
	assert.Error(t, err, "a test that is not listed would run in neither suite")
	assert.Contains(t, output, "FAIL: "+deferredVariable)

	c.write(t, "deferred", "earlier\n")
	output, err = c.declare(t, "whole package", "main")
	assert.NoError(t, err)
	assert.Contains(t, output, "SKIP: every test")
	listed, err := os.ReadFile(c.path("deferred"))
	require.NoError(t, err)
	assert.Equal(t, "earlier\n"+packageDirectory+"\t\n", string(listed))
}

func TestTools(t *testing.T) {
	c := checkout(t.TempDir())
	for _, name := range slices.Concat(extendedTools, mainTools, servers, ownPrograms) {
		output, err := c.declare(t, "tools", "all")
		assert.Error(t, err)
		assert.Contains(t, output, "bin/"+name+" is missing")
		c.write(t, "bin/"+name, "")
	}
	output, err := c.declare(t, "tools", "all")
	assert.NoError(t, err, output)
	assert.NoFileExists(t, c.path("testlog"), "go test would cache the result")
}

func TestOwnProgramsAreRebuilt(t *testing.T) {
	Time(t)
	c := checkout(t.TempDir())
	c.write(t, "go.mod", "module example.com/checkout\n")
	for _, name := range ownPrograms {
		c.write(t, "cmd/"+name+"/main.go", "package main; func main() {}")
	}
	for _, version := range []string{"1", "2"} {
		c.write(t, "cmd/mintlog/main.go", "package main; func main() { print("+version+") }")
		output, err := c.declare(t, "own", "plain", os.Environ()...)
		require.NoError(t, err, output)
		printed, err := exec.CommandContext(t.Context(), c.path("bin/mintlog")).CombinedOutput()
		require.NoError(t, err)
		assert.Equal(t, version, string(printed))
	}
	c.write(t, "cmd/mintlog/main.go", "package main; func main() {")
	output, err := c.declare(t, "own", "plain", os.Environ()...)
	assert.Error(t, err, "the old program must not be tested")
	assert.Contains(t, output, "syntax error")
}

func TestRounds(t *testing.T) {
	assert.Equal(t, testing.Short(), Rounds(1, 100) == 1)
}

package need

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDeclarations(t *testing.T) {
	const childVariable = "MINTLOG_TEST_DECLARATION"
	declarations := map[string]func(T){
		"time":     Time,
		"extended": Extended,
		"server":   func(t T) { Program(t, "etcd") },
		"tool":     func(t T) { Program(t, "helm") },
		"package":  func(t T) { SystemProgram(t, "absent-package", "absent-program") },
	}
	if declare := declarations[os.Getenv(childVariable)]; declare != nil {
		root = t.TempDir() // without bin/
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
		{"tool", "plain", "SKIP", "make tools", false},
		{"tool", "main", "SKIP", "make test-all", true},
		{"tool", "all", "FAIL", "make tools", false},
		{"package", "plain", "SKIP", "apt-get install absent-package", false},
		{"package", "main", "SKIP", "make test-all", true},
		{"package", "all", "FAIL", "apt-get install absent-package", false},
	} {
		t.Run(c.declaration+"/"+c.mode, func(t *testing.T) {
			list := filepath.Join(t.TempDir(), "deferred")
			require.NoError(t, os.WriteFile(list, nil, 0o600))
			child := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestDeclarations$")
			child.Env = []string{childVariable + "=" + c.declaration, deferredVariable + "=" + list, "PWD=" + packageDirectory}
			switch c.mode {
			case "short":
				child.Args = append(child.Args, "-test.short")
			case "main", "all":
				child.Env = append(child.Env, suiteVariable+"="+c.mode)
			}
			output, _ := child.CombinedOutput()
			assert.Contains(t, string(output), "--- "+c.result)
			assert.Contains(t, string(output), c.message)

			listed, err := os.ReadFile(list)
			require.NoError(t, err)
			if c.deferred {
				assert.Equal(t, packageDirectory+"\tTestDeclarations\n", string(listed))
			} else {
				assert.Empty(t, listed)
			}
		})
	}
}

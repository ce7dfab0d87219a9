// Package install tests "go install" by module path, which breaks if go.mod gains a replace directive or an embedded file is
// left out of the module.
package install

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/version"
)

const module = "github.com/mintlog/mintlog"

func TestGoInstallFromGitGivesProgramsThatReportTheirCommit(t *testing.T) {
	environment := append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
	run := func(name string, arguments ...string) string {
		t.Helper()
		var stderr strings.Builder
		command := exec.CommandContext(t.Context(), name, arguments...)
		command.Dir, command.Env, command.Stderr = "../../..", environment, &stderr
		out, err := command.Output()
		require.NoError(t, err, "%s: %s", command, &stderr)
		return strings.TrimSpace(string(out))
	}

	// A repository of its own includes uncommitted changes, and needs no .git in the source tree.
	repository := t.TempDir()
	run("git", "init", "--bare", "--initial-branch=main", repository)
	git := func(arguments ...string) string {
		t.Helper()
		return run("git", append([]string{"--git-dir", repository, "--work-tree=.", "-c", "user.name=test", "-c", "user.email=test@example.com"}, arguments...)...)
	}
	git("add", "--all")
	git("commit", "--message", "Snapshot")
	commit := git("rev-parse", "HEAD")[:12]

	// The snapshot stays out of the user's module cache, which serves the dependencies.
	bin := t.TempDir()
	environment = append(environment,
		"GOBIN="+bin, "GOMODCACHE="+t.TempDir(), "GOFLAGS=-modcacherw "+run("go", "env", "GOFLAGS"),
		"GOPROXY=file://"+run("go", "env", "GOMODCACHE")+"/cache/download,"+run("go", "env", "GOPROXY"),
		"GONOPROXY="+module, "GOSUMDB=off", "GIT_ALLOW_PROTOCOL=file",
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+repository+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+module,
	)
	run("go", "install", module+"/cmd/mintlog@main", module+"/cmd/mintlog-audit@main", module+"/cmd/kubectl-credentials@main")

	for _, program := range []string{"mintlog", "mintlog-audit", "kubectl-credentials"} {
		assert.Contains(t, run(filepath.Join(bin, program), "version"), version.Number()+" (commit "+commit+")", program)
	}
	assert.Contains(t, run(filepath.Join(bin, "mintlog-audit"), "who", "secret/orders-db", "-n", "shop", "--log", "docs/sample-audit.log"), "ops, acting as jane")
}

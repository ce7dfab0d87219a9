package install

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/version"
	"github.com/mintlog/mintlog/test/framework/debian"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

const repositoryRoot = "../../.."

func output(t *testing.T, command *exec.Cmd) string {
	t.Helper()
	var stderr strings.Builder
	command.Stderr = &stderr
	out, err := command.Output()
	require.NoError(t, err, "%s: %s", command, &stderr)
	return strings.TrimSpace(string(out))
}

// publicDirectory is a temporary directory that any user can use.
func publicDirectory(t *testing.T) string {
	directory, err := os.MkdirTemp("", "mintlog-image-")
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(directory)) })
	require.NoError(t, os.Chmod(directory, 0o777))
	return directory
}

// cleanClone commits the working tree to a new repository, and returns its checkout.
func cleanClone(t *testing.T) string {
	clone := publicDirectory(t)
	git := func(arguments ...string) {
		command := exec.CommandContext(t.Context(), "git", append([]string{"-c", "user.name=test", "-c", "user.email=test@example.com"}, arguments...)...)
		command.Dir, command.Env = repositoryRoot, append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
		output(t, command)
	}
	git("init", clone)
	git("--git-dir", clone+"/.git", "--work-tree=.", "add", "--all")
	git("-C", clone, "commit", "--message", "Snapshot")
	git("-C", clone, "checkout", ".")
	return clone
}

func startRegistry(t *testing.T) (address string) {
	program := need.SystemProgram(t, "docker-registry", "docker-registry")
	address, err := process.FreeAddress()
	require.NoError(t, err)
	directory := t.TempDir()
	config := filepath.Join(directory, "config.yaml")
	settings := fmt.Sprintf("version: 0.1\nstorage: {filesystem: {rootdirectory: %q}}\nhttp: {addr: %q}\n", directory, address)
	require.NoError(t, os.WriteFile(config, []byte(settings), 0o600))
	registry, err := process.Start(t.Context(), process.Options{
		Name: "registry", Path: program, Arguments: []string{"serve", config}, LogFile: filepath.Join(directory, "log"),
		Ready: process.Answers(http.DefaultClient, "http://"+address+"/v2/"),
	})
	require.NoError(t, err)
	t.Cleanup(registry.Kill)
	return address
}

// The build runs as the test's user, to share Go's caches. Under root, skopeo runs as nobody.
func TestGuidePushesTheImage(t *testing.T) {
	need.SystemProgram(t, "skopeo", "skopeo")
	registry, clone := startRegistry(t), cleanClone(t)
	guide, err := os.ReadFile(filepath.Join(clone, "docs/guides/install.md"))
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)## Push the image.*?```sh\n(.*?)\n(skopeo copy .*?)\n```").FindStringSubmatch(string(guide))
	require.NotNil(t, block, "the guide's block must end with skopeo copy")
	require.Contains(t, block[2], "docker://registry.example.org/")

	build := exec.CommandContext(t.Context(), "bash", "-ec", strings.ReplaceAll(block[1], "amd64", runtime.GOARCH))
	build.Dir = clone
	output(t, build)

	home := publicDirectory(t)
	registries := filepath.Join(home, ".config/containers/registries.conf") // the test's registry has no TLS
	require.NoError(t, os.MkdirAll(filepath.Dir(registries), 0o755))
	require.NoError(t, os.WriteFile(registries, fmt.Appendf(nil, "[[registry]]\nlocation = %q\ninsecure = true\n", registry), 0o644))
	user, err := debian.Unprivileged()
	require.NoError(t, err)
	asOrdinaryUser := func(line string) string {
		command := exec.CommandContext(t.Context(), "bash", "-ec", line)
		command.Dir, command.Env = clone, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "XDG_RUNTIME_DIR=" + home}
		command.SysProcAttr = &syscall.SysProcAttr{Credential: user}
		return output(t, command)
	}
	asOrdinaryUser(strings.ReplaceAll(block[2], "registry.example.org", registry))

	pushed := asOrdinaryUser("skopeo inspect --config docker://" + registry + "/mintlog:" + strings.TrimPrefix(version.Number(), "v"))
	assertImageConfig(t, pushed)
}

// assertImageConfig takes an OCI image configuration.
func assertImageConfig(t *testing.T, text string) {
	var image struct {
		Config struct {
			User       string
			Entrypoint []string
		}
	}
	require.NoError(t, json.Unmarshal([]byte(text), &image))
	assert.Equal(t, "65532:65532", image.Config.User)
	assert.Equal(t, []string{"/mintlog"}, image.Config.Entrypoint)
}

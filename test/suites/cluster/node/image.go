//go:build cluster

package node

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// An Image is a single-layer container image assembled from files of this machine.
type Image struct {
	Name       string // with registry and tag; not "latest", which kubelet would try to pull
	Entrypoint []string
	User       string
	Env        []string
	// Files maps paths in the image to files or directories, absolute or relative to the repository root. Symbolic links
	// are followed, and the shared libraries of programs and *.so files are added.
	Files map[string]string
	// Text maps paths in the image to their content.
	Text map[string]string
}

// ldd fails for static programs and scripts, which need no libraries.
const packLayer = `
find root -type f \( -perm -u+x -o -name '*.so*' \) -exec ldd {} + 2>/dev/null |
  sed -n 's|.*[[:space:]]\(/[^ ]*\) (0x.*|\1|p' | sort -u | xargs -r cp -L --parents -t root
install -d -m 1777 root/tmp
chmod -R a+rX root
tar -C root -cf layer.tar .`

// Import builds an image and loads it into the node's containerd.
func (n *Node) Import(t testing.TB, image Image) {
	t.Helper()
	work, err := os.MkdirTemp(n.state, "image-")
	require.NoError(t, err)
	defer os.RemoveAll(work)
	target := func(path string) string {
		path = filepath.Join(work, "root", path)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		return path
	}
	for path, source := range image.Files {
		runOnHost(t, n.Root, "cp", "-RLT", source, target(path))
	}
	for path, text := range image.Text {
		require.NoError(t, os.WriteFile(target(path), []byte(text), 0o644))
	}
	runOnHost(t, work, "bash", "-ec", packLayer)

	type object = map[string]any
	for name, content := range map[string]any{
		"manifest.json": []object{{"Config": "config.json", "RepoTags": []string{image.Name}, "Layers": []string{"layer.tar"}}},
		"config.json": object{
			"architecture": runtime.GOARCH, "os": "linux",
			"config": object{"Entrypoint": image.Entrypoint, "User": image.User, "Env": image.Env},
			"rootfs": object{"type": "layers", "diff_ids": []string{digest(t, filepath.Join(work, "layer.tar"))}},
		},
	} {
		text, err := json.Marshal(content)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(work, name), text, 0o644))
	}
	n.Run(t, fmt.Sprintf("cd %q; tar -cf image.tar manifest.json config.json layer.tar; ctr images import image.tar", work))
}

// ImportMintlog imports bin/mintlog and bin/kubectl-credentials under the chart's default image name, which it returns.
func (n *Node) ImportMintlog(t testing.TB) string {
	t.Helper()
	name := n.Run(t, `helm template deploy/chart/mintlog --show-only templates/all.yaml | awk '$1 == "image:" {print $2}'`)
	n.Import(t, Image{
		Name: name, Entrypoint: []string{"/mintlog"}, User: "65532:65532",
		Files: map[string]string{"/mintlog": "bin/mintlog", "/kubectl-credentials": "bin/kubectl-credentials"},
	})
	return name
}

// ImportVictoriaLogs imports bin/victoria-logs under the image name in the quickstart's manifest.
func (n *Node) ImportVictoriaLogs(t testing.TB) {
	t.Helper()
	n.Import(t, Image{
		Name:       n.Run(t, `awk '$1 == "image:" {print $2}' deploy/examples/quickstart/victoria-logs.yaml`),
		Entrypoint: []string{"/victoria-logs"}, Files: map[string]string{"/victoria-logs": "bin/victoria-logs"},
	})
}

func runOnHost(t testing.TB, directory, program string, arguments ...string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), program, arguments...)
	c.Dir = directory
	out, err := c.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func digest(t testing.TB, path string) string {
	t.Helper()
	file, err := os.Open(path)
	require.NoError(t, err)
	defer file.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, file)
	require.NoError(t, err)
	return fmt.Sprintf("sha256:%x", hash.Sum(nil))
}

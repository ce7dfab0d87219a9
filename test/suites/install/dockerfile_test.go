package install

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/version"
	"github.com/mintlog/mintlog/test/framework/need"
)

var buildDockerfile = flag.Bool("dockerfile", false, "build the Dockerfile, which needs root")

// The base image is a stand-in without files. The build mounts this machine's /usr, Go and Go's caches, and downloads nothing.
func TestDockerfile(t *testing.T) {
	if !*buildDockerfile {
		t.Skip(`belongs to "make test-dockerfile"`)
	}
	require.Zero(t, os.Getuid(), "buildah needs root to mount directories")
	program := need.SystemProgram(t, "buildah", "buildah")
	clone, storage := cleanClone(t), t.TempDir()
	buildah := func(arguments ...string) string {
		command := exec.CommandContext(t.Context(), program, "--storage-driver=vfs", "--root="+storage+"/images", "--runroot="+storage+"/run")
		command.Args = append(command.Args, arguments...)
		command.Env = append(os.Environ(), "BUILDAH_ISOLATION=chroot")
		return output(t, command)
	}
	goCommand := func(arguments ...string) string {
		return output(t, exec.CommandContext(t.Context(), "go", append([]string{"-C", clone}, arguments...)...))
	}
	goCommand("mod", "download")

	dockerfile, err := os.ReadFile(filepath.Join(clone, "Dockerfile"))
	require.NoError(t, err)
	base := regexp.MustCompile(`golang:\S+`).FindString(string(dockerfile))
	standIn := buildah("from", "scratch")
	files := buildah("mount", standIn)
	require.NoError(t, os.Mkdir(filepath.Join(files, "tmp"), 0o777))
	for _, name := range []string{"bin", "lib", "lib64"} {
		require.NoError(t, os.Symlink("usr/"+name, filepath.Join(files, name)))
	}
	buildah("config", "--env=PATH=/goroot/bin:/usr/bin", "--env=GOMODCACHE=/modules", "--env=GOCACHE=/cache", "--env=GOPROXY=off", standIn)
	buildah("commit", standIn, "docker.io/library/"+base)

	buildah("build", "--pull-never", "--tag=mintlog", "--volume=/usr:/usr:ro", "--volume="+goCommand("env", "GOROOT")+":/goroot:ro",
		"--volume="+goCommand("env", "GOMODCACHE")+":/modules", "--volume="+goCommand("env", "GOCACHE")+":/cache", clone)

	assertImageConfig(t, buildah("inspect", "--type=image", "--format={{printf `%s` .Config}}", "localhost/mintlog"))
	container := buildah("from", "--pull-never", "localhost/mintlog")
	for _, name := range []string{"/mintlog", "/kubectl-credentials"} {
		assert.Contains(t, buildah("run", container, name, "version"), version.Number())
	}
}

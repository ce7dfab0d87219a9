package need

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/mintlog/mintlog/test/framework/debian"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// The programs in bin/, by what provides them.
var (
	ownPrograms   = []string{"mintlog", "mintlog-audit", "kubectl-credentials"}
	servers       = []string{"etcd", "kube-apiserver", "kubectl", "victoria-logs", "nats-server"}
	mainTools     = []string{"helm"}
	extendedTools = []string{"kube-controller-manager", "etcdutl", "helm3", "helm-controller", "promtool"}
)

// These are read before a test can change the working directory or the environment.
var (
	root, errRoot = process.Root()
	environment   = os.Environ()
)

// Sandbox declares the servers of a sandbox, and mintlog's programs.
func Sandbox(t T) {
	t.Helper()
	for _, name := range slices.Concat(servers, ownPrograms) {
		Program(t, name)
	}
}

// Tools declares everything that "make tools" provides. It implies Extended.
func Tools(t T) {
	t.Helper()
	for _, name := range slices.Concat(extendedTools, mainTools) {
		Program(t, name)
	}
	Sandbox(t)
}

// Program returns the path of a program in bin/. mintlog's own are rebuilt if the source has changed. A program that
// "make test" does not provide implies Extended.
func Program(t T, name string) string {
	t.Helper()
	if isShort() {
		t.Skip("-short does not run " + name)
	}
	if errRoot != nil {
		t.Fatal(errRoot)
	}
	disableResultCache()
	path, provider := filepath.Join(root, "bin", name), "make servers"
	switch {
	case slices.Contains(ownPrograms, name):
		if err := buildOwnPrograms(); err != nil {
			t.Fatal(err)
		}
	case !slices.Contains(slices.Concat(servers, mainTools), name):
		Extended(t)
		provider = "make tools"
	}
	if _, err := os.Stat(path); err != nil {
		missing(t, fmt.Sprintf("bin/%s is missing: run %q", name, provider))
	}
	return path
}

var buildOwnPrograms = sync.OnceValue(func() error {
	if os.Getenv(suiteVariable) != "" {
		return nil // make has just built them
	}
	// The tests of several packages run at once.
	lock, err := os.Open(filepath.Join(root, "cmd"))
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	build := exec.Command("go", "build", "-o", "bin/")
	for _, name := range ownPrograms {
		build.Args = append(build.Args, "./cmd/"+name)
	}
	build.Dir, build.Env = root, environment
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("building mintlog: %w\n%s", err, output)
	}
	return nil
})

// disableResultCache keeps go test from reusing a result after an edit to a program that the test runs but does not import.
// go test caches a result only if the test leaves a log of the files that it has read.
var disableResultCache = sync.OnceFunc(func() {
	log := flag.Lookup("test.testlogfile").Value
	_ = os.Remove(log.String()) // it does not exist yet in TestMain
	_ = log.Set("")
})

// SystemProgram returns the path of a program from a Debian package. It implies Extended.
func SystemProgram(t T, debianPackage, program string) (path string) {
	t.Helper()
	SystemPackage(t, func(ctx context.Context) (err error) {
		path, err = debian.NeedProgram(ctx, os.Stderr, debianPackage, program)
		return err
	})
	return path
}

// SystemPackage declares what find looks for through package debian. It implies Extended.
func SystemPackage(t T, find func(context.Context) error) {
	t.Helper()
	Extended(t)
	switch err := find(context.Background()); {
	case errors.Is(err, debian.ErrMissing):
		missing(t, err.Error())
	case err != nil:
		t.Fatal(err)
	}
}

// Command declares that a command succeeds on this machine, and what to do if it does not. It implies Extended.
func Command(t T, remedy, name string, arguments ...string) {
	t.Helper()
	Extended(t)
	command := exec.Command(name, arguments...)
	if output, err := command.CombinedOutput(); err != nil {
		missing(t, fmt.Sprintf("%s (%s: %v %s)", remedy, command, err, output))
	}
}

// Mounts declares that a test mounts file systems in a user namespace. It implies Extended.
func Mounts(t T) {
	t.Helper()
	Command(t, "user namespaces must be allowed", "unshare", "--map-root-user", "--mount", "true")
}

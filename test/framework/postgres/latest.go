package postgres

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// Latest is the newest major version that the tests run, beside the system's.
const Latest = "18"

// NeedLatest declares that a test calls StartLatest.
func NeedLatest(t need.T) {
	t.Helper()
	need.Command(t, "install micromamba, which provides PostgreSQL "+Latest, "micromamba", "--version")
}

// StartLatest is like Start. It installs the server from conda-forge beside its data, where the server's user can run it.
func StartLatest(ctx context.Context) (*Postgres, error) {
	directory, err := process.NewDirectory("mintlog-postgres-")
	if err != nil {
		return nil, err
	}
	prefix := filepath.Join(directory.Path, "env")
	p := &Postgres{programs: filepath.Join(prefix, "bin"), directory: directory.Path, temporary: directory}
	install := exec.CommandContext(ctx, "micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
		"--override-channels", "--channel", "conda-forge", "postgresql="+Latest)
	if output, err := install.CombinedOutput(); err != nil {
		return nil, errors.Join(fmt.Errorf("installing PostgreSQL from conda-forge: %w: %s", err, output), p.Stop())
	}
	return p.start(ctx)
}

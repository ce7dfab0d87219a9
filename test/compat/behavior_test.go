package compat_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/test/compat/behavior"
	"github.com/mintlog/mintlog/test/compat/surface"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

const behaviorFile = "behavior.yaml"

// A shell runs a release's commands against a server that has opened the release's stored data.
type shell struct {
	*installation
	programs, archive, workDirectory string
}

// newShell serves testdata/<release> with the mintlog of a directory, and waits until it has processed all pending events.
func newShell(t *testing.T, release, programs string) *shell {
	i := newInstallation(t, openForStoredData(t))
	i.webhook = nil // its downtime since the recording would be a gap that ends now
	i.unpack(filepath.Join("testdata", release, "stored.zip"))
	i.restoreObjects()
	s := &shell{installation: i, programs: programs, archive: i.restoreArchive(), workDirectory: t.TempDir()}
	require.NoError(t, os.CopyFS(s.workDirectory, os.DirFS(filepath.Join("testdata", release, "input"))))
	i.start(filepath.Join(programs, "mintlog"), "--victorialogs="+s.archive)
	require.NoError(t, i.LayAPI(t.Context()))
	i.awaitHistories(release)
	i.awaitArchived(s.archive)
	return s
}

// awaitPeriodsCopied waits until gaps can see the holes between the stored watermarks.
func (s *shell) awaitPeriodsCopied() {
	require.EventuallyWithT(s.t, func(t *assert.CollectT) {
		assert.Contains(t, string(s.kubectl(sandbox.ClusterAdmin, "get configmap mintlog-seals -o yaml --namespace="+sandbox.Namespace)), `"periods"`)
	}, patience, pollInterval)
}

// run returns the exit status, standard output and standard error of a case.
func (s *shell) run(c behavior.Case) (int, string, string) {
	line, person := c.Run, c.As
	if person == "" { // the administrator's kubeconfig has no namespace
		line = `kubectl() { command kubectl -n tenant-acme "$@"; }; kubectl-credentials() { command kubectl-credentials -n tenant-acme "$@"; }; ` + line
		person = sandbox.ClusterAdmin
	}
	command := exec.CommandContext(s.t.Context(), "bash", "-c", `PATH=$PROGRAMS:$PATH; `+line)
	command.Dir = s.workDirectory
	command.Env = append(s.Environment(person), "TZ=UTC", "PROGRAMS="+s.programs, "MINTLOG_VICTORIALOGS="+s.archive,
		"SINCE="+s.since(), "AUDIT_LOG="+s.path(auditLogFile))
	var stdout, stderr strings.Builder
	command.Stdout, command.Stderr = &stdout, &stderr
	if err := command.Run(); command.ProcessState == nil {
		require.NoError(s.t, err)
	}
	require.NoError(s.t, s.Sync(s.t.Context()))
	return command.ProcessState.ExitCode(), stdout.String(), stderr.String()
}

func TestReleasedBehavior(t *testing.T) {
	need.Sandbox(t)
	t.Parallel()
	type correction struct{ Run, Difference, Reason string }
	corrections := parse[[]correction](t, readFile(t, "corrections.yaml"))
	used := make([]atomic.Bool, len(corrections))
	t.Cleanup(func() {
		for i, k := range corrections {
			assert.True(t, used[i].Load(), "this correction excuses nothing: %+v", k)
		}
	})
	programs, err := filepath.Abs(repository + "bin")
	require.NoError(t, err)
	for _, file := range surface.Files(t, behaviorFile) {
		release := filepath.Base(filepath.Dir(file))
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			s := newShell(t, release, programs)
			if atLeast(release, "0.5.0") {
				s.awaitPeriodsCopied()
			}
			for _, c := range parse[[]behavior.Case](t, readFile(t, file)) { // no subtests: each depends on those before it
				exit, stdout, stderr := s.run(c)
				differences, err := c.Compare(exit, stdout)
				assert.NoError(t, err, c.Run)
				for _, d := range differences {
					listed := slices.IndexFunc(corrections, func(k correction) bool { return k.Run == c.Run && k.Difference == d.String() && k.Reason != "" })
					if listed < 0 {
						t.Errorf("%s\n%s\nstandard error: %s", c.Run, d, stderr)
						continue
					}
					used[listed].Store(true)
				}
			}
		})
	}
}

func TestReleasedBehaviorCoversEveryCommand(t *testing.T) {
	var recorded strings.Builder
	for _, file := range surface.Files(t, behaviorFile) {
		for _, c := range parse[[]behavior.Case](t, readFile(t, file)) {
			recorded.WriteString(c.Run + " \n" + c.Stdout)
		}
	}
	for _, program := range []string{"mintlog", "mintlog-audit", "kubectl-credentials"} {
		surface.Check(t, program, func(item string) bool {
			isCommand := !strings.Contains(" "+item, " -") && !strings.HasPrefix(item, "completion ")
			return !isCommand || strings.Contains(recorded.String(), strings.TrimSpace(program+" "+item)+" ")
		})
	}
	surface.Check(t, "env", func(name string) bool {
		return strings.HasPrefix(name, "GO") || strings.Contains(recorded.String(), name+"=") // the others are the Go runtime's
	})
	verifyFields := map[string]bool{}
	addJSONFields(reflect.TypeFor[verify.Report](), verifyFields)
	surface.Check(t, "json", func(item string) bool {
		if item == "verify unprobed" { // a recording has no kube-apiserver that stops answering
			return verifyFields["Report.unprobed"]
		}
		return strings.Contains(recorded.String(), `"`+strings.Fields(item)[1]+`":`)
	})
}

//go:build record

package compat_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// TestRollback runs each release's own verify on data that the current server wrote, before and after a rollback.
func TestRollback(t *testing.T) {
	for entry := range strings.SplitSeq(*releases, ",") {
		release, binary, ok := strings.Cut(entry, "=")
		require.True(t, ok, "-releases is required")
		t.Run(release, func(t *testing.T) {
			i := newRecorder(t)
			current := i.start(i.Binary(), withoutPolicies)
			i.changePasswords()
			if atLeast(release, "0.4.0") {
				i.enrollByName(i.Binary())
				i.awaitChangeRowsAnnounced()
				i.loseLog(current)
				time.Sleep(probeOverdue) // a probe that was lost with the log is a second gap
				i.acceptLoss(i.Binary())
			}
			i.awaitStrictVerify(binary)
			require.NoError(t, current.Stop())
			i.start(binary, withoutPolicies)
			require.NoError(t, i.LayAPI(t.Context()))
			i.change(sandbox.Call{Person: sandbox.Jane, Path: unread + "/mint"})
			i.awaitStrictVerify(binary)
		})
	}
}

// TestRollbackDefinitions has each release mint and revoke accounts that the current server created from today's definitions.
func TestRollbackDefinitions(t *testing.T) {
	for entry := range strings.SplitSeq(*releases, ",") {
		release, binary, ok := strings.Cut(entry, "=")
		require.True(t, ok, "-releases is required")
		t.Run(release, func(t *testing.T) {
			if !atLeast(release, "0.5.0") {
				t.Skip("it predates some of the definitions")
			}
			i := newInstallation(t, sandbox.Open(t, sandbox.Options{Apiservers: 1}))
			current, err := i.RunAll(t.Context())
			require.NoError(t, err)
			files, err := filepath.Glob("../../deploy/definitions/*.yaml")
			require.NoError(t, err)
			require.NotEmpty(t, files)
			change := func(verb, credential string) {
				_, err := i.Output(t.Context(), sandbox.Jane, "kubectl-credentials", verb, credential, "--yes")
				require.NoError(t, err)
			}
			var credentials []string
			for _, file := range files {
				if strings.HasPrefix(filepath.Base(file), "external") && !atLeast(release, "0.8.0") { // it lacks the status "applier"
					continue
				}
				manifest := readFile(t, file)
				require.NoError(t, i.ApplyManifest(t.Context(), "", manifest))
				kind := parse[struct {
					Spec struct{ Application struct{ Kind string } }
				}](t, manifest).Spec.Application.Kind
				names, err := i.ApplyAccountSet(t.Context(), sandbox.TenantAcme, kind, strings.ToLower(kind), "app")
				require.NoError(t, err)
				change("mint", names[0])
				credentials = append(credentials, names[0])
			}
			require.NoError(t, current.Stop())
			i.write(auditLogFile, nil)
			i.start(binary, withoutPolicies)
			require.NoError(t, i.LayAPI(t.Context()))
			for _, name := range credentials {
				if name != "valkeyhashed.app" || atLeast(release, "0.6.0") {
					change("mint", name)
				}
				change("revoke", name)
			}
		})
	}
}

// TestRollbackRotations has each release's server and plugin continue what the current ones have left.
func TestRollbackRotations(t *testing.T) {
	for entry := range strings.SplitSeq(*releases, ",") {
		release, binary, ok := strings.Cut(entry, "=")
		require.True(t, ok, "-releases is required")
		plugin := filepath.Join(filepath.Dir(binary), "kubectl-credentials")
		rollBack := func(i *installation, current *process.Process, namespace string) {
			require.NoError(i.t, current.Stop())
			i.write(auditLogFile, nil)
			i.start(binary, withoutPolicies)
			require.NoError(i.t, i.LayAPI(i.t.Context()))
			require.NoError(i.t, i.AwaitServed(i.t.Context(), namespace, []string{blue, green}))
		}
		t.Run(release, func(t *testing.T) {
			if !atLeast(release, "0.6.0") {
				t.Skip("it neither confirms a revoke nor rewrites the copied keys")
			}
			t.Run("an adopted database", func(t *testing.T) {
				i := newInstallation(t, openForStoredData(t))
				current := i.serveAdoption(filepath.Join("testdata", release, "adopted.json"))
				i.rotateAdoption(i.plugin(), "green", blue)
				rollBack(i, current, namedNamespace)
				time.Sleep(2 * time.Second) // until --if-older=1s is due
				i.rotateAdoption(plugin, "blue", green)
			})
			t.Run("a switch that awaits the refusal", func(t *testing.T) {
				d := newDatabase(t)
				current := d.serve(d.Binary())
				d.leaveAwaitingRefusal(d.plugin())
				rollBack(d.installation, current, sandbox.TenantAcme)
				d.finishAwaitingRefusal(plugin)
			})
		})
	}
}

func (i *installation) awaitStrictVerify(binary string) {
	require.EventuallyWithT(i.t, func(t *assert.CollectT) {
		printed, err := i.releaseCommand(binary, "verify", "--strict").CombinedOutput()
		require.NoError(t, err, "%s", printed)
		i.t.Logf("%s", printed)
	}, patience, pollInterval)
}

//go:build record

package compat_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// TestRecordRefusal writes testdata/<release>/refusal.zip with a release's own binaries. See README.md.
func TestRecordRefusal(t *testing.T) {
	release, binary, ok := strings.Cut(*releases, "=")
	require.True(t, ok, "-releases is required")
	d := newDatabase(t)
	server := d.serve(binary)
	d.leaveAwaitingRefusal(filepath.Join(filepath.Dir(binary), "kubectl-credentials"))
	require.NoError(t, server.Stop())
	d.saveObjectsAndRows()
	d.write(rolesFile, encode(t, d.roles))
	for _, unused := range []string{stateDirectory, auditLogFile, rowsFile} {
		require.NoError(t, os.RemoveAll(d.path(unused)))
	}
	d.pack(filepath.Join("testdata", release, "refusal.zip"))
}

// leaveAwaitingRefusal kills a switch from blue to green after its revoke, which the operator has not applied.
func (d *database) leaveAwaitingRefusal(plugin string) {
	t, ctx := d.t, d.t.Context()
	require.NoError(t, d.AwaitFirstSight(ctx, "Postgres"))
	_, err := d.ApplyAccountSet(ctx, sandbox.TenantAcme, "Postgres", "orders", "blue", "green")
	require.NoError(t, err)
	require.NoError(t, d.ApplyManifest(ctx, sandbox.TenantAcme, []byte(ordersDeployment)))
	d.kubectl(sandbox.ClusterAdmin, `patch deploy orders --subresource=status --type=merge `+
		`-p {"status":{"observedGeneration":100,"replicas":1,"updatedReplicas":1,"readyReplicas":1,"availableReplicas":1}}`)
	printed, err := d.releaseCommand(plugin, "switch", "--namespace="+sandbox.TenantAcme, blue, green, "--to-secret=orders-db", "--settle=1ms").CombinedOutput()
	require.NoError(t, err, "%s", printed)
	require.NoError(t, d.Sync(ctx))
	d.setVerifier("blue", d.storedVerifier("blue"))
	d.setVerifier("green", d.storedVerifier("green"))

	second := d.checkedSwitch(plugin)
	second.Stderr = t.Output()
	require.NoError(t, second.Start())
	wait.True(t, func() bool { return d.storedVerifier("green") != d.roles["green"] }, "green is not minted")
	d.setVerifier("green", d.storedVerifier("green"))
	wait.True(t, func() bool { return d.storedVerifier("blue") != d.roles["blue"] }, "blue is not revoked")
	require.NoError(t, second.Process.Kill())
	require.Error(t, second.Wait())
}

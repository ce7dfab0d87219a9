//go:build record

package compat_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// probeRound is a little longer than the time between two rounds of probes.
const probeRound = 40 * time.Second

// TestRecordReplicas writes testdata/<release>/replicas.zip with a release's own binary. See README.md.
func TestRecordReplicas(t *testing.T) {
	release, binary, ok := strings.Cut(*releases, "=")
	require.True(t, ok, "-releases is required")
	i := newInstallation(t, sandbox.Open(t, sandbox.Options{Apiservers: 3, NoControllerManager: true}))
	lastShipper := i.startReplicas(binary)
	_, err := i.LayApplication(t.Context(), sandbox.TenantAcme, "orders", "minted")
	require.NoError(t, err)

	var periods []period
	record := func(kind string, during func()) {
		from := time.Now()
		during()
		periods = append(periods, period{kind, from, time.Now()})
		time.Sleep(2 * probeRound) // so that no round belongs to two periods
	}
	mint := func() {
		i.change(sandbox.Call{Person: sandbox.Jane, Path: minted + "/mint"})
		time.Sleep(probeRound)
	}
	loseProbes := func() {
		lastShipper.Kill()
		time.Sleep(probeRound)
		require.NoError(t, lastShipper.Restart(t.Context()))
	}
	time.Sleep(probeRound)
	record(covered, mint)
	record(acceptedHole, loseProbes)
	record(covered, mint)
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		listed, _ := i.releaseCommand(binary, "gaps", "accept").Output() // exits with status 1
		id := regexp.MustCompile(`\b[0-9a-f]{12}\b`).Find(listed)
		printed, err := i.releaseCommand(binary, "gaps", "accept", string(id), "--reason="+acceptedReason).CombinedOutput()
		require.NoError(t, err, "%s%s", listed, printed)
	}, patience, 10*pollInterval)
	record(hole, loseProbes)
	record(covered, mint)

	for _, p := range periods {
		printed, err := i.releaseCommand(binary, p.strictWho()...).CombinedOutput()
		require.Equal(t, p.Kind == covered, err == nil, "%v: %s", p, printed)
	}
	require.NoError(t, i.Process("project").Stop())
	time.Sleep(probeRound)
	i.write(periodsFile, encode(t, periods))
	i.saveObjectsAndRows()
	i.pack(filepath.Join("testdata", release, "replicas.zip"))
}

// startReplicas runs two archivers, and an ingest for each kube-apiserver. Each ingest reads a copy of the log. Stopping the
// returned process, which writes the last copy, therefore loses events without ingest noticing.
func (i *installation) startReplicas(binary string) (lastShipper *process.Process) {
	t, ctx, scratch := i.t, i.t.Context(), i.t.TempDir()
	nats, err := i.StartNATS(ctx)
	require.NoError(t, err)
	run := func(name string, arguments ...string) {
		started, err := i.Run(ctx, name, binary, append(arguments, "--metrics-address=")...)
		require.NoError(t, err)
		t.Cleanup(started.Kill)
	}
	kubeconfig := func(account string) string {
		file, err := i.ServiceAccountKubeconfig(ctx, account, 0)
		require.NoError(t, err)
		return "--kubeconfig=" + file
	}
	archiver := []string{"archive", "--nats=" + nats, "--victorialogs=" + i.VictoriaLogsURL(), "--key-file=" + filepath.Join(scratch, "key")}
	run("streams", "streams", "--nats="+nats)
	run("archive-0", archiver...)
	for n, log := range i.AuditLogs() {
		shipped := filepath.Join(t.TempDir(), auditLogFile)
		lastShipper, err = i.Run(ctx, fmt.Sprint("tail-", n), "/bin/sh", "-c", `exec tail -n0 -F "$0" >>"$1"`, log, shipped)
		require.NoError(t, err)
		t.Cleanup(lastShipper.Kill)
		run(fmt.Sprint("ingest-", n), "ingest", "--nats="+nats, "--state="+t.TempDir(), "--audit-log="+shipped)
	}
	run("mint", append([]string{"mint"}, i.MintArguments(nats)...)...)
	run("accounts", "accounts", kubeconfig("accounts"))
	run("project", append([]string{"project", "--nats=" + nats, kubeconfig("projector")}, i.ProbeArguments()...)...)
	require.NoError(t, i.LayAPI(ctx))
	run("archive-1", archiver...)
	require.NoError(t, i.LayKind(ctx))
	return lastShipper
}

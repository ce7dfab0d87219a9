package ha

import (
	"context"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// Most of these tests wait: for elections, and for what comes again.
func TestMain(m *testing.M) {
	need.Tools(need.Package)
	suite.Main(m, 4)
}

func TestMintlogWithTwoOfEachPartOnAClusterOfThree(t *testing.T) {
	t.Parallel()
	h, err := Open(t.Context(), sandbox.Open(t, SandboxOptions(sandbox.Options{})))
	require.NoError(t, err)
	credentials, err := h.LayApplication(t.Context(), sandbox.TenantAcme, "rolling", sandbox.Users(100)...) // an account takes twenty mints in quick succession
	require.NoError(t, err)
	t.Run("no mint fails while every component is restarted, one at a time", func(t *testing.T) {
		rolling, err := h.RollingRestart(t.Context(), 200, credentials)
		require.NoError(t, err)
		require.Zero(t, rolling.Failed, "%v", rolling.Failures)
		require.GreaterOrEqual(t, rolling.Mints, 200)
		require.Len(t, rolling.Restarts, 12)
		t.Logf("%d mints, %d repeats, %s", rolling.Mints, rolling.Repeats, rolling.Took)
	})
	t.Run("a mint is attributed after the leader of the stream was killed", func(t *testing.T) {
		leader, err := h.NATS.Leader(t.Context(), eventsStream)
		require.NoError(t, err)
		h.NATS.Server(leader).Kill()
		id, _, err := h.Mint(t.Context(), credentials[0])
		require.NoError(t, err)
		require.NoError(t, h.AwaitAttributed(t.Context(), credentials[0], id))
		require.NoError(t, h.NATS.Server(leader).Restart(t.Context()))
		require.NoError(t, h.NATS.AwaitReplicas(t.Context(), eventsStream))
	})
	t.Run("one replica of the accounts role works at a time, and the other follows", h.elections)
	t.Run("what went with the stream, and with the whole cluster, comes back from the archive and from the files", h.losses)
}

// replicas are those of the accounts role.
func (h *House) replicas() []*process.Process {
	return []*process.Process{h.Process("accounts-0"), h.Process("accounts-1")}
}

// atWork is the replica of the accounts role whose log said last that it is at work.
func (h *House) atWork(t *testing.T) (working *process.Process) {
	t.Helper()
	last := ""
	for _, replica := range h.replicas() {
		text, err := os.ReadFile(replica.LogFile())
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			if strings.Contains(line, "became the leader") && line > last {
				working, last = replica, line
			}
		}
	}
	require.NotNil(t, working)
	return working
}

func (h *House) elections(t *testing.T) {
	killed := h.atWork(t)
	killed.Kill()
	h.served(t, "after-a-kill")

	// One that is frozen until another is at work notices, writes nothing more and ends.
	frozen := h.atWork(t)
	require.NoError(t, syscall.Kill(frozen.PID(), syscall.SIGSTOP))
	h.served(t, "after-a-freeze")
	require.NoError(t, syscall.Kill(frozen.PID(), syscall.SIGCONT))
	wait.True(t, func() bool { return !frozen.Running() }, "a replica that lost its lease ends")
	text, err := os.ReadFile(frozen.LogFile())
	require.NoError(t, err)
	require.Contains(t, string(text), "lost the leader election Lease")
	require.NoError(t, frozen.Restart(t.Context()))
}

// served wants whoever is at work to seed a new application. A replica that has ended is started again meanwhile, as the
// kubelet does: on a machine that is too busy to renew it one can lose its lease.
func (h *House) served(t *testing.T, application string) (credential string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var kubelet sync.WaitGroup
	kubelet.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			for _, replica := range h.replicas() {
				if !replica.Running() {
					_ = replica.Restart(ctx) // what fails is tried again
				}
			}
		}
	})
	credentials, err := h.LayApplication(ctx, sandbox.TenantAcme, application, "app")
	cancel()
	kubelet.Wait()
	require.NoError(t, err)
	return credentials[0]
}

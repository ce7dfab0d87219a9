package sandbox_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestASandboxListensOnLoopbackOnlyAndLeavesNoProcessAndNoDirectoryWhenItIsInterrupted(t *testing.T) {
	need.Tools(t)
	ctx, interrupt := context.WithCancel(t.Context())
	s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1})
	require.NoError(t, err)
	for _, server := range s.Processes() {
		addresses := listeners(t, server.PID())
		require.NotEmpty(t, addresses, "%s listens nowhere", server.Name())
		for _, address := range addresses {
			require.Regexp(t, `^(0100007F|0000000000000000FFFF00000100007F|00000000000000000000000001000000):`, address, server.Name())
		}
	}
	_, err = s.Run(ctx, "sleeper", "/bin/sleep", "1000")
	require.NoError(t, err)
	processes := s.Processes()
	require.Len(t, processes, 5)
	interrupt()
	wait.True(t, func() bool {
		for _, process := range processes {
			if syscall.Kill(-process.PID(), 0) == nil {
				return false
			}
		}
		_, err := os.Stat(s.Directory())
		return os.IsNotExist(err)
	})
}

// listeners are the addresses on which a process listens, as the kernel writes them.
func listeners(t *testing.T, pid int) (addresses []string) {
	t.Helper()
	folder := fmt.Sprintf("/proc/%d/", pid)
	descriptors, err := filepath.Glob(folder + "fd/*")
	require.NoError(t, err)
	sockets := map[string]bool{}
	for _, descriptor := range descriptors {
		target, _ := os.Readlink(descriptor) // it may be closed by now
		sockets[target] = true
	}
	for _, table := range []string{"tcp", "tcp6"} {
		text, _ := os.ReadFile(folder + "net/" + table) // there may be no IPv6
		for line := range strings.Lines(string(text)) {
			const listens = "0A"
			if fields := strings.Fields(line); fields[3] == listens && sockets["socket:["+fields[9]+"]"] {
				addresses = append(addresses, fields[1])
			}
		}
	}
	return addresses
}

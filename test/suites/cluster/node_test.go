//go:build cluster

// Package cluster tests the chart and the documented procedures in real pods. Run it with "make test-cluster".
package cluster

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

func TestNodeRunsPodsInIsolation(t *testing.T) {
	hostSettings := func() string {
		out, err := exec.Command("sysctl", "vm.overcommit_memory", "vm.panic_on_oom", "kernel.panic", "kernel.panic_on_oops",
			"kernel.keys", "kernel.hostname", "net.ipv4.ip_forward").Output()
		require.NoError(t, err)
		return string(out)
	}
	before := hostSettings()
	n := node.Start(t)
	n.Run(t, "kubectl run sleeper --image localhost/pause:1; kubectl wait pod/sleeper --for condition=Ready --timeout 2m")
	require.Equal(t, "10.96.0.0/16 dev cni0\n10.244.0.0/24 dev cni0", n.Run(t, "ip route | cut -d' ' -f1-3"))
	require.Equal(t, before, hostSettings())
}

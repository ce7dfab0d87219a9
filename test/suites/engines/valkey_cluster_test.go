package engines_test

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/wait"
	"github.com/mintlog/mintlog/test/suites/engines"
)

// valkeyCluster switches through a headless Service, while the kubelet of one node is late with each change.
func (c *conformance) valkeyCluster(t *testing.T) {
	need.Mounts(t)
	nodes, err := c.engine.(*engines.Valkey).StartCluster(t.Context())
	require.NoError(t, err)
	var hosts, port string
	for _, node := range nodes {
		wait.True(t, func() bool { return node.ServesAllSlots(t.Context()) })
		var ip string
		ip, port, err = net.SplitHostPort(node.NodeAddress())
		require.NoError(t, err)
		hosts += ip + " cache.example\n"
	}
	refresh := func(username string, nodes ...*engines.Valkey) {
		for _, node := range nodes {
			require.NoError(t, node.Apply(t.Context(), username, c.storedPassword(t, c.name+"."+username+".account")))
		}
	}
	refresh("blue", nodes...)
	target, old := c.name+"-cluster", c.passwords["blue"]
	_, err = c.sandbox.Apply(t.Context(), tenant, object{
		"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": target}, "stringData": object{"username": "blue", "password": old},
	})
	require.NoError(t, err)

	command := pluginCommand(t, c.sandbox, "switch", c.name+".blue", c.name+".green", "--to-secret="+target, "--restart=auto",
		"--address=cache.example:"+port, "--tls=disable", "--timeout=3m")
	run := startCommand(t, withHosts(t, command, hosts), "")
	run.awaitMessage(t, "rejects the password")
	refresh("green", nodes[0], nodes[1])
	run.awaitMessage(t, "Waiting: only one of")
	require.True(t, c.storedPassword(t, target) == old, "it published a password that one node refuses")
	refresh("green", nodes[2])

	run.awaitMessage(t, "still accepts the old password")
	refresh("blue", nodes[0], nodes[1])
	run.awaitMessage(t, "may still work: only one of")
	require.NotContains(t, run.messages(), "Revoked")
	refresh("blue", nodes[2])
	run.requireExit(t, 0)
	for _, node := range nodes {
		assert.NoError(t, node.Login(t.Context(), "green", c.storedPassword(t, target)))
		assert.ErrorIs(t, node.Login(t.Context(), "blue", old), engines.ErrRefused)
	}
}

// withHosts gives a command an /etc/hosts of its own.
func withHosts(t *testing.T, command *exec.Cmd, hosts string) *exec.Cmd {
	file := filepath.Join(t.TempDir(), "hosts")
	require.NoError(t, os.WriteFile(file, []byte(hosts), 0o644))
	arguments := []string{"--map-root-user", "--mount", "sh", "-ec", `mount --bind "$0" /etc/hosts; exec "$@"`, file}
	isolated := exec.CommandContext(t.Context(), "unshare", append(arguments, command.Args...)...)
	isolated.Dir, isolated.Env = command.Dir, command.Env
	return isolated
}

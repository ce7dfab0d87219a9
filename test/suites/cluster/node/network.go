//go:build cluster

package node

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// A network is a bridge in a network namespace of its own, with one port for each node and no other link.
type network struct {
	pid string // of the process that holds the namespace
}

func newNetwork(t testing.TB) *network {
	t.Helper()
	c := exec.Command("unshare", "--net", "sh", "-ec", "ip link add switch up type bridge; echo ready; exec cat")
	stdin, err := c.StdinPipe()
	require.NoError(t, err)
	stdout, err := c.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, c.Start())
	t.Cleanup(func() {
		assert.NoError(t, stdin.Close())
		assert.NoError(t, c.Wait())
	})
	_, err = bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err, "the bridge was not created")
	return &network{pid: strconv.Itoa(c.Process.Pid)}
}

func (w *network) link(arguments ...string) error {
	out, err := exec.Command("nsenter", append([]string{"-t", w.pid, "-n", "ip", "link"}, arguments...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("ip link %v: %w: %s", arguments, err, out)
	}
	return nil
}

// plug gives a node that is booting its eth0. The MAC address is fixed, so that the other nodes' ARP caches stay valid.
func (w *network) plug(n *Node) error {
	return w.link("add", n.Name, "up", "master", "switch", "type", "veth",
		"peer", "name", "eth0", "address", fmt.Sprintf("02:00:00:00:01:%02x", n.number), "netns", n.read("unshare.pid"))
}

func (w *network) unplug(n *Node) error { return w.link("delete", n.Name) }

// CutOff drops every packet between a node of a cluster and the others. Its processes keep running.
func (n *Node) CutOff(t testing.TB) {
	t.Helper()
	require.NoError(t, n.network.link("set", n.Name, "nomaster"))
}

// Reconnect ends CutOff.
func (n *Node) Reconnect(t testing.TB) {
	t.Helper()
	require.NoError(t, n.network.link("set", n.Name, "master", "switch"))
}

// Dial opens a connection to an IP address from inside the node's network namespace.
func (n *Node) Dial(ctx context.Context, protocol, address string) (conn net.Conn, err error) {
	namespace, err := os.Open("/proc/" + n.pid + "/ns/net")
	if err != nil {
		return nil, err
	}
	defer namespace.Close()
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // never unlocked, so the thread ends with this goroutine
		if err = unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err == nil {
			conn, err = new(net.Dialer).DialContext(ctx, protocol, address)
		}
	}()
	<-done
	return conn, err
}

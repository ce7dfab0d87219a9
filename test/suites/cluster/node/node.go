//go:build cluster

// Package node runs a Kubernetes cluster of one or several nodes with containerd, kubelet and kube-proxy for a test. Each
// node has its own namespaces and cgroups, has no route out, and changes no global sysctl. It requires root, and cgroup v1 or v2.
package node

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// The addresses of the kube-apiservers, which init.sh assigns.
const (
	FirstAPIServer  = "10.244.0.1:6443"
	SecondAPIServer = secondIP + ":6443"
	secondIP        = "10.244.0.254"
)

// A Node is a one-node cluster, or a node of a Cluster.
type Node struct {
	Name string   // in Kubernetes
	Root string   // the repository root, where commands run
	Home string   // $HOME of commands; the path is the same inside and outside the node
	Env  []string // the environment of commands; tests may append to it

	state string
	pid   string // of the node's PID 1
	stop  func() error

	exited  chan error
	network *network // nil for a one-node cluster
	number  int      // in the network, from 1
	role    Role
}

// Start boots a node that stops when the test ends. If the test fails, the node's logs are kept.
func Start(t testing.TB) *Node {
	t.Helper()
	n := newNode(t, "mintlog-control-plane")
	n.Boot(t)
	t.Cleanup(func() { n.describeFailure(t) })
	n.importPause(t)
	return n
}

// newNode returns a node that is powered off.
func newNode(t testing.TB, name string) *Node {
	t.Helper()
	root, err := process.Root()
	require.NoError(t, err)
	declareNeeds(t, root)
	directory, err := process.NewDirectory("mintlog-node-")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, directory.Remove()) })

	n := &Node{Name: name, Root: root, Home: filepath.Join(directory.Path, "home"), state: directory.Path}
	n.Env = []string{
		"PATH=" + filepath.Join(root, "bin") + ":" + os.Getenv("PATH") + ":/usr/sbin", "HOME=" + n.Home, "LANG=C.UTF-8", "STATE=" + n.state,
		"KUBECONFIG=/etc/kubernetes/admin.conf", "CONTAINERD_NAMESPACE=k8s.io", "CONTAINERD_ADDRESS=" + filepath.Join(n.state, "containerd.sock"),
	}
	require.NoError(t, os.Mkdir(filepath.Join(n.state, "log"), 0o755))
	t.Cleanup(func() {
		n.PowerOff(t)
		n.keepLogs(t)
	})
	return n
}

// importPause imports the image without which no pod starts.
func (n *Node) importPause(t testing.TB) {
	t.Helper()
	n.Import(t, Image{Name: "localhost/pause:1", Entrypoint: []string{"/sleep", "infinity"}, Files: map[string]string{"/sleep": "/bin/sleep"}})
}

// PowerOff kills every process of the node at once. Its files remain, including writes that were not synced. Other nodes
// see only silence: no connection is closed.
func (n *Node) PowerOff(t testing.TB) {
	t.Helper()
	if n.stop != nil {
		if n.network != nil {
			assert.NoError(t, n.network.unplug(n))
		}
		assert.NoError(t, n.stop(), "the node did not stop cleanly")
	}
	n.stop, n.pid = nil, ""
}

// Boot starts a node that is powered off. Pods return by themselves, and a second kube-apiserver does not.
func (n *Node) Boot(t testing.TB) {
	t.Helper()
	n.powerOn(t)
	n.awaitBoot(t)
}

func (n *Node) powerOn(t testing.TB) {
	t.Helper()
	require.NoError(t, os.RemoveAll(filepath.Join(n.state, "status")))
	require.NoError(t, os.RemoveAll(filepath.Join(n.state, "isolated")))
	log, err := os.Create(filepath.Join(n.state, "log", "init.log"))
	require.NoError(t, err)
	defer log.Close()

	c := exec.Command("bash", "test/suites/cluster/node/isolate.sh")
	c.Dir, c.Env, c.Stdout, c.Stderr = n.Root, n.Env, log, log
	// The node stops when this pipe closes. In its own session it can still clean up after the test is killed.
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	pipe, err := c.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, c.Start())
	exited := make(chan error, 1)
	go func() { exited <- c.Wait() }()
	n.stop = func() error {
		_ = pipe.Close() // already closed if the node has exited
		return <-exited
	}
	n.exited = exited
	if n.network == nil {
		return
	}
	wait.True(t, func() bool { return len(exited) > 0 || n.read("isolated") != "" }, "the node has no namespaces")
	require.NotEmpty(t, n.read("isolated"), "the node did not start:\n%s", n.read("log/init.log"))
	require.NoError(t, n.network.plug(n))
	_, err = fmt.Fprintln(pipe)
	require.NoError(t, err)
}

func (n *Node) awaitBoot(t testing.TB) {
	t.Helper()
	wait.True(t, func() bool { return len(n.exited) > 0 || n.read("status") != "" }, "the node is not ready")
	require.Equal(t, "0", n.read("status"), "the node did not start:\n%s", n.read("log/init.log"))
	pid, err := exec.Command("pgrep", "-P", n.read("unshare.pid")).Output()
	require.NoError(t, err)
	n.pid = strings.TrimSpace(string(pid))
}

// read returns a file of the state directory, or "" if it does not exist yet.
func (n *Node) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(n.state, name))
	return strings.TrimSpace(string(text))
}

func (n *Node) describeFailure(t testing.TB) {
	if t.Failed() {
		out, _ := n.Try("kubectl get pods -A -o wide; kubectl get events -A --field-selector type=Warning --sort-by lastTimestamp | tail -15")
		t.Log("\n" + out)
	}
}

func (n *Node) keepLogs(t testing.TB) {
	if t.Failed() {
		kept, err := os.MkdirTemp("", "mintlog-cluster-logs-")
		require.NoError(t, err)
		require.NoError(t, os.Rename(filepath.Join(n.state, "log"), filepath.Join(kept, "log")))
		t.Log("server and pod logs of", n.Name, "are kept in", kept)
	}
}

// Volume creates a 10Gi PersistentVolume without a storage class; the node has no provisioner. Like kind's volumes it is a
// world-writable hostPath on this node, to which kubelet applies no fsGroup.
func (n *Node) Volume(t testing.TB, name string) {
	t.Helper()
	path := "/var/lib/volumes/" + name
	n.Run(t, "install -d -m 0777 "+path)
	n.Apply(t, fmt.Sprintf(`
apiVersion: v1
kind: PersistentVolume
metadata: {name: %s}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  hostPath: {path: %s}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%s]}]}]}}`, name, path, n.Name))
}

// RestartAPIServer restarts kube-apiserver with additional flags. Several restarts in a row make the node NotReady.
func (n *Node) RestartAPIServer(t testing.TB, flags ...string) {
	t.Helper()
	n.Run(t, "cat >/etc/kubernetes/apiserver.flags <<'END'\n"+strings.Join(flags, "\n")+"\nEND\nkill -KILL $(</run/kube-apiserver.pid)")
	n.Eventually(t, "kubectl get --raw /readyz")
}

// SetAuditing restarts kube-apiserver with or without its audit flags. Without them, its earlier log is deleted.
func (n *Node) SetAuditing(t testing.TB, isEnabled bool) {
	t.Helper()
	if isEnabled {
		n.Run(t, "rm -f /etc/kubernetes/no-audit")
	} else {
		n.Run(t, "touch /etc/kubernetes/no-audit; rm /var/log/audit/kube/*")
	}
	n.RestartAPIServer(t)
}

// StartSecondAPIServer starts another kube-apiserver on the same etcd, with its own address and audit log, and returns
// its URL. The kubernetes Service leads to both.
func (n *Node) StartSecondAPIServer(t testing.TB, auditLog string) string {
	t.Helper()
	const url = "https://" + SecondAPIServer
	n.Run(t, `mapfile -d '' command </proc/$(</run/kube-apiserver.pid)/cmdline
		"${command[@]}" --{advertise,bind}-address=`+secondIP+` --audit-log-path=`+auditLog+` >>/var/log/kube-apiserver-2.log 2>&1 &`)
	n.Eventually(t, "kubectl get --raw /readyz --server "+url)
	return url
}

func declareNeeds(t testing.TB, root string) {
	t.Helper()
	output, err := exec.Command("bash", filepath.Join(root, "test/suites/cluster/node/check-host.sh")).CombinedOutput()
	require.NoError(t, err, "%s", output)
	for _, p := range []struct{ program, debianPackage string }{
		{"containerd", "containerd"}, {"runc", "runc"}, {"/usr/lib/cni/bridge", "containernetworking-plugins"}, {"iptables", "iptables"},
		{"dnsmasq", "dnsmasq-base"}, {"ip", "iproute2"}, {"nsenter", "util-linux"}, {"pgrep", "procps"}, {"openssl", "openssl"},
	} {
		need.SystemProgram(t, p.debianPackage, p.program)
	}
	for _, name := range strings.Fields("etcd kube-apiserver kube-controller-manager kube-scheduler kubelet kube-proxy kubeadm kubectl helm helm3") {
		require.FileExists(t, filepath.Join(root, "bin", name), "make test-cluster provides it")
	}
}

//go:build cluster

package node

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/util/wait"
)

// Command prepares a bash script, with errexit and pipefail, to run on the node in the repository root. Its Kubernetes user
// is kubernetes-admin, an ordinary cluster-admin. It can reach pod and Service IPs, but resolves no Service name.
func (n *Node) Command(ctx context.Context, script string) *exec.Cmd {
	c := exec.CommandContext(ctx, "nsenter", "-t", n.pid, "-n", "-m", "-p", "-u", "-i", "env", "-C", n.Root, "bash", "-eo", "pipefail", "-c", script)
	c.Env, c.WaitDelay = n.Env, 10*time.Second
	return c
}

// Try runs a script and returns its trimmed standard output. The error includes both outputs.
func (n *Node) Try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	var stderr bytes.Buffer
	c := n.Command(ctx, script)
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", script, err, out, &stderr)
	}
	return strings.TrimSpace(string(out)), err
}

// Run runs a script that must succeed.
func (n *Node) Run(t testing.TB, script string) string {
	t.Helper()
	out, err := n.Try(script)
	require.NoError(t, err)
	return out
}

// Eventually repeats a script until it succeeds, for up to three minutes.
func (n *Node) Eventually(t testing.TB, script string) string {
	t.Helper()
	var out string
	var last error
	err := wait.PollUntilContextTimeout(t.Context(), 2*time.Second, 3*time.Minute, true, func(context.Context) (bool, error) {
		out, last = n.Try(script)
		return last == nil, nil
	})
	require.NoError(t, err, "%v", last)
	return out
}

// Apply applies a manifest server-side.
func (n *Node) Apply(t testing.TB, manifest string) {
	t.Helper()
	c := n.Command(t.Context(), "kubectl apply --server-side --filename -")
	c.Stdin = strings.NewReader(manifest)
	out, err := c.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

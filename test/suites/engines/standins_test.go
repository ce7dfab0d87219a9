package engines_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A pluginRun is a running kubectl-credentials. It is killed when its test ends.
type pluginRun struct {
	command *exec.Cmd
	stdout  strings.Builder
	stderr  string // a path
	exited  atomic.Bool
}

func startPlugin(t *testing.T, s *sandbox.Sandbox, stdin string, arguments ...string) *pluginRun {
	t.Helper()
	return startCommand(t, pluginCommand(t, s, arguments...), stdin)
}

func pluginCommand(t *testing.T, s *sandbox.Sandbox, arguments ...string) *exec.Cmd {
	return s.Command(t.Context(), sandbox.ClusterAdmin, "kubectl-credentials", append([]string{"-n", tenant}, arguments...)...)
}

func startCommand(t *testing.T, command *exec.Cmd, stdin string) *pluginRun {
	t.Helper()
	r := &pluginRun{command: command, stderr: filepath.Join(t.TempDir(), "stderr")}
	stderr, err := os.Create(r.stderr)
	require.NoError(t, err)
	defer stderr.Close()
	r.command.Stdin, r.command.Stdout, r.command.Stderr = strings.NewReader(stdin), &r.stdout, stderr
	require.NoError(t, r.command.Start())
	go func() {
		_ = r.command.Wait()
		r.exited.Store(true)
	}()
	return r
}

func (r *pluginRun) messages() string {
	text, _ := os.ReadFile(r.stderr)
	return string(text)
}

func (r *pluginRun) awaitMessage(t *testing.T, message string) {
	t.Helper()
	wait.True(t, func() bool { return r.exited.Load() || strings.Contains(r.messages(), message) })
	require.Contains(t, r.messages(), message)
}

func (r *pluginRun) requireExit(t *testing.T, code int) *pluginRun {
	t.Helper()
	wait.True(t, r.exited.Load)
	require.Equal(t, code, r.command.ProcessState.ExitCode(), r.messages())
	return r
}

// applyAccount is one pass of an operator over an account Secret. The operator is stalled between calls.
func (c *conformance) applyAccount(t *testing.T, username string) {
	t.Helper()
	require.NoError(t, c.engine.Apply(t.Context(), username, c.storedPassword(t, c.name+"."+username+".account")))
}

// missingSecret is what an operator does if the Secret of one of its users does not exist.
type missingSecret int

const (
	skipsThatUser   missingSecret = iota
	skipsLaterUsers               // Percona's operator for MySQL
	skipsAllUsers                 // valkey-operator, which builds one ACL file
)

// reconcile is one pass of an operator over the users in its object.
func (c *conformance) reconcile(t *testing.T, usernames ...string) {
	t.Helper()
	isMissing := func(username string) bool {
		_, err := c.core.Secrets(tenant).Get(t.Context(), c.name+"."+username+".account", metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	}
	if c.missing == skipsAllUsers && slices.ContainsFunc(usernames, isMissing) {
		return
	}
	for _, username := range usernames {
		if !isMissing(username) {
			c.applyAccount(t, username)
		} else if c.missing == skipsLaterUsers {
			return
		}
	}
}

func (c *conformance) storedPassword(t *testing.T, name string) string {
	t.Helper()
	secret, err := c.core.Secrets(tenant).Get(t.Context(), name, metav1.GetOptions{})
	require.NoError(t, err)
	return string(secret.Data["password"])
}

// startClient logs in continuously until stop is called, and fails the test if one login fails.
func (c *conformance) startClient(t *testing.T, username, password string) (stop func()) {
	var stopped atomic.Bool
	var client sync.WaitGroup
	client.Go(func() {
		for logins := 1; assert.NoError(t, c.engine.Login(context.Background(), username, password), "a client of %s", username); logins++ {
			if stopped.Load() {
				t.Logf("%d logins as %s", logins, username)
				return
			}
			time.Sleep(10 * time.Millisecond) // bounds the load
		}
	})
	stop = func() {
		stopped.Store(true)
		client.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// startDrainingPod creates a terminating pod that has read the target Secret. A switch must not revoke before remove is called.
func (c *conformance) startDrainingPod(t *testing.T) (remove func()) {
	pods := c.core.Pods(tenant)
	secret := corev1.EnvFromSource{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: c.name}}}
	_, err := pods.Create(t.Context(), &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: c.name, Finalizers: []string{"example.com/draining"}},
		Spec:       corev1.PodSpec{NodeName: "node", Containers: []corev1.Container{{Name: "client", Image: "client", EnvFrom: []corev1.EnvFromSource{secret}}}},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
	require.NoError(t, pods.Delete(t.Context(), c.name, *metav1.NewDeleteOptions(0)))
	return func() {
		_, err := pods.Patch(t.Context(), c.name, types.MergePatchType, []byte(`{"metadata": {"finalizers": null}}`), metav1.PatchOptions{})
		require.NoError(t, err)
	}
}

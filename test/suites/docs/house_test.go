package docs

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
)

// cluster is where what the documents say is tried. Its kube-apiserver has the audit flags of the quickstart.
var cluster *sandbox.Sandbox

// root is the repository's root.
var root string

func TestMain(m *testing.M) {
	root = filepath.Dir(filepath.Dir(need.Program(need.Package, "helm")))
	need.Sandbox(need.Package)
	suite.Main(m, 0)
}

var sharedCluster = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
	flags, err := quickstartFlags(root)
	if err != nil {
		return nil, err
	}
	return sandbox.Start(ctx, sandbox.Options{Apiservers: 1, Log: os.Stderr, ExtraAPIServerFlags: flags})
})

// useCluster comes first in each test that needs the shared servers, and leaves that test to "make test-all".
func useCluster(t *testing.T) {
	t.Helper()
	need.Tools(t)
	cluster = sharedCluster()
}

// runOffline returns the standard output of a program of bin/ that knows no cluster. It must succeed.
func runOffline(t *testing.T, name string, arguments ...string) []byte {
	t.Helper()
	command := exec.CommandContext(t.Context(), need.Program(t, name), arguments...)
	command.Dir, command.Env, command.Stderr = root, []string{"HOME=" + t.TempDir()}, t.Output()
	out, err := command.Output()
	require.NoError(t, err, "%s", command)
	return out
}

// environment is a person's at a terminal.
func environment(t *testing.T, person string) []string {
	t.Helper()
	tools := t.TempDir()
	// The sandbox has laid mintlog's roles and policies; an installation finds none.
	helm := fmt.Sprintf("#!/bin/sh\ncase \"$1 $2\" in install*|\"upgrade --install\") set -- \"$@\" --take-ownership --force-conflicts;; esac\nexec %s \"$@\"\n", filepath.Join(root, "bin", "helm"))
	require.NoError(t, os.WriteFile(filepath.Join(tools, "helm"), []byte(helm), 0o700))
	return []string{
		"PATH=" + strings.Join([]string{tools, filepath.Join(root, "bin"), os.Getenv("PATH")}, ":"),
		"HOME=" + t.TempDir(), "LC_ALL=C.UTF-8", "TZ=UTC", "KUBECONFIG=" + cluster.Kubeconfig(person, 0), "MINTLOG_VICTORIALOGS=" + cluster.VictoriaLogsURL(),
	}
}

// podArguments are those of the chart's StatefulSet, with its ServiceAccount and the sandbox's files and addresses.
func podArguments(t *testing.T) (arguments []string) {
	t.Helper()
	set, err := cluster.Kubernetes(sandbox.ClusterAdmin, 0).AppsV1().StatefulSets(sandbox.Namespace).Get(t.Context(), "mintlog", metav1.GetOptions{})
	require.NoError(t, err)
	kubeconfig, err := cluster.ServiceAccountKubeconfig(t.Context(), set.Spec.Template.Spec.ServiceAccountName, 0)
	require.NoError(t, err)
	for _, argument := range set.Spec.Template.Spec.Containers[0].Args {
		if !strings.HasPrefix(argument, "--audit-log=") && !strings.Contains(argument, "=/etc/mintlog/") { // which adds up, and what is not mounted here
			arguments = append(arguments, argument)
		}
	}
	certificate, key := cluster.MintCertificate()
	host, port, err := net.SplitHostPort(cluster.MintAddress())
	require.NoError(t, err)
	return append(arguments, "--kubeconfig="+kubeconfig, "--bind-address="+host, "--secure-port="+port, "--tls-cert-file="+certificate,
		"--tls-private-key-file="+key, "--state="+cluster.StateDirectory(), "--victorialogs="+cluster.VictoriaLogsURL(),
		"--metrics-address="+cluster.MetricsAddress(), "--audit-log="+cluster.AuditLog(0))
}

// startPod runs what the chart's StatefulSet would.
func startPod(t *testing.T) {
	t.Helper()
	certificate, key := cluster.MintCertificate()
	showCertificate(t, certificate, key)
	_, err := cluster.Run(t.Context(), "mintlog", cluster.Binary(), podArguments(t)...)
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	require.NoError(t, cluster.LayAPI(ctx))
	sets := cluster.Kubernetes(sandbox.ClusterAdmin, 0).AppsV1().StatefulSets(sandbox.Namespace)
	set, err := sets.Get(ctx, "mintlog", metav1.GetOptions{})
	require.NoError(t, err)
	set.Status.Replicas, set.Status.ReadyReplicas = 1, 1 // the sandbox runs no StatefulSet controller
	_, err = sets.UpdateStatus(ctx, set, metav1.UpdateOptions{})
	require.NoError(t, err)
}

// showCertificate puts what the sandbox's API is served with where the chart has its own: there the doctor looks at it.
func showCertificate(t *testing.T, certificate, key string) {
	t.Helper()
	secrets := cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.Namespace)
	secret, err := secrets.Get(t.Context(), "mintlog-mint-tls", metav1.GetOptions{})
	require.NoError(t, err)
	for name, path := range map[string]string{"tls.crt": certificate, "tls.key": key} {
		secret.Data[name], err = os.ReadFile(path)
		require.NoError(t, err)
	}
	_, err = secrets.Update(t.Context(), secret, metav1.UpdateOptions{})
	require.NoError(t, err)
}

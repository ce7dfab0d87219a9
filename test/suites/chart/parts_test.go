package chart

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// Where the chart mounts what a part is given.
const (
	mountedNkey        = "/etc/mintlog/nats/nkey"
	mountedTLS         = "/etc/mintlog/tls/"
	mountedState       = "/var/lib/mintlog"
	mountedKey         = "/etc/mintlog/archive"
	mountedAuthorities = "/etc/mintlog/authorities"
)

// arguments are those of a rendered container, with the paths of this machine in the place of what it mounts.
func arguments(t *testing.T, part string, rendered []string, nats *natsserver.Guarded) []string {
	t.Helper()
	certificate, key := cluster.MintCertificate()
	_, port, err := net.SplitHostPort(cluster.MintAddress())
	require.NoError(t, err)
	here := strings.NewReplacer(
		mountedNkey, nats.Seed(strings.ToUpper(part)), mountedTLS+"tls.crt", certificate, mountedTLS+"tls.key", key,
		mountedState, filepath.Join(t.TempDir(), "state"), mountedKey, t.TempDir(), "--secure-port=6443", "--secure-port="+port, "--shutdown-delay=5s", "--shutdown-delay=0s",
	)
	all := []string{}
	for _, argument := range rendered {
		all = append(all, here.Replace(argument))
	}
	return append(all, "--metrics-address=")
}

// startNATS starts a server with the account file that speaks TLS, with a certificate of an authority that nobody knows
// by himself. The processes that the test starts know it by the variable that the chart gives them.
func startNATS(t *testing.T) *natsserver.Guarded {
	t.Helper()
	nats := natsserver.StartGuarded(t)
	certificate, key, err := cluster.ServingAuthority().Issue(sandbox.Identity{Name: "nats", Hosts: []string{"127.0.0.1"}})
	require.NoError(t, err)
	authorities := t.TempDir()
	for file, content := range map[string][]byte{
		filepath.Join(nats.Directory, "tls.crt"): certificate, filepath.Join(nats.Directory, "tls.key"): key,
		filepath.Join(authorities, "platform.crt"): cluster.ServingAuthority().PEM(),
	} {
		require.NoError(t, os.WriteFile(file, content, 0o600))
	}
	require.NoError(t, nats.Configure("include accounts.conf", fmt.Sprintf("tls { cert_file: %q, key_file: %q }", filepath.Join(nats.Directory, "tls.crt"), filepath.Join(nats.Directory, "tls.key"))))
	require.NoError(t, nats.Restart(t.Context()))
	t.Setenv("MINTLOG_CA_DIR", authorities)
	return nats
}

func TestThePartsDoTheMainJobWithTheArgumentsIdentitiesAndKeysThatTheChartGivesThem(t *testing.T) {
	useCluster(t)
	nats := startNATS(t)
	url := "tls://" + nats.Address
	text := render(t, "--values", shapes(t)["large"], "--set", strings.Join([]string{
		"stream.url=" + url, "stream.replicas=1", "stream.maxBytes=67108864", "stream.evidenceMaxBytes=67108864",
		"victorialogs.url=" + cluster.VictoriaLogsURL(), "ingest.files.auditLog=" + cluster.AuditLog(0),
		"mint.attribution=strict", // the mint server reads more of the stream then
	}, ","))
	for _, w := range workloads(t, text) {
		part := strings.TrimPrefix(w.name, "mintlog-")
		if part != "page" {
			want := []corev1.EnvVar{{Name: "MINTLOG_CA_DIR", Value: mountedAuthorities}}
			if part == "ingest" {
				nodeName := &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "spec.nodeName"}}
				want = append(want, corev1.EnvVar{Name: "MINTLOG_NODE_NAME", ValueFrom: nodeName})
			}
			require.Equal(t, want, w.pod.Containers[0].Env)
		}
		arguments := arguments(t, part, w.pod.Containers[0].Args, nats)
		if *w.pod.AutomountServiceAccountToken {
			kubeconfig, err := cluster.ServiceAccountKubeconfig(t.Context(), w.pod.ServiceAccountName, 0)
			require.NoError(t, err)
			arguments = append(arguments, "--kubeconfig="+kubeconfig)
		}
		if part == "mint" {
			arguments = append(arguments, "--bind-address=127.0.0.1")
		}
		process, err := cluster.Run(t.Context(), w.name, "bin/mintlog", arguments...)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, process.Stop()) })
	}
	t.Cleanup(func() { // else no namespace could be deleted
		ctx, release := contextOf()
		defer release()
		_, err := send(ctx, admin, "delete", apiService, "")
		require.NoError(t, err)
	})
	require.NoError(t, cluster.LayAPI(t.Context()))
	require.NoError(t, cluster.LayKind(t.Context()))
	_, err := cluster.InstallRelease(t.Context(), sandbox.TenantAcme, "Postgres", "orders", sandbox.Values("app"))
	require.NoError(t, err)
	mintAndSeeTheName(t, cluster)
	wait.For(t, func() error {
		out, err := run(t, "mintlog", "who", "--namespace", sandbox.TenantAcme, "postgres-orders.app")
		if err != nil || !strings.Contains(out, "jane") || !strings.Contains(out, "new password") {
			return fmt.Errorf("who says %s: %w", out, err)
		}
		return nil
	})
	wait.True(t, func() bool { // it may miss what else a cluster has
		out, _ := run(t, "mintlog", "doctor", "--kubeconfig", cluster.Kubeconfig(sandbox.ClusterAdmin, 0), "--wait=1s", "--nats", url, "--nats-nkey-file", nats.Seed("DOCTOR"))
		return strings.Contains(out, "\nstream ") && !strings.Contains(out, "cannot inspect the stream")
	}, "the doctor looks at the stream")
}

// mintAndSeeTheName asks for a password as jane, and waits until the account's history says so.
func mintAndSeeTheName(t *testing.T, s *sandbox.Sandbox) {
	t.Helper()
	wait.For(t, func() error { // until the mint server has read the namespace
		_, err := s.Mint(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: "postgres-orders.app/mint?dryRun=All"})
		return err
	})
	minted, err := s.Mint(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: "postgres-orders.app/mint"})
	require.NoError(t, err)
	require.NoError(t, s.AwaitNamed(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: "postgres-orders.app"}, minted.ID, sandbox.Jane))
}

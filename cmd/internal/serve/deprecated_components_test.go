package serve

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"

	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/commandline"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestConfigFileSetsFlagsThatTheCommandLineDoesNot(t *testing.T) {
	nats, ingest := &connect.NATSFlags{}, &ingestFlags{}
	c := running(&cobra.Command{Use: "ingest"}, func(context.Context, runtime) ([]part, error) { return nil, nil }, nats, ingest)
	c.SetArgs([]string{"--nats-replicas=5", "--config=" + commandline.FileWith(t,
		"metrics-address: ''\nlog-level: warn\naudit-log: [a.log, 'b,c.log']\nnats: nats://127.0.0.1:1\nnats-replicas: 3\nstream-max-bytes: 4096\nnats-existing: true\n")})
	require.NoError(t, c.ExecuteContext(t.Context()))
	assert.Equal(t, []string{"a.log", "b,c.log"}, ingest.auditLogs)
	assert.Equal(t, stream.Options{URL: "nats://127.0.0.1:1", Existing: true, Replicas: 5, MaxBytes: 4096, EvidenceBytes: stream.DefaultEvidenceBytes}, nats.Options())
}

func TestConfigFileErrorsNameTheLine(t *testing.T) {
	for text, want := range map[string]string{
		"\naudit-lgo: [a]":             `line 2: "audit-lgo" is not a flag of this command; did you mean audit-log?`,
		"audit-log: a":                 "line 1: audit-log: must be a list",
		"state:":                       "line 1: state: must be a single value",
		"state: a\nstate: b":           "already set in line 1",
		"nats-replicas: many":          "line 1: nats-replicas",
		"nats: nats://sre:hunter2@x":   "must not contain a user, password or token",
		"nats: x":                      "(nats: line 1 of ",
		"- a":                          "must be a mapping",
		"state: a\n---\nstate: b":      "single YAML document",
		"webhook-address: 127.0.0.1:0": "--webhook-tls-cert-file", // enables the webhook, as the flag does
	} {
		err := program.Run(t, "all", "--config="+commandline.FileWith(t, text))
		require.ErrorContains(t, err, want)
		assert.NotContains(t, err.Error(), "hunter2")
	}
}

func TestLeaderElectionAndCertificates(t *testing.T) {
	t.Parallel()
	cluster := sandbox.Open(t, sandbox.Options{Apiservers: 1})
	leases := cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoordinationV1().Leases(sandbox.Namespace)
	require.NoError(t, leases.DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}))

	t.Run("a missing Lease that cannot be created is an error", func(t *testing.T) {
		for _, arguments := range [][]string{{"role", "--verb=get", "--resource=leases"}, {"rolebinding", "--role=lease-reader", "--user=" + sandbox.Ivan}} {
			_, err := cluster.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", slices.Concat([]string{"-n", sandbox.Namespace, "create"}, arguments, []string{"lease-reader"})...)
			require.NoError(t, err)
		}
		candidate, err := elected(newRuntime(0), sandbox.Namespace, cluster.RESTConfig(sandbox.Ivan, 0), nil)
		require.NoError(t, err)
		assert.ErrorContains(t, candidate(t.Context()), "allow this ServiceAccount to create leases")
	})
	kubeconfig, err := cluster.ServiceAccountKubeconfig(t.Context(), "accounts", 0)
	require.NoError(t, err)
	t.Run("--leader-elect=false works without a Lease", func(t *testing.T) {
		program.RunUntilCleanup(t, "accounts", "--metrics-address=", "--kubeconfig="+kubeconfig, "--leader-elect=false")
		require.NoError(t, cluster.LayKind(t.Context()))
		_, err := leases.Get(t.Context(), accountsLease, metav1.GetOptions{})
		assert.ErrorContains(t, err, "not found")
	})
	t.Run("the leader creates the Lease", func(t *testing.T) {
		program.RunUntilCleanup(t, "accounts", "--metrics-address=", "--kubeconfig="+kubeconfig, "--leader-lease-duration=42s")
		wait.True(t, func() bool {
			lease, err := leases.Get(t.Context(), accountsLease, metav1.GetOptions{})
			return err == nil && *lease.Spec.LeaseDurationSeconds == 42
		})
	})
	t.Run("certificates", func(t *testing.T) { testCertificateRenewal(t, cluster) })
}

func testCertificateRenewal(t *testing.T, cluster *sandbox.Sandbox) {
	const day, host, apiService = 24 * time.Hour, "mint.mintlog.svc", "v1alpha1.credentials.cozystack.io"
	client := cluster.Kubernetes(sandbox.ClusterAdmin, 0)
	secrets := client.CoreV1().Secrets(sandbox.Namespace)
	arguments := []string{"certificates", "--kubeconfig=" + cluster.Kubeconfig(sandbox.ClusterAdmin, 0), "--serving=tls=" + host}
	require.ErrorContains(t, program.Run(t, arguments...), "mintlog-ca")
	for _, name := range []string{"mintlog-ca", "tls"} {
		_, err := secrets.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
		require.NoError(t, err)
	}
	require.NoError(t, cluster.ApplyManifest(t.Context(), "", []byte(`
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: `+apiService+`}
spec: {group: credentials.cozystack.io, version: v1alpha1, groupPriorityMinimum: 1, versionPriority: 1, service: {namespace: mintlog, name: absent}}`)))
	for _, want := range []string{"secret mintlog-ca renewed\napiservice " + apiService + " renewed\nsecret tls renewed\n", ""} {
		out, err := program.Output(t, arguments...)
		require.NoError(t, err)
		assert.Equal(t, want, out)
	}

	now, newCAs := time.Now(), 0
	options := CertificateOptions{
		Client: client, Objects: dynamic.NewForConfigOrDie(cluster.RESTConfig(sandbox.ClusterAdmin, 0)), Now: func() time.Time { return now },
		Namespace: sandbox.Namespace, Authority: "mintlog-ca", APIService: apiService, Serving: []Serving{{Secret: "tls", Hosts: []string{host}}},
	}
	for range 7 * 365 / 25 {
		now = now.Add(25 * day)
		renewed, err := RenewCertificates(t.Context(), options)
		require.NoError(t, err)
		if slices.Contains(renewed, "apiservice "+apiService) {
			newCAs++
		}
		secret, err := secrets.Get(t.Context(), "tls", metav1.GetOptions{})
		require.NoError(t, err)
		pair, err := tls.X509KeyPair(secret.Data["tls.crt"], secret.Data["tls.key"])
		require.NoError(t, err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(secret.Data["ca.crt"])
		_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host, CurrentTime: now.Add(25 * day)})
		require.NoError(t, err, "it must be valid until the next run")
	}
	assert.Equal(t, 1, newCAs)
}

package chart

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// foreignKinds are of operators that the sandbox does not run; kube-apiserver is told that they exist.
var foreignKinds = []struct{ group, version, kind, plural string }{
	{"cert-manager.io", "v1", "Certificate", "certificates"},
	{"cert-manager.io", "v1", "Issuer", "issuers"},
	{"cilium.io", "v2", "CiliumNetworkPolicy", "ciliumnetworkpolicies"},
	{"monitoring.coreos.com", "v1", "ServiceMonitor", "servicemonitors"},
}

// installable is a cluster of its own: what is uninstalled is what the other tests stand on.
var installable = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
	s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, AuditPolicy: everyWrite()})
	if err != nil {
		return nil, err
	}
	for _, k := range foreignKinds {
		free := map[string]any{"type": "object", "x-kubernetes-preserve-unknown-fields": true}
		if _, err := s.Apply(ctx, "", map[string]any{
			"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": map[string]any{"name": k.plural + "." + k.group},
			"spec": map[string]any{
				"group": k.group, "scope": "Namespaced",
				"names": map[string]any{"kind": k.kind, "plural": k.plural},
				"versions": []any{map[string]any{"name": k.version, "served": true, "storage": true,
					"schema": map[string]any{"openAPIV3Schema": free}}},
			},
		}); err != nil {
			return nil, err
		}
	}
	return s, s.AddNamespace(ctx, "nats")
})

type installation struct {
	*sandbox.Sandbox
	t *testing.T
}

func (i *installation) helm(arguments ...string) (string, error) {
	i.t.Helper()
	out, err := i.Command(i.t.Context(), admin, "helm", append(arguments, "--namespace", sandbox.Namespace)...).CombinedOutput()
	return string(out), err
}

// deleted are the resources of what Helm has deleted since then, in turn, but for its own records.
func (i *installation) deleted(since time.Time) []string {
	i.t.Helper()
	log, err := os.ReadFile(i.AuditLog(0))
	require.NoError(i.t, err)
	received := map[time.Time]string{}
	for line := range bytes.Lines(log) {
		if !bytes.HasSuffix(line, []byte("\n")) {
			break // it is being written
		}
		var e struct {
			Verb, UserAgent          string
			ObjectRef                struct{ Resource, Name string }
			RequestReceivedTimestamp time.Time
		}
		require.NoError(i.t, json.Unmarshal(line, &e))
		if e.Verb == "delete" && strings.Contains(e.UserAgent, "Helm") && !strings.HasPrefix(e.ObjectRef.Name, "sh.helm.release.") && e.RequestReceivedTimestamp.After(since) {
			received[e.RequestReceivedTimestamp] = e.ObjectRef.Resource
		}
	}
	var all []string
	for _, at := range slices.SortedFunc(maps.Keys(received), time.Time.Compare) {
		all = append(all, received[at])
	}
	return all
}

// install installs the chart, or upgrades it. The sandbox has laid roles and policies already; a cluster has none.
func (i *installation) install(arguments ...string) {
	i.t.Helper()
	wait.For(i.t, func() error { // until the foreign kinds are served
		out, err := i.helm(append([]string{"upgrade", "--install", "mintlog", chartFolder(), "--reset-values", "--take-ownership", "--force-conflicts"}, arguments...)...)
		if err != nil {
			err = fmt.Errorf("%v: %w: %s", arguments, err, out)
		}
		return err
	})
}

func TestWhatIsInstalledWithoutAValueMintsAndNames(t *testing.T) {
	useCluster(t)
	i := &installation{installable(), t}
	i.install()
	all := workloads(t, render(t))
	require.Len(t, all, 1)
	kubeconfig, err := i.ServiceAccountKubeconfig(t.Context(), all[0].pod.ServiceAccountName, 0)
	require.NoError(t, err)
	// The node's part: what the pod mounts, and the way to it.
	mounted := t.TempDir()
	i.mountCertificate(mounted)
	host, port, err := net.SplitHostPort(i.MintAddress())
	require.NoError(t, err)
	i.leadTo(port)
	here := strings.NewReplacer("/var/log/audit/kube/audit.log", i.AuditLog(0), mountedTLS, mounted+"/", mountedState, t.TempDir(), "=6443", "="+port)
	var arguments []string
	for _, argument := range all[0].pod.Containers[0].Args {
		arguments = append(arguments, here.Replace(argument))
	}
	require.NotContains(t, strings.Join(arguments, " "), "--victorialogs")
	process, err := i.Run(t.Context(), "installed", "bin/mintlog", append(arguments, "--kubeconfig="+kubeconfig, "--bind-address="+host, "--metrics-address=")...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, process.Stop()) })
	i.awaitAPI()

	_, err = i.Output(t.Context(), admin, "mintlog", "enroll", sandbox.TenantAcme)
	require.NoError(t, err)
	require.NoError(t, i.LayKind(t.Context()))
	_, err = i.InstallRelease(t.Context(), sandbox.TenantAcme, "Postgres", "orders", sandbox.Values("app"))
	require.NoError(t, err)
	require.NoError(t, i.AwaitAccounts(t.Context(), sandbox.TenantAcme, 1))
	mintAndSeeTheName(t, i.Sandbox)

	// An upgrade brings another certificate, which kube-apiserver takes as it took the one before.
	before := i.secret("mintlog-mint-tls")
	i.install()
	after := i.secret("mintlog-mint-tls")
	require.Equal(t, before["ca.crt"], after["ca.crt"])
	require.NotEqual(t, before["tls.crt"], after["tls.crt"])
	i.leadTo(port)
	i.awaitAPI() // by the old one
	i.mountCertificate(mounted)
	leaf, _ := pem.Decode(after["tls.crt"])
	wait.For(t, func() error {
		connection, err := tls.Dial("tcp", i.MintAddress(), &tls.Config{InsecureSkipVerify: true}) // who signed it is kube-apiserver's to see
		if err != nil {
			return err
		}
		defer connection.Close()
		if !bytes.Equal(connection.ConnectionState().PeerCertificates[0].Raw, leaf.Bytes) {
			return errors.New("the new certificate is not served yet")
		}
		return nil
	})
	mintAndSeeTheName(t, i.Sandbox)
}

// secret is what a Secret of mintlog's namespace holds.
func (i *installation) secret(name string) map[string][]byte {
	i.t.Helper()
	secret, err := i.Kubernetes(admin, 0).CoreV1().Secrets(sandbox.Namespace).Get(i.t.Context(), name, metav1.GetOptions{})
	require.NoError(i.t, err)
	return secret.Data
}

// mountCertificate puts the serving certificate where a kubelet would.
func (i *installation) mountCertificate(folder string) {
	i.t.Helper()
	for name, content := range i.secret("mintlog-mint-tls") {
		require.NoError(i.t, os.WriteFile(filepath.Join(folder, name), content, 0o600))
	}
}

// leadTo has the chart's Service and APIService lead to a port of this machine, where there are no pods.
func (i *installation) leadTo(port string) {
	i.t.Helper()
	for path, patch := range map[string]string{
		"/api/v1/namespaces/mintlog/services/mintlog-mint": `{"spec": {"type": "ExternalName", "externalName": "localhost", "clusterIP": null, "clusterIPs": null}}`,
		apiService: `{"spec": {"service": {"port": ` + port + `}}}`,
	} {
		a, err := sendWith(i.t.Context(), i.RESTConfig(admin, 0), "merge", path, patch)
		require.NoError(i.t, err)
		require.Equal(i.t, 200, a.code, a)
	}
}

// awaitAPI waits until kube-apiserver, which verifies the certificate by the caBundle, serves the API.
func (i *installation) awaitAPI() {
	i.t.Helper()
	wait.For(i.t, func() error {
		a, err := sendWith(i.t.Context(), i.RESTConfig(admin, 0), "get", "/apis/credentials.cozystack.io/v1alpha1", "")
		if err == nil && a.code != 200 {
			err = errors.New(a.String())
		}
		return err
	})
}

func TestEveryShapeIsInstalledAndUninstallingTakesTheAPIAwayFirstAndNoApplication(t *testing.T) {
	useCluster(t)
	i, began := &installation{installable(), t}, time.Now()
	release, err := i.InstallRelease(t.Context(), sandbox.TenantAcme, "Redis", "stays", map[string]any{})
	require.NoError(t, err)
	all := shapes(t)
	for _, name := range []string{"default", "small", "small-webhook", "production", "webhook", "replicated", "large"} {
		require.Contains(t, all, name)
		i.install("--values", all[name])
		require.ElementsMatch(t, names(workloads(t, render(t, "--values", all[name]))), i.workloads(), name)
		delete(all, name)
	}
	require.Empty(t, all, "a shape is not installed here")
	last := time.Now()
	out, err := i.helm("uninstall", "mintlog")
	require.NoError(t, err, out)

	wait.For(t, func() error { // the log tells of a request a moment after its answer
		deleted := i.deleted(began)
		for _, resource := range []string{"deployments", "statefulsets", "daemonsets", "services", "serviceaccounts", "clusterroles", "validatingadmissionpolicies"} {
			if !slices.Contains(deleted, resource) {
				return fmt.Errorf("the log does not tell of %s: %v", resource, deleted)
			}
		}
		if deleted = i.deleted(last); len(deleted) == 0 || deleted[0] != "apiservices" {
			return fmt.Errorf("the first is not the APIService: %v", deleted)
		}
		return nil
	})
	deleted := i.deleted(began)
	// With their definition the applications would go, and with them their account Secrets: not when a shape no longer has
	// it, and not at the end.
	assert.NotContains(t, deleted, "customresourcedefinitions")
	is, err := dynamic.NewForConfigOrDie(i.RESTConfig(admin, 0)).Resource(sandbox.HelmReleases).Namespace(sandbox.TenantAcme).Get(t.Context(), release.GetName(), metav1.GetOptions{})
	require.NoError(t, err)
	require.Equal(t, release.GetUID(), is.GetUID())
}

func names(all []workload) []string {
	var names []string
	for _, w := range all {
		names = append(names, w.name)
	}
	return names
}

// workloads are those of mintlog's namespace.
func (i *installation) workloads() []string {
	i.t.Helper()
	apps := i.Kubernetes(admin, 0).AppsV1()
	var all []string
	deployments, err := apps.Deployments(sandbox.Namespace).List(i.t.Context(), metav1.ListOptions{})
	require.NoError(i.t, err)
	for _, o := range deployments.Items {
		all = append(all, o.Name)
	}
	daemons, err := apps.DaemonSets(sandbox.Namespace).List(i.t.Context(), metav1.ListOptions{})
	require.NoError(i.t, err)
	for _, o := range daemons.Items {
		all = append(all, o.Name)
	}
	stateful, err := apps.StatefulSets(sandbox.Namespace).List(i.t.Context(), metav1.ListOptions{})
	require.NoError(i.t, err)
	for _, o := range stateful.Items {
		all = append(all, o.Name)
	}
	return all
}

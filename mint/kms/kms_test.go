package kms_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/kms"
	"github.com/mintlog/mintlog/mint/kms/wire/wiretest"
	"github.com/mintlog/mintlog/mint/policyprobe"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// One operator serves all tests, each of which has a namespace and so a path of its own in the one KMS. Beside it there is
// a KMS that takes connections and says nothing, one that wants certificates, and one that is not there.
var (
	cluster               *sandbox.Sandbox
	store, mute, secure   *wiretest.Server
	defaultPort, stalling *wiretest.Server
	authority             *sandbox.Authority
	nobody                = "127.0.0.1:1"
	said                  = &output.Buffer{}
	registry              = prometheus.NewRegistry()
	meddles               sync.Map // by namespace
)

func TestMain(m *testing.M) {
	need.Tools(need.Package)
	suite.Share(startOperator)()
	suite.Main(m, 8)
}

// An operator runs in the tests' process.
type operator struct {
	cancel context.CancelFunc
	ended  chan error
}

func (o operator) Stop() error {
	o.cancel()
	return errors.Join(<-o.ended, cluster.Stop())
}

func startOperator(ctx context.Context) (o operator, err error) {
	if cluster, err = sandbox.Start(ctx, sandbox.Options{Log: os.Stderr, Apiservers: 1}); err != nil {
		return o, err
	}
	if err := errors.Join(startStores(), cluster.LayKMS(ctx)); err != nil {
		return o, err
	}
	if err := policyInForce(ctx); err != nil {
		return o, err
	}
	ctx, o.cancel = context.WithCancel(ctx)
	running, err := newOperator(ctx)
	if err != nil {
		return o, err
	}
	o.ended = make(chan error, 1)
	go func() { o.ended <- running.Run(ctx) }()
	return o, nil
}

func startStores() (err error) {
	if authority, err = sandbox.NewAuthority("kms"); err != nil {
		return err
	}
	certificate, key, err := authority.Issue(sandbox.Identity{Name: "kms", Hosts: []string{"127.0.0.1"}})
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return err
	}
	clients := x509.NewCertPool()
	clients.AppendCertsFromPEM(authority.PEM())
	if store, err = wiretest.Listen(); err != nil {
		return err
	}
	if mute, err = wiretest.Listen(func(s *wiretest.Server) { s.Mute = true }); err != nil {
		return err
	}
	if defaultPort, err = wiretest.Listen(wiretest.OnDefaultPort); err != nil {
		return err
	}
	if stalling, err = wiretest.Listen(); err != nil {
		return err
	}
	store.Meddle(func(r wiretest.Request) *wiretest.Answer {
		if f, ok := meddles.Load(strings.Split(r.Path+"/", "/")[1]); ok {
			return f.(func(wiretest.Request) *wiretest.Answer)(r)
		}
		return nil
	})
	secure, err = wiretest.Listen(func(s *wiretest.Server) {
		s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: clients, ClientAuth: tls.RequireAndVerifyClientCert}
	})
	return err
}

// policyInForce waits for what the operator's process waits for before it begins.
func policyInForce(ctx context.Context) error {
	c, err := operatorConfig(ctx)
	if err != nil {
		return err
	}
	return policyprobe.New(policyprobe.Options{
		Client: kubernetes.NewForConfigOrDie(c), Namespace: sandbox.Namespace, Part: "kms", Policies: []string{policyprobe.KMSTargets},
		Patience: time.Minute, Log: slog.New(slog.DiscardHandler), Registerer: registry,
	}).Await(ctx)
}

// newOperator has the rights of the chart's ServiceAccount and no others.
func newOperator(ctx context.Context) (*kms.Operator, error) {
	c, err := operatorConfig(ctx)
	if err != nil {
		return nil, err
	}
	return kms.New(kms.Options{
		Client: kubernetes.NewForConfigOrDie(c), Objects: dynamic.NewForConfigOrDie(c),
		Host: store.Address, AllowedHosts: []string{mute.Address, secure.Address, defaultPort.Address, stalling.Address, nobody}, Scope: "/{namespace}",
		AllowedPaths:   map[string][]string{mappedNamespace: {"/", "/tasks", "ci/shared"}, "*": {"teams/{namespace}"}},
		ServiceAccount: kms.DefaultServiceAccount, Log: slog.New(slog.NewTextHandler(said, nil)), Registerer: registry,
	})
}

func operatorConfig(ctx context.Context) (*rest.Config, error) {
	file, err := cluster.ServiceAccountKubeconfig(ctx, "kms", 0)
	if err != nil {
		return nil, err
	}
	c, err := clientcmd.BuildConfigFromFlags("", file)
	if err == nil {
		c.QPS = -1
	}
	return c, err
}

// A tenant is a namespace with a path in the KMS.
type tenant struct {
	*testing.T
	name string
}

var tenants atomic.Int32

func newTenant(t *testing.T) tenant {
	t.Parallel()
	n := tenant{t, fmt.Sprintf("kms-%d", tenants.Add(1))}
	n.apply(object{"apiVersion": "v1", "kind": "Namespace", "metadata": object{"name": n.name}})
	return n
}

type object = map[string]any

func (n tenant) apply(content object) *unstructured.Unstructured {
	n.Helper()
	applied, err := cluster.Apply(n.Context(), n.name, content)
	require.NoError(n, err)
	return applied
}

// put stores "canary" and a word under a name in the namespace's own path.
func (n tenant) put(name, word string) {
	store.Set("/"+n.name, "default", name, []byte("canary "+word))
}

func (n tenant) meddle(f func(wiretest.Request) *wiretest.Answer) { meddles.Store(n.name, f) }

// An edit changes one field of a KMSSecret's spec.
type edit struct {
	path  string
	value any
}

const (
	keys        = "authentication.universalAuth.secretsScope.keys"
	path        = "authentication.universalAuth.secretsScope.secretsPath"
	environment = "authentication.universalAuth.secretsScope.envSlug"
	credentials = "authentication.universalAuth.credentialsRef.secretName"
	policy      = "managedSecretReference.creationPolicy"
)

// kmsSecret names the Secret of its own name, and the shortest interval.
func kmsSecret(name string, edits ...edit) object {
	spec := object{
		"resyncInterval":         int64(10),
		"authentication":         object{"universalAuth": object{"secretsScope": object{}}},
		"managedSecretReference": object{"secretName": name},
	}
	for _, e := range edits {
		if err := unstructured.SetNestedField(spec, e.value, strings.Split(e.path, ".")...); err != nil {
			panic(err)
		}
	}
	return object{"apiVersion": "secrets.lux.network/v1alpha1", "kind": "KMSSecret", "metadata": object{"name": name}, "spec": spec}
}

// lay applies a KMSSecret behind its grant.
func (n tenant) lay(name string, edits ...edit) {
	n.Helper()
	k, err := kms.Read(&unstructured.Unstructured{Object: kmsSecret(name, edits...)})
	require.NoError(n, err)
	k.Namespace = n.name
	role, binding := kms.Grant(k, kms.DefaultServiceAccount)
	for _, o := range []any{role, binding} {
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
		require.NoError(n, err)
		n.apply(content)
	}
	n.apply(kmsSecret(name, edits...))
}

func (n tenant) get(name string) *kms.KMSSecret {
	n.Helper()
	objects := dynamic.NewForConfigOrDie(cluster.RESTConfig(sandbox.ClusterAdmin, 0))
	u, err := objects.Resource(kms.Resource).Namespace(n.name).Get(n.Context(), name, metav1.GetOptions{})
	require.NoError(n, err)
	k, err := kms.Read(u)
	require.NoError(n, err)
	return k
}

// await waits until a KMSSecret, as it is now, is Ready or not for a reason, and returns the message.
func (n tenant) await(name, reason string) string {
	n.Helper()
	var ready *metav1.Condition
	wait.True(n, func() bool {
		k := n.get(name)
		ready = meta.FindStatusCondition(k.Status.Conditions, "Ready")
		return ready != nil && ready.ObservedGeneration == k.Generation && ready.Reason == reason
	}, name+" is "+reason)
	require.Equal(n, reason == "Synced", ready.Status == metav1.ConditionTrue)
	require.LessOrEqual(n, strings.Count(ready.Message, "\n"), 2, ready.Message)
	return ready.Message
}

func (n tenant) secrets() typedcorev1.SecretInterface {
	return cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(n.name)
}

func (n tenant) secret(name string) *corev1.Secret {
	n.Helper()
	s, err := n.secrets().Get(n.Context(), name, metav1.GetOptions{})
	require.NoError(n, err)
	return s
}

// holds waits until a Secret has these keys, each with "canary" and a word.
func (n tenant) holds(name string, want map[string]string) *corev1.Secret {
	n.Helper()
	var s *corev1.Secret
	wait.True(n, func() bool {
		var err error
		s, err = n.secrets().Get(n.Context(), name, metav1.GetOptions{})
		return err == nil && maps.EqualFunc(s.Data, want, func(is []byte, word string) bool { return string(is) == "canary "+word })
	}, fmt.Sprintf("%s holds %v", name, want))
	return s
}

// looked waits until the operator has looked at a KMSSecret once more, and lets it not wait for its interval.
func (n tenant) looked(name string) {
	n.Helper()
	at := time.Now().Format(time.RFC3339Nano)
	n.annotate(name, at)
	wait.True(n, func() bool { return n.get(name).Status.ObservedRefresh == at }, "a look at "+name)
}

func (n tenant) annotate(name, value string) {
	n.Helper()
	objects := dynamic.NewForConfigOrDie(cluster.RESTConfig(sandbox.ClusterAdmin, 0))
	_, err := objects.Resource(kms.Resource).Namespace(n.name).Patch(n.Context(), name, "application/merge-patch+json",
		fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, kms.RefreshAnnotation, value), metav1.PatchOptions{})
	require.NoError(n, err)
}

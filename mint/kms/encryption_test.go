package kms_test

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/mintlog/mintlog/mint/kms"
	"github.com/mintlog/mintlog/mint/kms/wire/wiretest"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestAnHTTPSHostWithoutCertificatesSyncsAndIsReportedAsUnencrypted(t *testing.T) {
	n := newTenant(t)
	defaultPort.Set("/"+n.name, "default", "A", []byte("canary one"))
	n.lay("orders", edit{"hostAPI", "https://" + strings.TrimSuffix(defaultPort.Address, ":9999") + "/api"})
	n.await("orders", "Synced")
	n.holds("orders", map[string]string{"A": "one"})
	require.True(t, meta.IsStatusConditionFalse(n.get("orders").Status.Conditions, "Encrypted"))
	wait.True(n, func() bool {
		events, err := cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Events(n.name).List(t.Context(), metav1.ListOptions{FieldSelector: "reason=Unencrypted,type=Warning"})
		return err == nil && len(events.Items) == 1 && strings.Contains(events.Items[0].Message, "is unencrypted")
	}, "a warning Event")
}

func TestRequireTLSSyncsOnlyWithCertificates(t *testing.T) {
	n, plain := newTenant(t), wiretest.Start(t)
	strict, err := kms.New(kms.Options{
		Client: cluster.Kubernetes(sandbox.ClusterAdmin, 0), Host: plain.Address, AllowedHosts: []string{secure.Address},
		Scope: "/{namespace}", RequireTLS: true, Registerer: prometheus.NewRegistry(),
	})
	require.NoError(t, err)
	sync := func(edits ...edit) error {
		k, err := kms.Read(&unstructured.Unstructured{Object: kmsSecret("orders", edits...)})
		require.NoError(t, err)
		k.Namespace = n.name
		return strict.SyncOnce(t.Context(), k)
	}
	require.EqualError(t, sync(), "TLSRequired")
	assert.Zero(t, plain.Calls())

	certificate, key, err := authority.Issue(sandbox.Identity{Name: n.name})
	require.NoError(t, err)
	n.apply(object{"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": "client"},
		"stringData": object{"tls.crt": string(certificate), "tls.key": string(key), "ca.crt": string(authority.PEM())}})
	secure.Set("/"+n.name, "default", "A", []byte("canary one"))
	require.NoError(t, sync(edit{"hostAPI", secure.Address}, edit{credentials, "client"}))
	n.holds("orders", map[string]string{"A": "one"})
}

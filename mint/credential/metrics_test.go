package credential

import (
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	genericapirequest "k8s.io/apiserver/pkg/endpoints/request"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestAMetricTellsWhenEachPasswordLastChangedAndByWhichOperation(t *testing.T) {
	s := seeded(t, sandbox.TenantAcme, nil)
	registry := prometheus.NewRegistry()
	// What other tests minted does not grow too old to be pending meanwhile.
	now := time.Now()
	standing := viewer{now: func() time.Time { return now }, retention: time.Hour}
	registry.MustRegister(&accountsCollector{secrets: s.cluster.AllAccountSecrets, viewer: standing})
	const metric = "mintlog_credential_last_change_timestamp_seconds"
	assert.Contains(t, metrictest.Gauges(t, registry, metric), s.credential+" "+s.namespace+" create")
	before := metrictest.Gauges(t, registry, "mintlog_attributions")["Pending"]

	answer, err := s.serve(t, nil).mint(t, s)
	require.NoError(t, err)
	wait.True(t, func() bool {
		return metrictest.Gauges(t, registry, metric)[s.credential+" "+s.namespace+" mint"] == float64(answer.Status.At.UnixMicro())/1e6
	}, "the cache has the mint")
	assert.NotContains(t, metrictest.Gauges(t, registry, metric), s.credential+" "+s.namespace+" create")
	assert.GreaterOrEqual(t, metrictest.Gauges(t, registry, "mintlog_attributions")["Pending"], before+1)
	assert.NotZero(t, metrictest.Gauges(t, registry, "mintlog_accounts")["Minted"])
	assert.Len(t, metrictest.Gauges(t, registry, "mintlog_findings"), 9, "every type from the beginning, for alerts to see it rise")
}

func TestASecretOfAnotherNameIsNoCredentialWhateverLabelItHas(t *testing.T) {
	s := seeded(t, sandbox.TenantAcme, nil)
	planted := s.live(t)
	planted.ObjectMeta = metav1.ObjectMeta{Namespace: s.namespace, Name: s.credential, Labels: planted.Labels, Annotations: planted.Annotations}
	_, err := s.admin.CoreV1().Secrets(s.namespace).Create(t.Context(), planted, metav1.CreateOptions{})
	require.NoError(t, err)
	after := seeded(t, sandbox.TenantAcme, nil) // the cache has what came before

	registry := prometheus.NewRegistry()
	storage := &Storage{cluster: s.cluster, viewer: viewer{now: time.Now, retention: time.Hour}}
	registry.MustRegister(&accountsCollector{secrets: s.cluster.AllAccountSecrets, viewer: storage.viewer})
	assert.Contains(t, metrictest.Gauges(t, registry, "mintlog_credential_last_change_timestamp_seconds"), s.credential+" "+s.namespace+" create")
	list, err := storage.List(genericapirequest.WithNamespace(t.Context(), s.namespace), nil)
	require.NoError(t, err)
	var names []string
	for _, c := range list.(*v1alpha1.CredentialList).Items {
		names = append(names, c.Name)
	}
	assert.Contains(t, names, after.credential)
	assert.Equal(t, names, slices.Compact(slices.Clone(names)), "no name stands twice")
}

func TestAScrapeReadsOnlyTheAccountsThatMaySaySomethingElse(t *testing.T) {
	now := minted.Add(time.Second)
	another := func(change func(*corev1.Secret)) *corev1.Secret {
		secret := mintedSecret(change)
		secret.Name = "postgres-orders.other.account"
		return secret
	}
	cached := []*corev1.Secret{mintedSecret(nil), another(withoutHistory)}
	registry := prometheus.NewRegistry()
	registry.MustRegister(&accountsCollector{
		secrets: func() []*corev1.Secret { return cached }, viewer: viewer{now: func() time.Time { return now }, retention: 24 * time.Hour},
	})
	f := func(attributed, pending, unattributed, origins float64) {
		t.Helper()
		found := metrictest.Gauges(t, registry, "mintlog_attributions")
		assert.Equal(t, []float64{attributed, pending, unattributed}, []float64{found["AuditLog"], found["Pending"], found["Unattributed"]})
		assert.Equal(t, origins, metrictest.Gauges(t, registry, "mintlog_accounts")["Minted"])
	}
	f(1, 1, 0, 2)
	// No cache changes a Secret in place: whoever saw this would have read it again.
	delete(cached[0].Annotations, history.Annotation)
	f(1, 1, 0, 2)
	now = minted.Add(Settling)
	f(1, 0, 1, 2)
	cached[1] = another(nil)
	f(2, 0, 0, 2)
	cached = cached[:1]
	f(1, 0, 0, 1)
}

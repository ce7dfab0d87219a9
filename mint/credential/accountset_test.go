package credential

import (
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// inAccountSet applies an AccountSet, and returns its account "blue" once the caches have it.
func inAccountSet(t *testing.T, kind, name string, users ...string) *subject {
	t.Helper()
	w := theWorld(t)
	set, err := w.servers.Apply(t.Context(), sandbox.TenantAcme, sandbox.AccountSet(kind, name, users...))
	require.NoError(t, err)
	wait.True(t, func() bool {
		r, known := w.cluster.Release(sandbox.TenantAcme, name)
		_, defined := w.cluster.Definition(kind)
		return known && defined && r.ResourceVersion == set.GetResourceVersion()
	}, "the AccountSet is cached")
	return &subject{world: w, namespace: sandbox.TenantAcme, release: name, credential: name + ".blue", secret: name + ".blue.account"}
}

func TestAMintFollowsWhatItsAccountSetDeclares(t *testing.T) {
	blue := inAccountSet(t, "Postgres", "shop", "blue")
	s := blue.serve(t, nil)
	_, err := s.mint(t, blue)
	require.NoError(t, err)
	assert.Equal(t, "AccountSet", blue.live(t).OwnerReferences[0].Kind)

	_, err = s.mint(t, inAccountSet(t, "Postgres", "shop", "green"))
	refused(t, err, 404, "declares no such account")

	require.NoError(t, blue.servers.InstallDefinition(t.Context(), "ThroughValues", map[string]any{
		"format": map[string]any{"name": "sha256"}, "valuesPath": "_hashes.{username}",
		"accounts": []any{map[string]any{"kind": "ValuesMap", "path": "users"}},
	}))
	_, err = s.mint(t, inAccountSet(t, "ThroughValues", "reports", "blue"))
	refused(t, err, 404, "valuesPath")
}

func TestAListWithoutANamespaceCoversAllOfThem(t *testing.T) {
	beta, acme := seeded(t, sandbox.TenantBeta, nil), seeded(t, sandbox.TenantAcme, nil)
	storage := New(Options{Cluster: acme.cluster, Now: time.Now, Registerer: prometheus.NewRegistry()})[event.Resource].(*Storage)
	list, err := storage.List(t.Context(), nil)
	require.NoError(t, err)
	var names []string
	for _, c := range list.(*v1alpha1.CredentialList).Items {
		names = append(names, c.Namespace+" "+c.Name)
	}
	assert.Subset(t, names, []string{acme.namespace + " " + acme.credential, beta.namespace + " " + beta.credential})
	assert.IsIncreasing(t, names)
}

func TestTheLastChangeMetricCanBeOmitted(t *testing.T) {
	s := seeded(t, sandbox.TenantAcme, nil)
	for _, omit := range []bool{false, true} {
		registry := prometheus.NewRegistry()
		New(Options{Cluster: s.cluster, Now: time.Now, Registerer: registry, OmitLastChangeMetric: omit})
		families, err := registry.Gather()
		require.NoError(t, err)
		require.NotEmpty(t, families)
		assert.Equal(t, !omit, slices.ContainsFunc(families, func(f *dto.MetricFamily) bool {
			return f.GetName() == "mintlog_credential_last_change_timestamp_seconds"
		}))
	}
}

package credential

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

var clusters = schema.GroupVersionResource{Group: "postgresql.cnpg.io", Version: "v1", Resource: "clusters"}

// under is an account whose engine can be asked through its operator, until the test ends.
func under(t *testing.T, operator string) *subject {
	t.Helper()
	s := seeded(t, sandbox.TenantAcme, nil)
	asks := func(want bool) {
		wait.True(t, func() bool {
			d, ok := s.cluster.Definition("Postgres")
			return ok && want == (d.Block.Status != nil)
		}, "the definition is in the cache")
	}
	require.NoError(t, s.servers.InstallDefinition(t.Context(), "Postgres", map[string]any{
		"format":   map[string]any{"name": "scram-sha-256"},
		"accounts": []any{map[string]any{"kind": "ValuesMap", "path": "users"}},
		"status":   map[string]any{"name": operator},
	}))
	asks(true)
	t.Cleanup(func() {
		require.NoError(t, s.servers.LayDefinition(context.WithoutCancel(t.Context())))
		asks(false)
	})
	return s
}

// report has CloudNativePG say that it applied a version of the account Secret.
func (s *subject) report(t *testing.T, version string) {
	t.Helper()
	_, err := s.servers.Apply(t.Context(), s.namespace, map[string]any{
		"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": map[string]any{"name": s.release},
		"spec":   map[string]any{"managed": map[string]any{"roles": []any{map[string]any{"name": "app", "passwordSecret": map[string]any{"name": s.secret}}}}},
		"status": map[string]any{"managedRolesStatus": map[string]any{"passwordStatus": map[string]any{"app": map[string]any{"resourceVersion": version}}}},
	})
	require.NoError(t, err)
}

// engineIs waits until the credential says so.
func (s *server) engineIs(t *testing.T, of *subject, state, says string) {
	t.Helper()
	var got *v1alpha1.EngineStatus
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		c, err := s.read(t, of)
		require.NoError(t, err)
		if got = c.Status.Engine; got.State == state {
			break
		}
	}
	require.Equal(t, state, got.State, got.Message)
	assert.Contains(t, got.Message, says)
}

func TestACredentialSaysWhetherItsEngineHasThePasswordAndAsksNobodyForIt(t *testing.T) {
	s := under(t, "cloudnative-pg")
	require.NoError(t, s.servers.LayEngine(t.Context(), "Cluster", clusters))
	mints := s.serve(t, nil)
	mints.engineIs(t, s, v1alpha1.EnginePending, "not set up yet")
	s.report(t, s.version(t))
	mints.engineIs(t, s, v1alpha1.EngineApplied, "")
	_, err := mints.mint(t, s)
	require.NoError(t, err)
	mints.engineIs(t, s, v1alpha1.EnginePending, "has not applied the password yet")
	applied := s.version(t)
	s.report(t, applied)
	mints.engineIs(t, s, v1alpha1.EngineApplied, "")
	s.annotate(t, "any", "thing") // as the history does
	wait.True(t, func() bool {
		secret, err := s.cluster.AccountSecret(t.Context(), s.namespace, s.secret)
		return err == nil && secret.ResourceVersion != applied
	}, "that is in the cache")
	mints.engineIs(t, s, v1alpha1.EngineApplied, "")

	asked, live := s.watches.asked.Load(), mints.faults.asked.Load()
	for range 250 {
		_, err := mints.read(t, s) // of all, and of one
		require.NoError(t, err)
	}
	assert.Equal(t, asked, s.watches.asked.Load())
	assert.Equal(t, live, mints.faults.asked.Load())

	// The account is made anew with the ledger that it had. What the engine reported is of the one before.
	restored := s.live(t)
	s.remove(t)
	restored.UID, restored.ResourceVersion = "", ""
	_, err = s.admin.CoreV1().Secrets(s.namespace).Create(t.Context(), restored, metav1.CreateOptions{})
	require.NoError(t, err)
	wait.True(t, func() bool {
		secret, err := s.cluster.AccountSecret(t.Context(), s.namespace, s.secret)
		return err == nil && secret.ResourceVersion == s.version(t)
	}, "it is in the cache")
	mints.engineIs(t, s, v1alpha1.EnginePending, "has not applied the password yet")
	s.report(t, s.version(t))
	mints.engineIs(t, s, v1alpha1.EngineApplied, "")
}

func TestAnEngineThatCannotBeAskedIsUnknown(t *testing.T) {
	s := under(t, "mariadb")
	s.serve(t, nil).engineIs(t, s, v1alpha1.EngineUnknown, "cannot read the engine's status") // nothing serves its objects
}

func TestAPasswordThatMintlogDoesNotKnowOfIsNotSaidToBeApplied(t *testing.T) {
	s := under(t, "cloudnative-pg")
	require.NoError(t, s.servers.LayEngine(t.Context(), "Cluster", clusters))
	live := s.live(t)
	live.Data["password"] = []byte("by hand")
	live, err := s.admin.CoreV1().Secrets(s.namespace).Update(t.Context(), live, metav1.UpdateOptions{})
	require.NoError(t, err)
	s.report(t, live.ResourceVersion)
	s.serve(t, nil).engineIs(t, s, v1alpha1.EngineUnknown, "not written by mintlog")
}

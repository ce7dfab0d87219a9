package e2e

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestAnApplicationDeletedAndRecreatedHasNewAccountsWithoutAPast(t *testing.T) {
	need.Tools(t)
	t.Parallel()
	credential := shared.application(t, "phoenix")
	before := shared.secret(t, credential).UID
	id := uuid.NewString()
	shared.minted(t, call{Person: sandbox.Jane, Path: credential + "/mint", AuditID: id}) // its event is on the way while the application goes
	require.NoError(t, shared.DeleteRelease(t.Context(), acme, "postgres-phoenix"))
	_, err := shared.InstallRelease(t.Context(), acme, "Postgres", "phoenix", sandbox.Values("app"))
	require.NoError(t, err)
	wait.True(t, func() bool { // until the garbage collector has taken its account Secret, and it has a new one
		secret, err := shared.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(acme).Get(t.Context(), credential+event.AccountSecretSuffix, metav1.GetOptions{})
		return err == nil && secret.UID != before
	})
	require.NoError(t, shared.AwaitServed(t.Context(), acme, []string{credential}))
	shared.awaitArchived(t, credential, func(events []event.Event) error {
		for _, e := range events {
			if _, asked := e.Operation(); asked && e.AuditID == id && e.Stage == event.ResponseComplete {
				return nil
			}
		}
		return errors.New("the old event is not in the archive")
	})
	time.Sleep(2 * time.Second) // for it to leak in by the other way, if it could
	c, err := shared.View(t.Context(), call{Person: sandbox.Jane, Path: credential})
	require.NoError(t, err)
	require.Len(t, c.Status.History, 1)
	assert.Equal(t, "Create", c.Status.History[0].Operation)
	assert.Empty(t, c.Status.Findings)
	shared.mint(t, sandbox.Jane, credential)
	assert.Empty(t, shared.awaitBy(t, credential, "jane", "").Status.Findings)
}

func TestAMintThatMustBeTheFirstMakesTheAccountSecretAndIsAttributed(t *testing.T) {
	t.Parallel()
	const kind, credential = "Clickhouse", "clickhouse-first.app"
	require.NoError(t, shared.InstallDefinition(t.Context(), kind, nil))
	_, err := shared.InstallRelease(t.Context(), acme, kind, "first", sandbox.Values("app"))
	require.NoError(t, err)
	time.Sleep(2 * time.Second) // the application is older than the block by whole seconds: nothing is seeded
	require.NoError(t, shared.InstallDefinition(t.Context(), kind, map[string]any{
		"format": map[string]any{"name": "sha256"}, "accounts": []any{map[string]any{"kind": "ValuesMap", "path": "users"}},
	}))
	first := call{Person: sandbox.Jane, Path: credential + "/mint", Body: `{"spec": {"preconditions": {"revision": 0}}}`}
	shared.minted(t, first)
	shared.awaitBy(t, credential, "jane", "")
	shared.refused(t, http.StatusConflict, "", first)
}

func TestANamespaceWithAccountsCanBeDeleted(t *testing.T) {
	need.Tools(t)
	t.Parallel()
	const namespace = "tenant-acme-gone"
	require.NoError(t, shared.AddTenant(t.Context(), namespace))
	_, err := shared.LayApplication(t.Context(), namespace, "x", "app")
	require.NoError(t, err)
	namespaces := shared.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Namespaces()
	require.NoError(t, namespaces.Delete(t.Context(), namespace, metav1.DeleteOptions{}))
	wait.True(t, func() bool {
		_, err := namespaces.Get(t.Context(), namespace, metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	})
}

func TestASecretThatIsPutBackFromABackupIsRestoredUntilTheNextMint(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "backup")
	shared.mint(t, sandbox.Jane, credential)
	shared.awaitBy(t, credential, "jane", "")
	require.NoError(t, shared.PutBack(t.Context(), shared.secret(t, credential)))
	shared.awaitFinding(t, credential, "Restored")
	shared.mint(t, sandbox.Jane, credential)
	assert.Nil(t, finding(shared.awaitBy(t, credential, "jane", ""), "Restored"))
}

func TestAPasswordThatWasTakenOverWorksUntilTheNextMint(t *testing.T) {
	t.Parallel()
	const namespace, old = "tenant-taken-over", "canary pässwörd"
	require.NoError(t, shared.AddTenant(t.Context(), namespace))
	secrets := shared.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(namespace)
	_, err := secrets.Create(t.Context(), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: "postgres-shop-credentials"}, StringData: map[string]string{"app": old},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
	_, err = shared.InstallRelease(t.Context(), namespace, "Postgres", "shop", sandbox.Values("app"))
	require.NoError(t, err)
	for _, command := range []string{"plan", "convert"} {
		assert.NotContains(t, shared.mintlog(t, "migrate", command, namespace), "canary")
	}
	lets := func(password string) bool {
		secret, err := secrets.Get(t.Context(), "postgres-shop.app.account", metav1.GetOptions{})
		require.NoError(t, err)
		return postgres.Opens(password, string(secret.Data["password"]))
	}
	assert.True(t, lets(old))
	require.NoError(t, shared.AwaitServed(t.Context(), namespace, []string{"postgres-shop.app"}))
	minted := shared.minted(t, call{Person: sandbox.TenantRoot, Namespace: namespace, Path: "postgres-shop.app/mint"})
	assert.True(t, lets(minted.Password))
	assert.False(t, lets(old))
}

package controller_test

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/internal/engine"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// defineCloudNativePG defines a kind with a built-in status, and serves the operator's resources.
func defineCloudNativePG(t *testing.T, kind, status string) {
	t.Helper()
	for kind, resource := range map[string]string{"Cluster": "clusters", "DatabaseRole": "databaseroles"} {
		require.NoError(t, servers().LayEngine(t.Context(), kind, schema.GroupVersionResource{Group: "postgresql.cnpg.io", Version: "v1", Resource: resource}))
	}
	define(t, kind, object{"format": users["format"], "accounts": users["accounts"], "status": object{"name": status}})
}

func applyEngineObject(t *testing.T, namespace, kind, name string, spec, status object) {
	t.Helper()
	_, err := servers().Apply(t.Context(), namespace, object{"apiVersion": "postgresql.cnpg.io/v1", "kind": kind, "metadata": object{"name": name}, "spec": spec, "status": status})
	require.NoError(t, err)
}

// storeOperation rewrites an account Secret as if its password had been changed at a given time.
func storeOperation(t *testing.T, namespace, name string, operation ledger.Operation, at time.Time) (s *corev1.Secret) {
	t.Helper()
	wait.For(t, func() (err error) {
		s = awaitSecret(t, namespace, name)
		book, err := ledger.Parse(s.Annotations[ledger.Annotation])
		require.NoError(t, err)
		id, err := ledger.NewID(rand.Reader)
		require.NoError(t, err)
		s.Data["password"] = []byte(id)
		s.Annotations[ledger.OriginAnnotation] = operation.Origin()
		s.Annotations[ledger.Annotation] = book.Append(ledger.Entry{
			ID: id, Operation: operation, At: at, AuditID: id, Caller: book.CallerDigest(id, "jane"), Stored: book.StoredDigest(id, s.Data["password"]), Format: book.Newest().Format,
		}).Encode()
		s, err = admin().CoreV1().Secrets(namespace).Update(t.Context(), s, metav1.UpdateOptions{})
		return err
	})
	return s
}

func TestRevokeThatDoesNotReachTheEngine(t *testing.T) {
	ns := tenant(t, "revoke-overdue")
	defineCloudNativePG(t, "Inline", "cloudnative-pg")
	r := run(t)
	open := func() float64 { return r.counted(t, "mintlog_accounts_open_problems", "RevokedPasswordWorks") }
	uid := applySet(t, ns, "Inline", "orders", "app", "recent")
	report := func(secretName, version string) {
		applyEngineObject(t, ns, "Cluster", "orders",
			object{"managed": object{"roles": []any{object{"name": "app", "passwordSecret": object{"name": secretName}}}}},
			object{"managedRolesStatus": object{"passwordStatus": object{"app": object{"resourceVersion": version}}}})
	}
	report("legacy", "999999999")
	storeOperation(t, ns, "orders.recent.account", ledger.Revoke, time.Now())
	revoked := storeOperation(t, ns, "orders.app.account", ledger.Revoke, time.Now().Add(2*time.Second-5*time.Minute))
	awaitEvent(t, ns, uid, "RevokedPasswordWorks")
	wait.Equal(t, 1.0, open)
	awaitReason(t, ns, "orders", "AccountsReady")

	report(revoked.Name, revoked.ResourceVersion)
	applySet(t, ns, "Inline", "orders", "app", "recent", "added") // spares the wait for the next check
	wait.Equal(t, 0.0, open)
}

func TestDatabaseRoleAfterAFailover(t *testing.T) {
	ns := tenant(t, "role-failover")
	defineCloudNativePG(t, "Standalone", "cloudnative-pg-role")
	r := run(t)
	applySet(t, ns, "Standalone", "orders", "app")
	account := awaitSecret(t, ns, "orders.app.account")
	d, _ := r.caches.Definition("Standalone")
	await := func(state string) (report engine.Report) {
		t.Helper()
		wait.Equal(t, state, func() string {
			report = engine.Ask(t.Context(), r.caches, d.Block.Status, account, ledger.Entry{})
			return report.State
		})
		return report
	}
	applied := func(version string) {
		applyEngineObject(t, ns, "DatabaseRole", "orders-app",
			object{"name": accountsecret.Username(account), "cluster": object{"name": "db"}, "passwordSecret": object{"name": account.Name}},
			object{"applied": true, "secretResourceVersion": version, "observedGeneration": 99})
	}
	promoted := func(at time.Time) {
		applyEngineObject(t, ns, "Cluster", "db", object{}, object{"currentPrimaryTimestamp": at.Format(time.RFC3339Nano)})
	}
	promoted(time.Now().Add(-time.Hour))
	applied(account.ResourceVersion)
	assert.Empty(t, await("Applied").Message)

	failover := time.Now().Add(time.Second)
	promoted(failover)
	assert.Contains(t, await("Pending").Message, "not known to be applied")

	wait.True(t, func() bool { return time.Now().After(failover) })
	applied(account.ResourceVersion + "0")
	await("Applied")
}

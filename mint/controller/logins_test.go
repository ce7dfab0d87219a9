package controller_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/controller"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestReappliedAccountSet(t *testing.T) {
	need.Tools(t)
	ns := tenant(t, "set-reapplied")
	define(t, "Hashed", users)
	define(t, "Readable", object{"format": object{"name": "plaintext"}, "accounts": users["accounts"]})
	r := run(t)
	awaitRecord := func(want string) {
		t.Helper()
		wait.Equal(t, want, func() string {
			record, _ := admin().CoreV1().ConfigMaps(ns).Get(t.Context(), namedaccess.LoginsRecord, metav1.GetOptions{})
			return fmt.Sprint(record.Data)
		})
	}
	applySet(t, ns, "Hashed", "orders", "blue", "green")
	storeOperation(t, ns, "orders.blue.account", ledger.Revoke, time.Now())
	storeOperation(t, ns, "orders.green.account", ledger.Mint, time.Now())
	awaitRecord("map[orders.blue:sha256 orders.green:sha256]")
	require.NoError(t, accountSets(ns).Delete(t.Context(), "orders", metav1.DeleteOptions{}))
	awaitNoSecret(t, ns, "orders.green.account")
	awaitRecord("map[orders.green:sha256]")

	r.stop()
	run(t)
	uid := applySet(t, ns, "Readable", "orders", "blue", "green")
	assert.Contains(t, awaitReason(t, ns, "orders", "MintRequired"), "orders.green")
	awaitSecret(t, ns, "orders.blue.account")
	assert.Nil(t, secret(t, ns, "orders.green.account"))
	awaitEvent(t, ns, uid, "WeakerFormat")

	require.NoError(t, admin().CoreV1().ConfigMaps(ns).Delete(t.Context(), namedaccess.LoginsRecord, metav1.DeleteOptions{}))
	awaitReason(t, ns, "orders", "AccountsReady")
	awaitSecret(t, ns, "orders.green.account")
}

func TestLoginRecordDeletedDuringAWrite(t *testing.T) {
	ns := tenant(t, "set-record-deleted")
	define(t, "Recorded", users)
	records := admin().CoreV1().ConfigMaps(ns)
	_, err := records.Create(t.Context(), &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: namedaccess.LoginsRecord}, Data: map[string]string{"orders.green": "sha256"},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
	deleteRecord := sync.OnceFunc(func() {
		assert.NoError(t, records.Delete(t.Context(), namedaccess.LoginsRecord, metav1.DeleteOptions{}))
	})
	config := as(t, "accounts")
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			if r.Method != http.MethodGet && strings.Contains(r.URL.Path, ns+"/configmaps") {
				deleteRecord()
			}
			return next.RoundTrip(r)
		})
	})
	runWith(t, config)
	applySet(t, ns, "Recorded", "orders", "blue", "green")
	awaitReason(t, ns, "orders", "AccountsReady")
	awaitSecret(t, ns, "orders.green.account")
}

func TestAccountSetUnderPreviousRBAC(t *testing.T) {
	ns := tenant(t, "set-previous-rbac")
	defineCloudNativePG(t, "Previous", "cloudnative-pg")
	apply := func(file string) {
		manifest, err := os.ReadFile(file)
		require.NoError(t, err)
		require.NoError(t, servers().ApplyManifest(context.Background(), "", manifest))
	}
	t.Cleanup(func() { apply("../../deploy/rbac/mintlog.yaml") })
	apply("testdata/rbac-0.3.0.yaml")
	r := run(t)
	applySet(t, ns, "Previous", "orders", "app")
	storeOperation(t, ns, "orders.app.account", ledger.Revoke, time.Now().Add(-time.Hour))
	syncCaches(t)
	applySet(t, ns, "Previous", "orders", "app", "added")
	awaitReason(t, ns, "orders", "AccountsReady")
	awaitSecret(t, ns, "orders.added.account")
	assert.Contains(t, r.log.String(), "logins cannot be recorded")
	wait.True(t, func() bool { return strings.Contains(r.log.String(), "clusters.postgresql.cnpg.io") }, "the denied watch is logged")
	assert.Zero(t, r.counted(t, "mintlog_accounts_open_problems", "RevokedPasswordWorks"))
}

func TestPostgreSQLAccountNames(t *testing.T) {
	ns := tenant(t, "set-postgres")
	defineCloudNativePG(t, "Unused", "cloudnative-pg")
	manifest, err := os.ReadFile("../../deploy/definitions/postgres.yaml")
	require.NoError(t, err)
	renamed := strings.NewReplacer("kind: Postgres", "kind: Shipped", "metadata:\n  name: postgres", "metadata:\n  name: shipped").Replace(string(manifest))
	require.NoError(t, servers().ApplyManifest(t.Context(), "", []byte(renamed)))
	run(t)
	applySet(t, ns, "Shipped", "reserved", "app", "cnpg_pooler", "pg_monitor")
	assert.Contains(t, awaitReason(t, ns, "reserved", "AccountRefused"), "cnpg_pooler")
	assert.Equal(t, []string{"reserved.app.account"}, stored(t, ns))

	applyEngineObject(t, ns, "Cluster", "owner", object{"bootstrap": object{"initdb": object{"owner": "app"}}}, object{})
	awaitEvent(t, ns, applySet(t, ns, "Shipped", "owner", "app"), "BootstrapOwner")
	assert.Contains(t, awaitReason(t, ns, "owner", "AccountsReady"), "bootstrap owner")
}

func TestGrantDuringTheRemovalDelay(t *testing.T) {
	ns := tenant(t, "set-removal")
	define(t, "Removing", users)
	runWith(t, as(t, "accounts"), func(o *controller.Options) { o.RemovalDelay = time.Hour })
	applySet(t, ns, "Removing", "orders", "blue", "green")
	awaitSecret(t, ns, "orders.green.account")
	awaitEvent(t, ns, applySet(t, ns, "Removing", "orders", "blue"), "AccountUndeclared")
	role, err := admin().RbacV1().Roles(ns).Get(t.Context(), "credentials-orders", metav1.GetOptions{})
	require.NoError(t, err)
	assert.True(t, slices.Contains(role.Rules[0].ResourceNames, "orders.green.account"))
}

func TestLoginOfUnknownFormat(t *testing.T) {
	ns := tenant(t, "set-unknown-format")
	define(t, "Unformatted", users)
	_, err := admin().CoreV1().ConfigMaps(ns).Create(t.Context(), &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: namedaccess.LoginsRecord}, Data: map[string]string{"orders.green": ""},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
	run(t)
	applySet(t, ns, "Unformatted", "orders", "blue", "green")
	awaitSecret(t, ns, "orders.blue.account")
	never(t, "the recorded login is seeded", func() bool { return secret(t, ns, "orders.green.account") != nil })
}

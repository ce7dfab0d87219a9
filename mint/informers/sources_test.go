package informers_test

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func bindMintRole(t *testing.T, namespace, name, serviceAccount string) {
	t.Helper()
	require.NoError(t, servers.AddNamespace(t.Context(), namespace))
	_, err := admin().RbacV1().RoleBindings(namespace).Create(t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: name}, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "mintlog-mint"},
		Subjects: []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: sandbox.Namespace, Name: serviceAccount}},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
}

func TestARoleBindingOfAnyNameEnrolls(t *testing.T) {
	const ns = "any-name"
	w := synced(t)
	read := func() error { _, err := w.AccountSecrets(t.Context(), ns); return err }
	bindMintRole(t, ns, "my-mint", "mint")
	wait.For(t, read)
	require.NoError(t, admin().RbacV1().RoleBindings(ns).Delete(t.Context(), "my-mint", metav1.DeleteOptions{}))
	wait.True(t, func() bool { return apierrors.IsForbidden(read()) }, "the namespace is no longer enrolled")
}

func TestAClusterWideListWaitsForEveryNamespace(t *testing.T) {
	bindMintRole(t, "slow", "mintlog-mint", "mint")
	bindMintRole(t, "misbound", "mintlog-mint", "somebody-else")
	require.NoError(t, servers.Sync(t.Context()))
	_, err := admin().CoreV1().Secrets("slow").Create(t.Context(), accountSecret("slow.app.account"), metav1.CreateOptions{})
	require.NoError(t, err)
	proceed := make(chan struct{})
	config := mint(t)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			if strings.HasSuffix(r.URL.Path, "/slow/secrets") {
				<-proceed
			}
			return next.RoundTrip(r)
		})
	})
	w := watchBy(t, config)
	wait.For(t, func() error { _, err := w.AccountSecrets(t.Context(), sandbox.TenantAcme); return err })
	_, _, err = w.SyncedAccountSecrets(t.Context())
	assert.True(t, apierrors.IsServiceUnavailable(err), "%v", err)

	close(proceed)
	require.NoError(t, w.WaitForSync(t.Context()))
	secrets, denied, err := w.SyncedAccountSecrets(t.Context())
	require.NoError(t, err)
	slow, err := w.AccountSecret(t.Context(), "slow", "slow.app.account")
	require.NoError(t, err)
	assert.Contains(t, secrets, slow)
	assert.Equal(t, []string{"misbound"}, denied)
}

func TestEitherSourceWorksAloneAndALaterCRDIsPickedUp(t *testing.T) {
	const ns = sandbox.TenantBeta
	objects := dynamic.NewForConfigOrDie(servers.RESTConfig(sandbox.ClusterAdmin, 0))
	declare := map[string]func(name string) error{
		"helmreleases": func(name string) error {
			_, err := servers.InstallRelease(t.Context(), ns, "Source", name, nil)
			return err
		},
		"accountsets": func(name string) error {
			_, err := servers.Apply(t.Context(), ns, sandbox.AccountSet("Source", "source-"+name, "app"))
			return err
		},
	}
	missing, present := sandbox.HelmReleases, sandbox.AccountSets
	for range 2 {
		crds, crd := objects.Resource(customResourceDefinitions), missing.GroupResource().String()
		require.NoError(t, crds.Delete(t.Context(), crd, metav1.DeleteOptions{}))
		wait.True(t, func() bool {
			_, err := objects.Resource(missing).List(t.Context(), metav1.ListOptions{})
			return apierrors.IsNotFound(err)
		}, "the CRD is gone")
		w := synced(t)
		served := func(resource, name string) {
			wait.For(t, func() error { return declare[resource](name) })
			wait.True(t, func() bool { _, ok := w.Release(ns, "source-"+name); return ok }, name)
		}
		served(present.Resource, "only-"+present.Resource)
		manifest, err := os.ReadFile("../../deploy/crds/" + missing.Resource + ".yaml")
		require.NoError(t, err)
		require.NoError(t, servers.ApplyManifest(t.Context(), "", manifest))
		served(missing.Resource, "later-"+missing.Resource)
		missing, present = present, missing
	}
}

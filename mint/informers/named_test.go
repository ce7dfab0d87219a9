package informers_test

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestWatchesByName(t *testing.T) {
	const namespace, name = "by-name", "orders.blue.account"
	require.NoError(t, servers.AddNamespace(t.Context(), namespace))
	enroller := enrolment.Enroller{Client: admin(), Identities: enrolment.Usual}
	grant := func(t *testing.T, accounts ...string) {
		_, err := enroller.EnrollAccounts(t.Context(), namespace, accounts)
		require.NoError(t, err)
	}
	grant(t, "orders.blue")
	t.Cleanup(func() {
		_, err := enroller.Unenroll(context.Background(), namespace)
		assert.NoError(t, err)
	})

	var access denier
	var watches, denials atomic.Int32
	var removedWatch atomic.Pointer[http.Request]
	config := mint(t)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return access.wrap(namespace, sandbox.RoundTripper(func(r *http.Request) (*http.Response, error) {
			query := r.URL.Query()
			switch selector := query.Get("fieldSelector"); {
			case strings.Contains(selector, "orders.late"): // as if the authorizer had not seen the Role yet
				denials.Add(1)
				query.Del("fieldSelector")
			case strings.Contains(selector, "orders.removed") && query.Has("watch"):
				removedWatch.Store(r)
			case strings.Contains(selector, name) && query.Has("watch"):
				watches.Add(1)
				query.Set("timeoutSeconds", "2")
			}
			r = r.Clone(r.Context())
			r.URL.RawQuery = query.Encode()
			return next.RoundTrip(r)
		}))
	})
	w := watchBy(t, config)
	secrets := admin().CoreV1().Secrets(namespace)
	read := func() error {
		_, err := w.AccountSecret(t.Context(), namespace, name)
		return err
	}
	missing := func() bool { return apierrors.IsNotFound(read()) }
	wait.True(t, missing, "the namespace is served")

	t.Run("after a timeout", func(t *testing.T) {
		wait.True(t, func() bool { return watches.Load() > 1 }, "the watch is opened again")
		_, err := secrets.Create(t.Context(), accountSecret(name), metav1.CreateOptions{})
		require.NoError(t, err)
		wait.For(t, read)
	})
	t.Run("a new name that is denied", func(t *testing.T) {
		grant(t, "orders.blue", "orders.late")
		wait.True(t, func() bool { return denials.Load() > 1 }, "the list is retried")
		assert.NoError(t, read())
		assert.Equal(t, []string{name}, w.NamedAccess(namespace).Secrets)
	})
	t.Run("a removed name", func(t *testing.T) {
		grant(t, "orders.blue", "orders.removed")
		wait.True(t, func() bool { return removedWatch.Load() != nil }, "the name is watched")
		grant(t, "orders.blue")
		wait.True(t, func() bool { return removedWatch.Load().Context().Err() != nil }, "its watch is closed")
	})
	t.Run("without the admission policies", func(t *testing.T) {
		_, err := admin().RbacV1().RoleBindings(namespace).Patch(t.Context(), namedaccess.ClusterRole, types.JSONPatchType,
			[]byte(`[{"op":"remove","path":"/subjects/0"}]`), metav1.PatchOptions{})
		require.NoError(t, err)
		wait.True(t, func() bool { return apierrors.IsForbidden(read()) }, "the namespace is not served")
		grant(t, "orders.blue")
		wait.For(t, read)
	})
	t.Run("revoked access", func(t *testing.T) {
		access.set(true)
		wait.True(t, func() bool { return apierrors.IsServiceUnavailable(read()) }, "the stale cache is no longer served")
		require.NoError(t, secrets.Delete(t.Context(), name, metav1.DeleteOptions{}))
		access.set(false)
		wait.True(t, missing, "the deletion is seen")
	})
}

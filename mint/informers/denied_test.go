package informers_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A denier answers requests for the Secrets of one namespace with 403, as after an edit of the ClusterRole.
type denier struct {
	mu      sync.Mutex
	denying bool
	open    []context.CancelFunc
}

// set also ends the open watches, as their timeout would.
func (d *denier) set(denying bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.denying = denying
	for _, cancel := range d.open {
		cancel()
	}
}

func (d *denier) wrap(namespace string, next http.RoundTripper) http.RoundTripper {
	return sandbox.RoundTripper(func(r *http.Request) (*http.Response, error) {
		if !strings.Contains(r.URL.Path, namespace+"/secrets") {
			return next.RoundTrip(r)
		}
		ctx, cancel := context.WithCancel(r.Context())
		d.mu.Lock()
		d.open = append(d.open, cancel)
		denying := d.denying
		d.mu.Unlock()
		if !denying {
			return next.RoundTrip(r.WithContext(ctx))
		}
		return &http.Response{
			StatusCode: http.StatusForbidden, Header: http.Header{"Content-Type": {"application/json"}}, Request: r,
			Body: io.NopCloser(strings.NewReader(`{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Forbidden","code":403}`)),
		}, nil
	})
}

func TestRevokedNamespaceAccess(t *testing.T) {
	const namespace, name = "tenant-frozen", "old.app.account"
	require.NoError(t, servers.AddTenant(t.Context(), namespace))
	_, err := admin().CoreV1().Secrets(namespace).Create(t.Context(), accountSecret(name), metav1.CreateOptions{})
	require.NoError(t, err)
	var access denier
	config := mint(t)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return access.wrap(namespace, next) })
	w := watchBy(t, config)
	read := func() error {
		_, err := w.AccountSecret(t.Context(), namespace, name)
		return err
	}
	wait.For(t, read)

	access.set(true)
	require.NoError(t, admin().CoreV1().Secrets(namespace).Delete(t.Context(), name, metav1.DeleteOptions{}))
	wait.True(t, func() bool { return apierrors.IsServiceUnavailable(read()) }, "the stale cache is no longer served")
	assert.ErrorContains(t, read(), "denies")
	wait.For(t, func() error {
		_, denied, err := w.SyncedAccountSecrets(t.Context())
		if err == nil {
			assert.Contains(t, denied, namespace)
		}
		return err
	})

	access.set(false)
	wait.True(t, func() bool { return apierrors.IsNotFound(read()) }, "the namespace is served again")
}

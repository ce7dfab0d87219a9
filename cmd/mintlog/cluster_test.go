package main

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/mint/enrolment"
)

// oidcKubeconfig points at a server that records the Authorization header and has no objects.
func oidcKubeconfig(t *testing.T) (path, token string, authorization *atomic.Value) {
	authorization = &atomic.Value{}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		authorization.Store(r.Header.Get("Authorization"))
		http.NotFound(w, r)
	}))
	t.Cleanup(server.Close)
	token = "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"exp":9999999999}`)) + ".test"
	return fileWith(t, fmt.Sprintf(`
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters: [{name: test, cluster: {server: %[1]q, insecure-skip-tls-verify: true}}]
users: [{name: test, user: {auth-provider: {name: oidc, config: {client-id: test, idp-issuer-url: %[1]q, id-token: %[2]q}}}}]
`, server.URL, token)), token, authorization
}

func TestOIDCKubeconfigSendsItsToken(t *testing.T) {
	path, token, authorization := oidcKubeconfig(t)
	assert.ErrorContains(t, run(t, "verify", "--kubeconfig="+path), "find the mintlog installation")
	assert.Equal(t, "Bearer "+token, authorization.Load())
}

func TestDeprecatedIdentityFlagsReplaceDiscovery(t *testing.T) {
	f, flags := &connect.ClusterFlags{}, pflag.NewFlagSet("", pflag.ContinueOnError)
	f.BindDeprecatedIdentities(flags)
	f.Kubeconfig, _, _ = oidcKubeconfig(t)
	c, err := f.Connect("test")
	require.NoError(t, err)
	_, err = f.FindIdentities(t.Context(), c)
	require.Error(t, err)
	require.NoError(t, flags.Parse([]string{"--namespace=platform", "--mint-service-account=api"}))
	found, err := f.FindIdentities(t.Context(), c)
	require.NoError(t, err)
	assert.Equal(t, enrolment.Identities{Namespace: "platform", Mint: "api", Accounts: "accounts", Projector: "projector"}, found)
}

package connect

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSlowClusterLogin(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "Bearer slow", r.Header.Get("Authorization"))
		if !strings.Contains(r.URL.Path, "/apiservices/") {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "spec": {"service": {"namespace": "audit"}}}`)
	}))
	defer server.Close()
	directory := t.TempDir()
	runs, kubeconfig := filepath.Join(directory, "runs"), filepath.Join(directory, "kubeconfig")
	const credential = `{"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": {"token": "slow"}}`
	plugin := fmt.Sprintf("echo run >> %s; sleep %.0f; echo '%s'", runs, kubernetesTimeout.Seconds()+1, credential)
	require.NoError(t, os.WriteFile(kubeconfig, fmt.Appendf(nil, `
current-context: c
contexts: [{name: c, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: %q, insecure-skip-tls-verify: true}}]
users: [{name: u, user: {exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: sh, args: [-c, %q]}}}]
`, server.URL, plugin), 0o600))

	installation, err := (&ClusterFlags{Kubeconfig: kubeconfig, person: true}).FindInstallation(t.Context(), "who")
	require.NoError(t, err)
	assert.Equal(t, "audit", installation.Namespace)
	logged, err := os.ReadFile(runs)
	require.NoError(t, err)
	assert.Equal(t, "run\n", string(logged))
}

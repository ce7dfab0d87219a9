package connect

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/test/framework/need"
)

// A silenceableListener's connections stop responding, without being closed, when generation changes.
type silenceableListener struct {
	net.Listener
	generation atomic.Int64
}

type silenceableConn struct {
	net.Conn
	isSilent func() bool
}

func (l *silenceableListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	accepted := l.generation.Load()
	return silenceableConn{conn, func() bool { return l.generation.Load() != accepted }}, err
}

func (c silenceableConn) Write(data []byte) (int, error) {
	if c.isSilent() {
		return len(data), nil
	}
	return c.Conn.Write(data)
}

func TestDeadConnection(t *testing.T) {
	need.Time(t)
	for name := range healthCheckSeconds {
		t.Setenv(name, "")
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	listener := &silenceableListener{Listener: server.Listener}
	server.Listener, server.EnableHTTP2 = listener, true
	server.StartTLS()
	defer server.Close()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, os.WriteFile(kubeconfig, fmt.Appendf(nil, `{current-context: c, contexts: [{name: c, context: {cluster: c}}],
  clusters: [{name: c, cluster: {server: %q, insecure-skip-tls-verify: true}}]}`, server.URL), 0o600))
	cluster, err := (&ClusterFlags{Kubeconfig: kubeconfig}).Connect("test")
	require.NoError(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second) // client-go's default would take 45
	defer cancel()
	get := func() error { return cluster.Client.Discovery().RESTClient().Get().AbsPath("/readyz").Do(ctx).Error() }
	require.NoError(t, get())
	listener.generation.Add(1)
	assert.NoError(t, get(), "client-go repeats a GET on a new connection")
}

func TestHealthCheckKeepsTheUsersSetting(t *testing.T) {
	t.Setenv("HTTP2_READ_IDLE_TIMEOUT_SECONDS", "20")
	t.Setenv("HTTP2_PING_TIMEOUT_SECONDS", "")
	require.NoError(t, failOverQuickly(&rest.Config{}))
	assert.Equal(t, "20", os.Getenv("HTTP2_READ_IDLE_TIMEOUT_SECONDS"))
	assert.Equal(t, "3", os.Getenv("HTTP2_PING_TIMEOUT_SECONDS"))
}

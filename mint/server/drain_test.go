package server_test

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestDrainClosesConnections(t *testing.T) {
	shared := cluster(t)
	certificate, key := shared.MintCertificate()
	o := options("127.0.0.1:0", certificate, key, &recorder{}, output.Logger(t))
	o.ShutdownDelay = 3 * time.Second
	s, stop, err := serve(shared.Sandbox, o)
	require.NoError(t, err)
	config := shared.direct(s.Address().String())
	client, err := rest.HTTPClientFor(config)
	require.NoError(t, err)
	closes := func() bool {
		response, err := client.Get(config.Host + "/livez/ping")
		require.NoError(t, err)
		defer response.Body.Close()
		_, err = io.Copy(io.Discard, response.Body)
		require.NoError(t, err)
		return response.Close
	}
	require.False(t, closes())

	stopped, began := make(chan error), time.Now()
	go func() { stopped <- stop() }()
	wait.True(t, closes)
	require.Less(t, time.Since(began), o.ShutdownDelay, "connections must close while the server still serves")
	require.NoError(t, <-stopped)
}

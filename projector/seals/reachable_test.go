package seals

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/streamtest"
)

func TestStreamReachability(t *testing.T) {
	server := natsserver.Start(t)
	r := &Recorder{Stream: streamtest.Open(t, stream.Options{URL: server.URL()})}
	r.Register(prometheus.NewRegistry())
	measured := func() float64 {
		require.NoError(t, r.measure(t.Context(), nil))
		return testutil.ToFloat64(r.reachable)
	}
	assert.Equal(t, 1.0, measured(), "whether or not the ConfigMap is readable")
	server.Stop()
	assert.Equal(t, 0.0, measured())
}

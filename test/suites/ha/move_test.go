package ha

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/streamserver"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// One chunk of a snapshot holds more than a thousand of these events, and NATS allows it five seconds.
func TestMoveOnASlowDisk(t *testing.T) {
	need.SystemProgram(t, "strace", "strace")
	t.Parallel()
	const events = 6000
	slowDisk := streamserver.Conditions{SyncDelay: 5 * time.Millisecond}
	servers, err := streamserver.RunBuiltIn(t.Context(), need.Program(t, "mintlog"), t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { servers.Kill() })
	connect := func(t *testing.T) *stream.Stream {
		return streamtest.Open(t, stream.Options{URL: servers.URL(), NKeyFile: servers.NKeyFile("ingest"), CAFile: servers.CAFile(), Existing: true})
	}
	require.NoError(t, connect(t).Publish(t.Context(), auditlog.Mints(time.Now(), 0, events)))

	move := func(t *testing.T, count int) {
		target, err := servers.Move(t.Context(), count, slowDisk)
		require.NoError(t, err)
		servers.Kill()
		servers = target

		ingest := connect(t)
		var waiting int
		wait.For(t, func() (err error) {
			_, waiting, err = ingest.Progress(t.Context(), stream.ArchiverEvents)
			return err
		})
		assert.Equal(t, events, waiting)
		for _, address := range servers.Metrics {
			metrics, err := metrictest.Scrape(address)
			require.NoError(t, err)
			assert.NotContains(t, metrics, "mintlog_stream_recreated_total{")
		}
	}
	t.Run("to three servers", func(t *testing.T) { move(t, 3) })
	t.Run("back to one", func(t *testing.T) { move(t, 1) })
}

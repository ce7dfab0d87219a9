package stream

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestArchiveBacklog(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	s.stop() // the test sets the clock
	s.done.Wait()
	backlogAt := func(now time.Time) time.Time {
		require.NoError(t, s.recordBacklog(t.Context(), now))
		since, err := s.ArchiveBacklog(t.Context())
		require.NoError(t, err)
		return since
	}
	start := time.Now()
	received, later := start.UTC().Add(-time.Hour).Truncate(time.Minute), start.Add(time.Hour)
	require.Zero(t, backlogAt(later), "idle")

	require.NoError(t, s.Publish(t.Context(), auditlog.Mints(received, 0, 3)))
	require.Zero(t, backlogAt(start), "the events have just arrived")
	require.Equal(t, received.Add(-backlogMargin), backlogAt(later))
	drain(t, s, ArchiverEvents)
	require.Zero(t, backlogAt(later), "caught up")

	_, err := s.AppendBatch(t.Context(), []byte(`{"first":"`+received.Format(time.RFC3339)+"\"}\nrows"), 0)
	require.NoError(t, err)
	require.Equal(t, received.Add(-backlogMargin), backlogAt(later), "a batch waits for VictoriaLogs")
}

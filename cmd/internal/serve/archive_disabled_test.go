package serve

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestDisabledArchive(t *testing.T) {
	noon := time.Now().UTC().Add(-2 * time.Hour).Truncate(time.Second)
	s := streamtest.Open(t, stream.Options{MaxBytes: 64 << 20, EvidenceBytes: 64 << 20})
	gapsAfter := func(from, to int) []gap.Gap {
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		for _, run := range unarchived(s) {
			running.Go(func() { assert.NoError(t, run(ctx)) })
		}
		require.NoError(t, s.Publish(ctx, auditlog.Mints(noon, from, to)))
		wait.True(t, func() bool {
			_, consumers, _ := s.Inspect(ctx)
			return slices.ContainsFunc(consumers, func(c stream.ConsumerState) bool { return c.Name == stream.ArchiverEvents && c.Handled == uint64(to) })
		})
		gaps, err := s.Gaps(ctx)
		require.NoError(t, err)
		return gaps
	}
	gaps := gapsAfter(0, 5) // also if there has never been an archive: one may be enabled later
	require.Len(t, gaps, 1)
	assert.False(t, gaps[0].OfLog())
	for _, e := range auditlog.Mints(noon, 0, 5) {
		assert.WithinRange(t, e.RequestReceivedTimestamp, gaps[0].From, gaps[0].End())
	}
}

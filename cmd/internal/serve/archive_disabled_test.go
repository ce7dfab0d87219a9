package serve

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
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
	requireGap := func(t *testing.T, isOpen bool, to int) gap.Gap {
		gaps, err := s.Gaps(t.Context())
		require.NoError(t, err)
		require.NotEmpty(t, gaps)
		newest := gaps[0]
		require.Equal(t, isOpen, newest.Open())
		assert.False(t, newest.OfLog())
		assert.WithinRange(t, auditlog.Mints(noon, to-1, to)[0].RequestReceivedTimestamp, newest.From, newest.End())
		return newest
	}
	t.Run("no gap is open before the first archive", func(t *testing.T) {
		assert.Empty(t, coverage.Outstanding(gapsAfter(0, 5)))
		requireGap(t, false, 5)
	})
	t.Run("nor after the gap has grown", func(t *testing.T) {
		loss := &unarchivedLoss{stream: s, recorded: requireGap(t, false, 5)}
		require.NoError(t, loss.record(t.Context(), noon.Add(10*time.Minute)))
		assert.True(t, requireGap(t, false, 5).End().After(noon.Add(10*time.Minute)))
	})
	t.Run("enabling the archive opens it once", func(t *testing.T) {
		require.NoError(t, openUnarchivedGaps(t.Context(), s))
		opened := requireGap(t, true, 5)
		require.NoError(t, openUnarchivedGaps(t.Context(), s))
		assert.Equal(t, opened, requireGap(t, true, 5))
	})
	t.Run("a replayed gap stays closed", func(t *testing.T) {
		require.NoError(t, s.CloseGap(t.Context(), requireGap(t, true, 5), time.Now()))
		require.NoError(t, openUnarchivedGaps(t.Context(), s))
		requireGap(t, false, 5)
	})
	t.Run("a gap of the log stays open", func(t *testing.T) {
		lost := gap.Gap{Source: "file:audit.log", From: noon, FoundAt: time.Now()}
		require.NoError(t, s.RecordGap(t.Context(), lost))
		assert.Len(t, coverage.Outstanding(gapsAfter(5, 6)), 1)
	})
	t.Run("after an archive, the gap is open at once", func(t *testing.T) {
		_, err := s.AppendBatch(t.Context(), []byte("{}"), 0)
		require.NoError(t, err)
		gapsAfter(6, 7)
		requireGap(t, true, 7)
	})
}

package coverage

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/gap"
)

func hour(h int) time.Time { return time.Date(2026, 3, 1, h, 0, 0, 0, time.UTC) }

func TestBatchSources(t *testing.T) {
	for _, b := range []Batches{{"2026-03-01/abc", 7, 7}, {"2026-03-01/abc", 4, 12}} {
		parsed, ok := ParseBatches(b.Source())
		assert.True(t, ok)
		assert.Equal(t, b, parsed)
	}
	for _, source := range []string{"archive:events", "archive:batch 7", "archive:batch s/x", "archive:batch s/0-3", "archive:batch s/5-4", RowsSource("s", 1, nil)} {
		_, ok := ParseBatches(source)
		assert.False(t, ok, source)
	}
}

func TestAcceptance(t *testing.T) {
	seen := gap.Gap{Source: "file:a", From: hour(1), Until: hour(2), FoundAt: hour(3)}
	accepted := Accepted{}.With(seen, hour(4), "the node is gone")
	grown, later, other, closed := seen, seen, seen, seen
	grown.Until, later.From, later.Until, other.Source, closed.ClosedAt = hour(5), hour(6), hour(7), "file:b", hour(8)

	t.Run("an accepted gap stays open and is listed once", func(t *testing.T) {
		all := accepted.Overlay([]gap.Gap{seen})
		require.Len(t, all, 1)
		assert.True(t, all[0].Open())
		assert.Equal(t, "the node is gone", all[0].AcceptedReason)
		assert.Empty(t, Outstanding(all))
	})
	t.Run("any other loss counts", func(t *testing.T) {
		for _, g := range []gap.Gap{grown, later, other} {
			assert.Equal(t, []gap.Gap{g}, Outstanding(accepted.Overlay([]gap.Gap{g})))
			assert.NotEqual(t, LossID(seen), LossID(g))
		}
	})
	t.Run("a mark from the stream is discarded", func(t *testing.T) {
		assert.Equal(t, []gap.Gap{seen}, Accepted{}.Overlay(accepted))
	})
	t.Run("it outlives the recorded gap, unless a replay closed that", func(t *testing.T) {
		assert.Equal(t, []gap.Gap(accepted), accepted.Overlay(nil))
		assert.Equal(t, []gap.Gap{closed}, accepted.Overlay([]gap.Gap{closed}))
	})
	t.Run("accepting again keeps the first reason, unless the gap has grown", func(t *testing.T) {
		assert.Equal(t, accepted, accepted.With(seen, hour(9), "again"))
		again := accepted.With(grown, hour(9), "again")
		require.Len(t, again, 1)
		assert.Equal(t, LossID(grown), LossID(again[0]))
	})
	t.Run("the annotation is validated", func(t *testing.T) {
		text, err := json.Marshal(accepted)
		require.NoError(t, err)
		parsed, err := ParseAccepted(map[string]string{AcceptedAnnotation: string(text)})
		require.NoError(t, err)
		assert.Equal(t, accepted, parsed)
		for _, text := range []string{"{", "[{}]", `[{"source":"file:a","foundAt":"2026-03-01T00:00:00Z"}]`} {
			_, err := ParseAccepted(map[string]string{AcceptedAnnotation: text})
			assert.ErrorContains(t, err, AcceptedAnnotation, text)
		}
	})
}

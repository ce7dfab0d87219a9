package coverage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/gap"
)

func TestGapOfANamespace(t *testing.T) {
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	everywhere := gap.Gap{Source: UnansweredSource, From: noon, Until: noon.Add(time.Minute), FoundAt: noon}
	inA, inB := everywhere, everywhere
	inA.Namespace, inB.Namespace = "a", "b"

	t.Run("concerns only that namespace", func(t *testing.T) {
		all := []gap.Gap{everywhere, inA, inB}
		assert.Equal(t, []gap.Gap{everywhere, inA}, InNamespace(all, "a"))
		assert.Equal(t, all, InNamespace(all, ""))

		var c Coverage
		c.Exclude(OfGap(inA))
		assert.False(t, c.InNamespace("a").Complete())
		assert.True(t, c.InNamespace("b").Complete())
		assert.Contains(t, c.Missing[0].Detail, "in namespace a")
	})
	t.Run("is accepted alone", func(t *testing.T) {
		accepted := Accepted{}.With(inA, noon, "a flood")
		assert.Equal(t, []gap.Gap{everywhere, inB}, Outstanding(accepted.Overlay([]gap.Gap{everywhere, inA, inB})))
		assert.NotEqual(t, LossID(inA), LossID(inB))
	})
	t.Run("concerns all once it is joined with another's", func(t *testing.T) {
		assert.Empty(t, inA.Join(inB).Namespace)
		assert.Equal(t, "a", inA.Join(inA).Namespace)
	})
	t.Run("cannot narrow a loss of the log", func(t *testing.T) {
		ofLog := inA
		ofLog.Source = "file:audit.log"
		kept, err := ofLog.Kept()
		require.NoError(t, err)
		assert.Empty(t, kept.Namespace)
	})
}

package serve

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCollectGarbageSooner(t *testing.T) {
	percentAfter := func(t *testing.T, variable string) int {
		t.Setenv("GOGC", variable)
		original := debug.SetGCPercent(200)
		collectGarbageSooner()
		return debug.SetGCPercent(original)
	}
	t.Run("by default", func(t *testing.T) { assert.Less(t, percentAfter(t, ""), 100) })
	t.Run("respects GOGC", func(t *testing.T) { assert.Equal(t, 200, percentAfter(t, "200")) })
}

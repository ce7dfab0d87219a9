package verify

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestGCPercent(t *testing.T) {
	for name, c := range map[string]struct{ accounts, liveMiB, want int }{
		"before the first collection":   {10, 0, 100},
		"a small heap":                  {20_000, 30, 100},
		"a heap near the limit":         {20_000, 64, 50},
		"a large heap":                  {50_000, 150, 25},
		"a large heap of many accounts": {50_001, 150, 10},
	} {
		t.Run(name, func(t *testing.T) { assert.Equal(t, c.want, gcPercent(c.accounts, c.liveMiB<<20)) })
	}
}

func TestGCTuner(t *testing.T) {
	const original = 321
	defer debug.SetGCPercent(debug.SetGCPercent(original))
	replacePercent := func() int { return debug.SetGCPercent(original) }
	t.Run("adjusts the percentage as events arrive, and restores it", func(t *testing.T) {
		t.Setenv("GOGC", "")
		tuner := startGCTuner(1)
		assert.LessOrEqual(t, replacePercent(), 100)
		for range tuneEvery - 1 {
			tuner.countEvent()
		}
		assert.Equal(t, original, replacePercent())
		tuner.countEvent()
		assert.LessOrEqual(t, debug.SetGCPercent(50), 100)
		tuner.stop()
		assert.Equal(t, original, replacePercent())
	})
	t.Run("leaves GOGC alone", func(t *testing.T) {
		t.Setenv("GOGC", "321")
		tuner := startGCTuner(1)
		tuner.countEvent()
		assert.Equal(t, original, replacePercent())
		tuner.stop()
	})
}

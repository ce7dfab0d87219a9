package live

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/projector/seals"
)

func TestCoverageBeforeTheFirstProbe(t *testing.T) {
	now := time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
	source := &Source{Record: &seals.Record{HasGaps: true}}
	known := coverage.Archive{Now: now, Installed: now.Add(-2 * time.Hour), Patience: time.Minute}

	t.Run("an upgraded installation is unproven", func(t *testing.T) {
		c := source.coverageOf(known, now.Add(-time.Hour))
		assert.Empty(t, c.Missing)
		assert.Equal(t, coverage.UnprovenNote, c.EndNote(time.Time{}, now))
	})
	t.Run("a new installation is not covered", func(t *testing.T) {
		known.Watermarks.RequiredFrom = known.Installed
		c := source.coverageOf(known, now.Add(-time.Hour))
		assert.False(t, c.Complete())
		assert.False(t, c.Unproven)
	})
}

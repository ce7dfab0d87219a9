package serve

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/gap"
)

func TestRecordedGaps(t *testing.T) {
	installed := time.Date(2026, time.March, 20, 0, 0, 0, 0, time.UTC)
	now, minted := installed.Add(time.Hour), installed.Add(time.Hour)
	r := &recordedGaps{fromStream: &knownGaps{}, now: func() time.Time { return now }}
	hidesTheMint := func() bool {
		return slices.ContainsFunc(r.OpenGaps(), func(g gap.Gap) bool { return coverage.OfGap(g).MayHideRequest(minted) })
	}
	probedUntil := func(until time.Time) *seals.Record {
		period := coverage.Run{Series: installed.Unix(), First: 1, Last: 100, From: installed, Until: until}
		return &seals.Record{Probing: coverage.Probing{Series: period.Series, RequiredFrom: installed, CopiedFrom: installed, Periods: []coverage.Run{period}}}
	}
	run := func(duration time.Duration) {
		for end := now.Add(duration); now.Before(end); {
			now = now.Add(recordInterval)
			r.update(probedUntil(now))
		}
	}

	assert.True(t, hidesTheMint(), "before the ConfigMap was read")
	r.update(probedUntil(now.Add(-time.Second)))
	assert.True(t, hidesTheMint(), "before the next probe")
	run(30 * time.Second)
	assert.False(t, hidesTheMint(), "after the next probe")

	minted, now = now.Add(time.Minute), now.Add(10*time.Minute)
	assert.True(t, hidesTheMint(), "while no probe arrives")
	run(time.Minute)
	assert.True(t, hidesTheMint(), "while the projector catches up")
	run(2 * time.Minute)
	assert.False(t, hidesTheMint(), "after the outage")

	r.update(&seals.Record{})
	assert.Empty(t, r.OpenGaps(), "without probes")
}

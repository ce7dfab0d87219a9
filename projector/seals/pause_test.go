package seals

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/streamtest"
)

func TestCounterAfterAPause(t *testing.T) {
	r := &Recorder{Stream: streamtest.Open(t, stream.Options{})}
	created := time.Now()
	for name, c := range map[string]struct {
		sent      time.Duration // after the stream was created
		pause     time.Duration
		continues bool
	}{
		"a reboot":               {time.Minute, 24 * time.Hour, true},
		"a quick reinstallation": {-time.Minute, 2 * time.Minute, true},
		"a later reinstallation": {-time.Minute, 6 * time.Minute, false},
	} {
		t.Run(name, func(t *testing.T) {
			state := coverage.Probing{Series: 7, SentAt: created.Add(c.sent)}
			require.NoError(t, r.checkPause(t.Context(), &state, state.SentAt.Add(c.pause)))
			assert.Equal(t, c.continues, state.Series == 7)
		})
	}
}

package serve

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestTheOpenGapsAreKnownWhileTheStreamIsDown(t *testing.T) {
	noon := time.Now().UTC().Add(-2 * time.Hour).Truncate(time.Second)
	s := streamtest.Open(t, stream.Options{MaxBytes: 64 << 20, EvidenceBytes: 64 << 20})
	open := gap.Gap{Source: "file:audit.log", Reason: "rotated file is gone", From: noon, Until: noon.Add(time.Minute), FoundAt: noon.Add(time.Hour)}
	closed := open
	closed.From, closed.Until = noon.Add(2*time.Minute), noon.Add(3*time.Minute)
	require.NoError(t, s.RecordGap(t.Context(), open))
	require.NoError(t, s.RecordGap(t.Context(), closed))
	require.NoError(t, s.CloseGap(t.Context(), closed, noon))
	known := &knownGaps{}
	assert.Empty(t, known.OpenGaps())
	stopping, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- known.follow(s)(stopping) }()
	wait.True(t, func() bool { return len(known.OpenGaps()) == 1 })
	assert.Equal(t, []gap.Gap{open}, known.OpenGaps())
	require.NoError(t, s.Close())
	stop()
	require.NoError(t, <-done)
	assert.Len(t, known.OpenGaps(), 1)
}

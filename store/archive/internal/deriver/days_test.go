package deriver

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
)

// A fixedState is a Writer that can only report its state.
type fixedState struct {
	Writer
	state writer.ChainState
}

func (f fixedState) State() writer.ChainState { return f.state }

// Counts alone do not show that a day has changed: a restore can remove as many seals as a late event adds.
func TestDayFingerprint(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	at := time.Now().UTC().Truncate(timing.Day).Add(-3*timing.Day + time.Hour)
	require.NoError(t, writer.Import(t.Context(), v.Archive(), archivetest.Key, archivetest.SpreadMints(at, 1)))
	v.Show()
	d := &deriver{options: writer.Options{Archive: v.Archive()}}
	changedDays := func(head format.Head) int {
		d.writer = fixedState{state: writer.ChainState{Heads: format.Heads{at.Format(time.DateOnly) + "/series": head}, Checked: d.checked}}
		changed, err := d.changedDays(t.Context(), time.Now())
		require.NoError(t, err)
		return len(changed)
	}
	require.Equal(t, 1, changedDays(format.Head{Number: 1, Digest: "first"}))
	assert.Equal(t, 0, changedDays(format.Head{Number: 1, Digest: "first"}))
	assert.Equal(t, 1, changedDays(format.Head{Number: 2, Digest: "second"}))
}

package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/history"
)

func TestCoverageAfterRetentionReplayAndRestore(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	h, err := open(ctx)
	require.NoError(t, err)
	defer func() { require.NoError(t, h.close()) }()
	require.NoError(t, h.archivePast(ctx))

	replayed, err := h.play(ctx, "replayed", written([]Fault{{Kind: loseAndReplay, Of: underWrongCluster, For: 2 * time.Second}}, from(asJane, time.Second)))
	require.NoError(t, err)
	assert.Equal(t, Verdict{Checked: 1, Who: whoCount{FromArchive: 1}}, h.settle(ctx, replayed, 2*time.Minute))

	// The oldest two of these mints are in neither the backup nor the history.
	require.NoError(t, h.shortenRetention(ctx))
	backup, err := h.backUpArchive(ctx)
	require.NoError(t, err)
	restore := Suffered{Fault: Fault{Kind: restoreArchive}, Began: time.Now()}
	restored, err := h.play(ctx, "restored", written(nil))
	require.NoError(t, err)
	for range history.MaxEntries + 2 {
		a := h.ask(ctx, restored.Accounts[0].Credential, from(byJane, 0))
		require.True(t, a.done(), a.Said)
		restored.Answers = append(restored.Answers, a)
	}
	require.Equal(t, whoCount{FromArchive: 12}, h.settle(ctx, restored, 2*time.Minute).Who)
	require.NoError(t, h.awaitArchiver(ctx))
	h.faults = append(h.faults, &restore) // it stays in progress, as a slow recovery does
	require.NoError(t, h.replaceArchive(ctx, &restore, backup))
	assert.Equal(t, Verdict{Checked: 12, Who: whoCount{FromHistory: 10, NotCovered: 2}}, h.settle(ctx, restored, 2*time.Minute))

	found := newTable()
	require.NoError(t, h.last(ctx, found))
	assert.Empty(t, found.violations)
	assert.Equal(t, len(h.past), found.whoPast.FromArchive+found.whoPast.NotCovered)
	assert.NotZero(t, found.whoPast.FromArchive)
	assert.NotZero(t, found.whoPast.NotCovered, "VictoriaLogs has deleted the oldest day")
}

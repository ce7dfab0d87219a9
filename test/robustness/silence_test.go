package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCoverageAfterSilencedIngestAndChangedPolicy(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	h, err := open(ctx)
	require.NoError(t, err)
	defer func() { require.NoError(t, h.close()) }()
	require.NoError(t, h.archivePast(ctx))

	silenced, err := h.play(ctx, "silenced", written([]Fault{{Kind: silence, Of: apiserver(1)}}))
	require.NoError(t, err)
	assert.Equal(t, Verdict{Checked: 1, Who: whoCount{FromArchive: 1}}, h.settle(ctx, silenced, 2*time.Minute))
	require.NoError(t, h.checkSpans(ctx), "the late probes fill their hole")

	unlogged, err := h.play(ctx, "unlogged", written([]Fault{{Kind: changePolicy, Of: apiserver(1)}}))
	require.NoError(t, err)
	// The other kube-apiserver logs the commit, so who lists that, and no row from the history.
	assert.Equal(t, Verdict{Checked: 1, Who: whoCount{NotCovered: 1}}, h.settle(ctx, unlogged, 2*time.Minute))
	assert.Contains(t, unlogged.Accounts[0].Who, `"kind":"Commit"`)

	found := newTable()
	require.NoError(t, h.last(ctx, found))
	assert.Empty(t, found.violations)
}

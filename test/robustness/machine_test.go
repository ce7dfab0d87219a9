package main

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
)

func TestMain(m *testing.M) {
	need.Tools(need.Package)
	need.Mounts(need.Package)
	if err := privately(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// Each time with other seeds. One that finds something is printed with all that was done: "go run ./test/robustness -seed".
func TestNoTrafficAndNoFaultMakesAHistoryLie(t *testing.T) {
	t.Parallel()
	h, err := open(t.Context())
	require.NoError(t, err)
	found := newTable()
	require.NoError(t, h.addReplicas(t.Context()))
	require.NoError(t, h.archivePast(t.Context()))
	err = h.runAll(t.Context(), options{length: 2 * time.Second, total: time.Minute, runs: 6, together: 3, patience: 4 * time.Minute}, found)
	if !assert.NoError(t, err) || !assert.NoError(t, found.failure()) {
		t.Log("the servers' logs are kept in", h.KeepLogs())
	}
	t.Log("\n" + found.String())
	require.NoError(t, h.close())
}

// Random schedules rarely have these faults.
func TestForgedRowsKeyRotationAndReinstall(t *testing.T) {
	t.Parallel()
	h, err := open(t.Context())
	require.NoError(t, err)
	defer func() { require.NoError(t, h.close()) }()
	before, err := h.play(t.Context(), "before", written(
		[]Fault{{Kind: forge}, {At: 6 * time.Second, Kind: rekey, Of: "archive"}}, from(asJane, 0), from(byRoot, 7*time.Second)))
	require.NoError(t, err)
	assert.Equal(t, Verdict{Checked: 2, Who: whoCount{FromArchive: 2}}, h.settle(t.Context(), before, 2*time.Minute))
	require.NoError(t, h.forge(t.Context(), before.Accounts[0].Credential))

	require.NoError(t, h.reinstall(t.Context())) // not recorded as a fault, so that it excuses nothing
	after, err := h.play(t.Context(), "after", written(nil, from(byJane, 0)))
	require.NoError(t, err)
	assert.Equal(t, Verdict{Checked: 1, Who: whoCount{FromArchive: 1}}, h.settle(t.Context(), after, 2*time.Minute))
	require.NoError(t, h.look(t.Context(), before))
	assert.Equal(t, Verdict{Checked: 2}, Check(*before))
	rows, histories, err := h.verify(t.Context())
	require.NoError(t, err)
	assert.Empty(t, append(rows, histories...))
	assert.Len(t, h.publicKeys(), 3)
}

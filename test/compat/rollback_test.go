//go:build record

package compat_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// TestRollback runs each release's own verify on data that the current server wrote, before and after a rollback.
func TestRollback(t *testing.T) {
	for entry := range strings.SplitSeq(*releases, ",") {
		release, binary, ok := strings.Cut(entry, "=")
		require.True(t, ok, "-releases is required")
		t.Run(release, func(t *testing.T) {
			i := newRecorder(t)
			current := i.start(i.Binary(), withoutPolicies)
			i.changePasswords()
			if atLeast(release, "0.4.0") {
				i.enrollByName(i.Binary())
				i.awaitChangeRowsAnnounced()
				i.loseLog(current)
				time.Sleep(probeOverdue) // a probe that was lost with the log is a second gap
				i.acceptLoss(i.Binary())
			}
			i.awaitStrictVerify(binary)
			require.NoError(t, current.Stop())
			i.start(binary, withoutPolicies)
			require.NoError(t, i.LayAPI(t.Context()))
			i.change(sandbox.Call{Person: sandbox.Jane, Path: unread + "/mint"})
			i.awaitStrictVerify(binary)
		})
	}
}

func (i *installation) awaitStrictVerify(binary string) {
	require.EventuallyWithT(i.t, func(t *assert.CollectT) {
		printed, err := i.releaseCommand(binary, "verify", "--strict").CombinedOutput()
		require.NoError(t, err, "%s", printed)
		i.t.Logf("%s", printed)
	}, patience, pollInterval)
}

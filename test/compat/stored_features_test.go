package compat_test

import (
	"bytes"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// These checks are for what fixtures contain since 0.4.0.

// checkChangeRows wants every stored change row to be what the current version would write. Otherwise verify doubts the row
// until the archiver has corrected it, so verify must run before the rows are read.
func (i *installation) checkChangeRows(server string) {
	recorded := map[string][]string{}
	for line := range bytes.Lines(readFile(i.t, i.path(rowsFile))) {
		if row := parse[map[string]string](i.t, line); row["log_source"] == "mintlog_change" {
			recorded[row["change_id"]] = append(recorded[row["change_id"]], row["_msg"])
		}
	}
	require.NotEmpty(i.t, recorded)

	printed, err := i.mintlog("verify", "--victorialogs="+server, i.since(), "-o", "json")
	require.NoError(i.t, err)
	verdict := parse[struct{ Log archive.Verdict }](i.t, []byte(printed)).Log
	assert.GreaterOrEqual(i.t, verdict.ChangeRows, len(recorded))
	outdated := slices.ContainsFunc(verdict.Doubts, func(d archive.Doubt) bool { return d.Reason == archive.ReasonChangeRows })
	assert.False(i.t, outdated, "verify doubts the stored change rows: %s", printed)

	victorialogs.Flush(i.t, server)
	current := map[string][]string{}
	for _, row := range victorialogs.Rows(i.t, server, `{log_source="mintlog_change"}`) {
		current[row["change_id"]] = append(current[row["change_id"]], row["_msg"])
	}
	for id, messages := range recorded {
		assert.ElementsMatch(i.t, messages, current[id], "a stored change row must be neither corrected nor written again")
	}
}

func (i *installation) checkAcceptedLoss() {
	printed, err := i.mintlog("gaps", "-o", "json")
	require.NoError(i.t, err)
	var accepted []gap.Gap
	for line := range strings.Lines(printed) {
		if g := parse[gap.Gap](i.t, []byte(line)); !g.AcceptedAt.IsZero() {
			accepted = append(accepted, g)
		}
	}
	require.Len(i.t, accepted, 1, printed)
	want := i.recordedGaps()[0]
	want.AcceptedAt, want.AcceptedReason = accepted[0].AcceptedAt, acceptedReason
	assert.Equal(i.t, want, accepted[0])
}

// checkNamedAccess runs with only the stored Roles.
func (i *installation) checkNamedAccess() {
	t, ctx := i.t, i.t.Context()
	enrolled, err := i.mintlog("enrolled")
	require.NoError(t, err)
	assert.Regexp(t, `(?m)^shop +yes +yes .* orders.app.account,orders.reports.account\b`, enrolled)
	require.NoError(t, i.AwaitServed(ctx, namedNamespace, []string{named}))
	shown, err := i.View(ctx, sandbox.Call{Person: sandbox.ClusterAdmin, Namespace: namedNamespace, Path: named})
	require.NoError(t, err)
	require.NotEmpty(t, shown.Status.History)
	assert.Equal(t, sandbox.Olga, shown.Status.History[0].By)
	assert.Empty(t, shown.Status.Findings)
}

// clearNamedStatus ensures that the next status comes from the current controller.
func (i *installation) clearNamedStatus() {
	i.kubectl(sandbox.ClusterAdmin, `patch accountset orders --subresource=status --type=merge -p {"status":null} --namespace=`+namedNamespace)
}

func (i *installation) awaitNamedReason(reason string) {
	wait.Equal(i.t, reason, func() string {
		return string(i.kubectl(sandbox.ClusterAdmin, `get accountset orders -o jsonpath={.status.conditions[?(@.type=="Ready")].reason} --namespace=`+namedNamespace))
	})
}

// checkMintRequired wants the login to have no Secret until it is minted.
func (i *installation) checkMintRequired() {
	i.awaitNamedReason("MintRequired")
	assert.Empty(i.t, i.kubectl(sandbox.ClusterAdmin, "get secret "+mintRequired+".account --ignore-not-found --namespace="+namedNamespace))
	_, err := i.Mint(i.t.Context(), sandbox.Call{Person: sandbox.ClusterAdmin, Namespace: namedNamespace, Path: mintRequired + "/mint"})
	require.NoError(i.t, err)
	i.awaitNamedReason("AccountsReady")
}

// checkSwitchCanBeAborted wants the password that the unfinished switch had saved. TestReleasedBehavior finishes the same switch.
func (i *installation) checkSwitchCanBeAborted() {
	target := func() map[string][]byte {
		return parse[corev1.Secret](i.t, i.kubectl(sandbox.ClusterAdmin, "get secret orders-db -o json")).Data
	}
	before := target()
	require.Equal(i.t, "green", string(before["username"]))
	i.kubectl(sandbox.ClusterAdmin, `patch deploy orders --subresource=status --type=merge `+
		`-p {"status":{"observedGeneration":100,"replicas":1,"updatedReplicas":1,"readyReplicas":1,"availableReplicas":1}}`)
	_, err := i.Output(i.t.Context(), sandbox.ClusterAdmin, "kubectl-credentials",
		"switch", "-n", sandbox.TenantAcme, blue, green, "--to-secret=orders-db", "--restart=deploy/orders", "--abort", "--settle=1ms", "--timeout=1m")
	require.NoError(i.t, err)
	after := target()
	assert.Equal(i.t, "blue", string(after["username"]))
	require.NotEmpty(i.t, after["password"])
	assert.Contains(i.t, string(before[".mintlog-rollback"]), base64.StdEncoding.EncodeToString(after["password"]))
	assert.NotContains(i.t, after, ".mintlog-rollback")
}

package verify_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// runDocumented runs the block of the backup and recovery guides that contains a text, as the operator.
func (i *installation) runDocumented(text string, variables ...string) (string, error) {
	i.t.Helper()
	var page []byte
	for _, name := range []string{"back-up-and-restore.md", "recover-from-a-loss.md"} {
		guide, err := os.ReadFile(filepath.Join(i.Root(), "docs", "guides", name))
		require.NoError(i.t, err)
		page = append(page, guide...)
	}
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		if strings.Contains(block[1], text) {
			shell := exec.CommandContext(i.t.Context(), "sh", "-eu", "-c", block[1])
			shell.Dir, shell.Env = i.t.TempDir(), append(i.Environment(operator), variables...)
			out, err := shell.CombinedOutput()
			return string(out), err
		}
	}
	require.Fail(i.t, "the guides have no such block", text)
	return "", nil
}

func (i *installation) mintlog(arguments ...string) (string, error) {
	return i.Output(i.t.Context(), operator, "mintlog", arguments...)
}

// mintAndRecord returns once the ConfigMap has recorded the batches of a mint and of the projector's write.
func (i *installation) mintAndRecord() {
	t, began := i.t, time.Now().UTC().Format(time.RFC3339Nano)
	_, err := i.Mint(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: i.credential + "/mint"})
	require.NoError(t, err)
	wait.True(t, func() bool {
		return len(victorialogs.Rows(t, i.VictoriaLogsURL(), "verb:=patch _time:>"+began)) > 0
	}, "the projector's write is archived")
	wait.For(t, func() error {
		record, err := seals.Read(t.Context(), i.Kubernetes(operator, 0).CoreV1().ConfigMaps(sandbox.Namespace))
		require.NoError(t, err)
		for _, newest := range victorialogs.Rows(t, i.VictoriaLogsURL(), "log_source:=mintlog_seal | stats by (series) max(number) number") {
			if fmt.Sprint(record.Heads[newest["series"]].Number) != newest["number"] {
				return fmt.Errorf("%v is not recorded", newest)
			}
		}
		return nil
	})
}

func (i *installation) awaitMetrics(lines ...string) {
	wait.For(i.t, func() error {
		text, err := metrictest.Scrape(i.MetricsAddress())
		require.NoError(i.t, err)
		for _, line := range lines {
			if !strings.Contains(text, "\n"+line+"\n") {
				return fmt.Errorf("the metrics lack %s", line)
			}
		}
		return nil
	})
}

// listLosses returns the IDs that the documented command lists.
func (i *installation) listLosses() []string {
	out, err := i.runDocumented("mintlog gaps accept\n")
	require.Error(i.t, err, out)
	return regexp.MustCompile(`(?m)^[0-9a-f]{12}\b`).FindAllString(out, -1)
}

func recordGap(t *testing.T, o stream.Options, g gap.Gap) {
	s, err := stream.Open(t.Context(), o)
	require.NoError(t, err)
	require.NoError(t, s.RecordGap(t.Context(), g))
	require.NoError(t, s.Close())
}

func TestAcceptedLosses(t *testing.T) {
	need.Extended(t)
	t.Parallel()
	ctx := t.Context()
	need.Sandbox(t)
	box, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, box.Stop()) })
	i := &installation{Sandbox: box, t: t}
	i.kubectl(sandbox.ClusterAdmin, "create", "clusterrolebinding", "operator", "--clusterrole=cluster-admin", "--user="+operator)
	i.kubectl(sandbox.ClusterAdmin, "create", "clusterrole", "reader", "--verb=get,list", "--resource=configmaps,secrets,apiservices")
	i.kubectl(sandbox.ClusterAdmin, "create", "clusterrolebinding", "reader", "--clusterrole=reader", "--user="+sandbox.Ivan)
	embedded, start := stream.Options{Directory: filepath.Join(box.StateDirectory(), "stream")}, time.Now().Add(-time.Hour)
	rotated := gap.Gap{Source: "file:audit.log", Reason: "a rotated file is gone", From: start, Until: start.Add(time.Minute), FoundAt: time.Now()}
	recordGap(t, embedded, rotated)
	mintlog, err := box.Serve(ctx)
	require.NoError(t, err)
	credentials, err := box.LayApplication(ctx, sandbox.TenantAcme, "orders", "app")
	require.NoError(t, err)
	i.credential = credentials[0]
	i.mintAndRecord()

	external := natsserver.Start(t).URL() // doctor cannot reach an embedded stream
	recordGap(t, stream.Options{URL: external, MaxBytes: 1 << 20, EvidenceBytes: 1 << 20}, rotated)
	doctor := func() string {
		out, _ := i.mintlog("doctor", "--nats="+external, "--victorialogs=", "--credential=tenant-none/none.app", "--wait=1s", "-o=json")
		return out
	}
	strict := func() error { out, err := i.mintlog("verify", "--strict"); return withOutput(err, out) }

	t.Log("a gap in the log counts until it is selected by someone who may update the ConfigMap")
	ids := i.listLosses()
	require.Len(t, ids, 1)
	_, err = i.mintlog("gaps", "accept", "--reason=all of them")
	assert.ErrorContains(t, err, "nothing was accepted")
	_, err = i.mintlog("gaps", "accept", ids[0], "000000000000", "--reason=one is mistyped")
	assert.ErrorContains(t, err, `no open gap has the ID "000000000000"`)
	_, err = box.Output(ctx, sandbox.Ivan, "mintlog", "gaps", "accept", ids[0], "--reason=may only read")
	assert.ErrorContains(t, err, "cannot update")
	i.awaitMetrics("mintlog_gaps_open 1", "mintlog_gaps_unaccepted 1")
	assert.Error(t, strict())
	assert.Contains(t, doctor(), "1 gap is open")

	out, err := i.mintlog("gaps", "accept", ids[0], "--reason=the node is \x1b[2Jgone")
	require.NoError(t, err, out)
	i.awaitMetrics("mintlog_gaps_open 1", "mintlog_gaps_unaccepted 0")
	assert.NoError(t, strict())
	assert.Contains(t, doctor(), "every open gap is accepted")
	out, err = i.mintlog("gaps")
	require.NoError(t, err)
	assert.Regexp(t, `\nAccepted +file:audit.log .*the node is .*gone\n$`, out)
	assert.NotContains(t, out, "\x1b")
	out, err = i.mintlog("gaps", "accept", ids[0], "--reason=again")
	require.NoError(t, err)
	assert.Contains(t, out, "Already accepted")

	t.Log("VictoriaLogs is restored")
	data, logs := filepath.Join(box.Directory(), "victoria-logs", "data"), box.Process("victoria-logs")
	paths := []string{"DATA=" + data, "BACKUP=" + filepath.Join(t.TempDir(), "backup")}
	out, err = i.runDocumented("snapshot/create", paths...)
	require.NoError(t, err, out)
	mintAndRestore := func() {
		i.mintAndRecord()
		require.NoError(t, logs.Stop())
		require.NoError(t, os.RemoveAll(filepath.Join(data, "partitions.old")))
		out, err := i.runDocumented("partitions.old", paths...)
		require.NoError(t, err, out)
		require.NoError(t, logs.Restart(ctx))
		report, err := i.verify()
		require.Error(t, err)
		require.Equal(t, verify.Tampered, report.Result)
		require.Positive(t, report.Log.Rows, "the backup has the first mint")
	}
	mintAndRestore()
	ids = i.listLosses()
	out, err = i.runDocumented("--reason", "IDS="+strings.Join(ids, " "))
	require.NoError(t, err, out)
	wait.For(t, strict)
	out, err = i.mintlog("verify")
	require.NoError(t, err)
	assert.Regexp(t, `(?s)an accepted gap in "?archive:batch .*nightly backup.*`+i.credential+`: its changes fall into an accepted gap.*Result: cannot tell`, out)
	out, err = i.mintlog("gaps", "-o=json")
	require.NoError(t, err)
	var newest struct {
		gap.Gap
		ID string
	}
	require.NoError(t, json.NewDecoder(strings.NewReader(out)).Decode(&newest))
	assert.Contains(t, ids, newest.ID)
	assert.Contains(t, newest.AcceptedReason, "nightly backup")

	t.Log("a later loss and a gap that has grown count again")
	mintAndRestore()
	require.NoError(t, mintlog.Stop())
	rotated.Until = rotated.Until.Add(time.Minute)
	recordGap(t, embedded, rotated)
	require.NoError(t, box.RestartAll(ctx, mintlog))
	i.awaitMetrics("mintlog_gaps_unaccepted 1")
}

func withOutput(err error, out string) error {
	if err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
}

package compat_test

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest/file"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/compat/surface"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// patience must exceed the two minutes that the stream can take to redeliver what a killed process had not acknowledged.
const patience = 5 * time.Minute

// pollInterval is for conditions that start a process.
const pollInterval = time.Second

// The tests mostly wait for the timers of the server.
func TestMain(m *testing.M) { suite.Main(m, 4) }

// The audit log and the stream no longer have most of a fixture's events, so the stored evidence is their only source.
func TestStoredDataOpensWhole(t *testing.T) {
	t.Parallel()
	for _, fixture := range surface.Files(t, "stored.zip") {
		release := filepath.Base(filepath.Dir(fixture))
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			i := newInstallation(t, openForStoredData(t))
			i.unpack(fixture)
			i.restoreObjects()
			archive := i.restoreArchive()
			if atLeast(release, "0.4.0") {
				i.clearNamedStatus()
			}

			i.start(i.Binary(), "--victorialogs="+archive).Kill() // at whatever point the upgrade has reached
			current := i.start(i.Binary(), "--victorialogs="+archive)
			require.NoError(t, i.LayAPI(t.Context()))
			i.awaitHistories(release)
			i.checkWho(archive, release)
			i.checkVerify(archive)
			i.checkRestoredSeries()
			if atLeast(release, "0.4.0") {
				i.checkChangeRows(archive)
				i.checkAcceptedLoss()
				i.checkNamedAccess()
				i.checkMintRequired()
				i.checkSwitchCanBeAborted()
			}
			require.NoError(t, current.Stop())
			i.checkGaps()
			assert.NotContains(t, string(readFile(t, current.LogFile())), "checkpoint cannot be used")
		})
	}
}

func openForStoredData(t *testing.T) *sandbox.Sandbox {
	cluster := sandbox.Open(t, sandbox.Options{Apiservers: 1})
	require.NoError(t, cluster.InstallDefinition(t.Context(), "Postgres", map[string]any{ // the fixtures' passwords have another format
		"format": map[string]any{"name": "sha256"}, "accounts": []any{map[string]any{"kind": "ValuesMap", "path": "users"}},
	}))
	return cluster
}

var streamLabel = regexp.MustCompile(`[{,]([^=,]+)="`)

// restoreArchive starts a VictoriaLogs with the fixture's rows, each in its original log stream.
func (i *installation) restoreArchive() string {
	server := victorialogs.Start(i.t, "-retentionPeriod=100y")
	for line := range bytes.Lines(readFile(i.t, i.path(rowsFile))) {
		row := parse[map[string]string](i.t, line)
		var labels []string
		for _, match := range streamLabel.FindAllStringSubmatch(row["_stream"], -1) {
			labels = append(labels, match[1])
		}
		delete(row, "_stream")
		delete(row, "_stream_id")
		post(i.t, http.DefaultClient, server.URL+"/insert/jsonline?_stream_fields="+url.QueryEscape(strings.Join(labels, ",")), encode(i.t, row))
	}
	victorialogs.Flush(i.t, server.URL)
	return server.URL
}

// summary is every name and finding of a credential. Messages may be reworded.
func summary(status v1alpha1.CredentialStatus) (lines []string) {
	for _, o := range status.History {
		lines = append(lines, fmt.Sprintln(o.Revision, o.ID, o.Operation, o.By, o.ImpersonatedBy, o.Attribution, o.Response))
	}
	for _, f := range status.Findings {
		lines = append(lines, fmt.Sprintln(f.Type, f.Revision))
	}
	for _, writer := range status.Writers {
		lines = append(lines, fmt.Sprintln("written by", writer.By))
	}
	return lines
}

// awaitHistories compares with what the first release showed. A later release's run added a write by root.
func (i *installation) awaitHistories(release string) {
	writers := map[string][]string{patched: {sandbox.Olga, sandbox.Ivan}, unread: {sandbox.Ivan}, minted: nil, restored: nil}
	if strings.Contains(release, "-then-") {
		writers[patched] = slices.Insert(writers[patched], 0, sandbox.TenantRoot)
	}
	if atLeast(release, "0.3.0") {
		writers[blue], writers[green] = nil, nil
	}
	recorded := parse[v1alpha1.CredentialList](i.t, readFile(i.t, i.path(credentialsFile))).Items
	require.Len(i.t, recorded, len(writers))
	for _, credential := range recorded {
		credential.Status.Writers = nil
		want := summary(credential.Status)
		if credential.Name == unread {
			want = append(want, "OutOfBand 2\n")
		}
		if credential.Name == restored && strings.HasPrefix(release, "0.1.0") { // it kept the lost mint's event without reporting it
			want = append(want, "Uncommitted 0\n")
		}
		for _, writer := range writers[credential.Name] {
			want = append(want, fmt.Sprintln("written by", writer))
		}
		require.EventuallyWithT(i.t, func(t *assert.CollectT) {
			shown, err := i.View(i.t.Context(), sandbox.Call{Person: sandbox.Jane, Path: credential.Name})
			require.NoError(t, err)
			assert.Equal(t, want, summary(shown.Status), credential.Name)
			assert.Equal(t, "sha256", shown.Spec.NextFormat)
		}, patience, 100*time.Millisecond)
	}
}

// awaitArchived waits until the write that the release had not read is in the archive, and its seal is recorded.
func (i *installation) awaitArchived(archive string) {
	require.EventuallyWithT(i.t, func(t *assert.CollectT) {
		printed, err := i.mintlog("who", unread, "--victorialogs="+archive, i.since(), "--by="+sandbox.Ivan, "-o", "json")
		require.NoError(t, err)
		require.Contains(t, printed, `"signature":"Signed"`)
		printed, err = i.mintlog("verify", "--victorialogs="+archive, i.since(), "-o", "json")
		require.NoError(t, err)
		require.NotContains(t, printed, `"Pending"`)
	}, patience, pollInterval)
}

func (i *installation) mintlog(arguments ...string) (string, error) {
	return i.Output(i.t.Context(), sandbox.ClusterAdmin, "mintlog", arguments...)
}

func (i *installation) recordedGaps() []gap.Gap {
	gaps := parse[[]gap.Gap](i.t, readFile(i.t, i.path(gapsFile)))
	require.NotEmpty(i.t, gaps)
	return gaps
}

// since is a flag for a time before the fixture was recorded.
func (i *installation) since() string {
	return "--since=" + i.recordedGaps()[0].From.Add(-time.Hour).Format(time.RFC3339)
}

// checkWho wants every row that the release printed, once, with the same value in every field.
func (i *installation) checkWho(archive, release string) {
	printed, err := i.mintlog("who", "--victorialogs="+archive, i.since(), "-o", "json")
	require.NoError(i.t, err)
	rows := map[any]map[string]any{}
	for line := range strings.Lines(printed) {
		row := parse[map[string]any](i.t, []byte(line))
		assert.NotContains(i.t, rows, row["eventID"])
		rows[row["eventID"]] = row
	}
	recorded := readFile(i.t, i.path(whoFile))
	require.NotEmpty(i.t, recorded)
	for line := range bytes.Lines(recorded) {
		want := parse[map[string]any](i.t, line)
		got := rows[want["eventID"]]
		require.NotNil(i.t, got, "%s", line)
		if through := want["through"]; strings.HasPrefix(release, "0.1.0") && through != nil { // see docs/guides/upgrade.md
			want["who"], want["actingAs"] = through, want["who"]
		}
		if want["credential"] == restored && got["effect"] == "Undone" { // the mint that the backup lacks
			delete(want, "effect")
		}
		for field, value := range want {
			assert.Equal(i.t, value, got[field], "%s in %s", field, line)
		}
	}
}

// checkVerify waits, because the unread write has yet to be archived.
func (i *installation) checkVerify(archive string) {
	require.EventuallyWithT(i.t, func(t *assert.CollectT) {
		printed, err := i.mintlog("verify", "--victorialogs="+archive, i.since())
		assert.NoError(t, err, printed)
		assert.Regexp(t, `[1-9]\d* rows? match`, printed)
		assert.NotContains(t, printed, minted, "its history must be compared, not excused")
	}, patience, pollInterval)
}

// checkRestoredSeries wants a label value of 0.1.0, which surface.txt does not list.
func (i *installation) checkRestoredSeries() {
	metrics, err := metrictest.Scrape(i.MetricsAddress())
	require.NoError(i.t, err)
	assert.Contains(i.t, metrics, `mintlog_ingest_dropped_bytes_total{reason="too_large"`)
}

// checkGaps wants the recorded gaps, none from resuming at the checkpoint, and one for the webhook's downtime since the
// recorded heartbeat.
func (i *installation) checkGaps() {
	printed, err := i.mintlog("gaps", "--state="+i.path(stateDirectory), "--open", "-o", "json")
	require.NoError(i.t, err)
	var gaps []gap.Gap
	for line := range strings.Lines(printed) {
		gaps = append(gaps, parse[gap.Gap](i.t, []byte(line)))
	}
	require.NotEmpty(i.t, gaps)
	recorded := i.recordedGaps()
	assert.Equal(i.t, "webhook", gaps[0].Source)
	assert.WithinDuration(i.t, recorded[0].FoundAt, gaps[0].From, 2*time.Minute)
	assert.ElementsMatch(i.t, recorded, gaps[1:])
}

func TestLogLostAcrossTheUpgradeIsAGap(t *testing.T) {
	for _, fixture := range surface.Files(t, "stored.zip") {
		t.Run(filepath.Base(filepath.Dir(fixture)), func(t *testing.T) {
			i := &installation{t: t, directory: t.TempDir()}
			i.unpack(fixture)
			require.NoError(t, os.Truncate(i.path(auditLogFile), 0))
			s, err := stream.Open(t.Context(), stream.Options{Directory: i.path(stateDirectory + "/stream"), Log: output.Logger(t)})
			require.NoError(t, err)
			checkpoint := i.path(stateDirectory + "/ingest.json")
			lastRead := parse[struct {
				Logs map[string]struct{ Time time.Time }
			}](t, readFile(t, checkpoint)).Logs[i.path(auditLogFile)].Time
			tailer, err := file.New(file.Options{Paths: []string{i.path(auditLogFile)}, Checkpoint: checkpoint, Publisher: s, Gaps: s})
			require.NoError(t, err)
			stopped := make(chan error, 1)
			go func() { stopped <- tailer.Run(t.Context()) }()
			t.Cleanup(func() { assert.NoError(t, errors.Join(<-stopped, s.Close())) })
			var gaps []gap.Gap
			wait.True(t, func() bool {
				gaps, err = s.Gaps(t.Context())
				return err == nil && len(gaps) > len(i.recordedGaps())
			})
			assert.WithinRange(t, gaps[0].From, lastRead.Add(-time.Minute), lastRead)
		})
	}
}

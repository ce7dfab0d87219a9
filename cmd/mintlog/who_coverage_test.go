package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit/live"
	"github.com/mintlog/mintlog/cmd/internal/audit/who"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// runWho runs who with arguments that contain no spaces.
func runWho(t *testing.T, arguments string) (stdout, stderr string, err error) {
	var out, notes bytes.Buffer
	c := who.Command(live.ForWho())
	c.SilenceUsage, c.SilenceErrors = true, true
	c.SetOut(&out)
	c.SetErr(&notes)
	c.SetArgs(strings.Fields(arguments))
	err = c.ExecuteContext(t.Context())
	return out.String(), notes.String(), err
}

// hourlyLog has one request for shop/db in each hour from first to last, counted from savedLogStart.
func hourlyLog(verb string, first, last int) (text string) {
	for hour := first; hour <= last; hour++ {
		e := auditlog.Write(auditlog.Mint(savedLogStart, hour), 0, "ada", verb)
		e.ObjectRef.Namespace, e.ObjectRef.Name = "shop", "db"
		e.RequestReceivedTimestamp = savedLogStart.Add(time.Duration(hour) * time.Hour)
		e.StageTimestamp = e.RequestReceivedTimestamp
		text += auditlog.Line(e, "") + "\n"
	}
	return text
}

func TestWhoLogCoverage(t *testing.T) {
	hour := func(n int) string { return cli.UTC(savedLogStart.Add(time.Duration(n) * time.Hour)) }
	span := func(from, until int) string { return "Not covered: " + hour(from) + " to " + hour(until) + ": " }
	var aks string
	for line := range strings.Lines(hourlyLog("patch", 0, 0) + hourlyLog("watch", 1, 1)) {
		quoted, err := json.Marshal(line)
		require.NoError(t, err)
		aks += `{"category":"kube-audit-admin","properties":{"log":` + string(quoted) + "}}\n"
	}
	type files map[string]string
	hole := files{"audit-1.log": hourlyLog("get", 0, 3), "audit.log": hourlyLog("get", 40, 43)}
	inside := " --since " + hour(10) + " --until " + hour(20)
	for name, c := range map[string]struct {
		files           files
		arguments, note string
	}{
		"a missing file":           {hole, inside, span(10, 20) + "no file has events between " + hour(3) + " and " + hour(40)},
		"a range beside the hole":  {hole, " --since " + hour(1) + " --until " + hour(2), ""},
		"a range before the files": {hole, " --since " + hour(-5) + " --until " + hour(1), span(-5, 0) + "no file has events before"},
		"a range after the files":  {hole, " --since " + hour(41), "Not covered: " + hour(43) + " to now: no file has events after"},
		"one server starts later": {
			files{"cp1/audit.log": hourlyLog("get", 0, 43), "cp2/audit.log": hourlyLog("get", 40, 43)}, inside, span(10, 20) + `".*cp2/audit.log" starts at ` + hour(40),
		},
		"one server ends earlier": {files{"cp1.log": hourlyLog("get", 0, 43), "cp2.log": hourlyLog("get", 0, 5)}, "", span(5, 43) + `".*cp2.log" ends at`},
		"two servers that rotate at different times": {files{
			"cp1/a.log": hourlyLog("get", 0, 9), "cp1/b.log": hourlyLog("get", 10, 30), "cp2/a.log": hourlyLog("get", 0, 19), "cp2/b.log": hourlyLog("get", 20, 30),
		}, "", ""},
		"a compressed copy":    {files{"a.log": hourlyLog("get", 0, 9), "a.log.gz": auditlog.Gzip(hourlyLog("get", 0, 9)), "b.log": hourlyLog("get", 10, 30)}, "", ""},
		"kube-audit-admin":     {files{"aks.json": aks}, "", "Not covered: start to now: the log has no reads .* kube-audit-admin"},
		"writes need no reads": {files{"aks.json": aks}, " --operation write", ""},
	} {
		t.Run(name, func(t *testing.T) {
			directory := t.TempDir()
			for name, text := range c.files {
				path := filepath.Join(directory, name)
				require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
				require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
			}
			arguments := "secret/db -n shop --log " + directory + c.arguments
			table, _, err := runWho(t, arguments)
			require.NoError(t, err)
			rows, notes, err := runWho(t, arguments+" -o json --strict")
			assert.NotContains(t, rows, "covered")
			if c.note == "" {
				assert.NoError(t, err)
				assert.NotContains(t, table+notes, "Not covered")
				return
			}
			assert.ErrorContains(t, err, "not covered")
			assert.Regexp(t, "(?m)^"+c.note, table)
			assert.Regexp(t, "(?m)^"+c.note, notes)
			assert.NotContains(t, table, "Nothing")
			if c.arguments == inside {
				assert.NotContains(t, table, "\nCovered")
				_, notes, err = runWho(t, "--strict --log "+directory+inside)
				assert.Error(t, err)
				assert.Regexp(t, "^"+c.note, notes, "password changes")
			}
		})
	}
}

func TestWhoSaysWhatAnEmptySearchWasFor(t *testing.T) {
	path := filepath.Join(t.TempDir(), "audit.log")
	require.NoError(t, os.WriteFile(path, []byte(hourlyLog("get", 0, 1)), 0o600))
	for _, filter := range []string{"--by ada", "-n shop"} {
		_, notes, err := runWho(t, filter+" --strict --log "+path)
		require.NoError(t, err)
		assert.Regexp(t, "^Nothing found.\nSearched password changes .* not access to Secrets.* secret/NAME", notes)
	}
}

func TestWhoArchiveCoverageWithoutACluster(t *testing.T) {
	t.Setenv("KUBECONFIG", "/no/such/file")
	server, now := victorialogs.Start(t, "-retentionPeriod=7d").URL, time.Now()
	oldest := mintBy("root", now.Add(-6*24*time.Hour), 1)
	importSigned(t, server, oldest, auditlog.Received(mintBy("ivan", now.Add(-time.Hour), 2)))
	begins := fmt.Sprintf("(?m)^Not covered: \\S+ to %s: the archive has no earlier rows", cli.UTC(oldest.RequestReceivedTimestamp.Add(time.Second)))
	for _, subject := range []string{"--by jane", "--kms", "secret/db"} {
		out, notes, err := runWho(t, subject+" --since 30d -o json --victorialogs "+server)
		require.NoError(t, err)
		assert.Empty(t, out)
		assert.Regexp(t, begins, notes, subject)
		assert.NotContains(t, notes, "Nothing", subject)
	}
	out, notes, err := runWho(t, "--strict --victorialogs "+server)
	assert.ErrorContains(t, err, "not covered")
	assert.Regexp(t, "(?m)^Not covered: \\S+ to now: cannot query Kubernetes", notes)
	assert.Regexp(t, "new password, perhaps +ivan", out, "only its reception is archived")
}

package main

import (
	"bytes"
	"compress/gzip"
	"crypto/ed25519"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit/verify"
	historyverify "github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func generateSigningKey(t *testing.T) (public string, private ed25519.PrivateKey) {
	key, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	return archive.EncodePublicKey(key), private
}

func TestWhoOnAnExportOmitsDryRuns(t *testing.T) {
	url := victorialogs.Start(t).URL
	_, private := generateSigningKey(t)
	events := auditlog.Mints(time.Now().UTC().Add(-2*time.Hour).Truncate(time.Second), 0, 2)
	events[1].User.Username = "ivan"
	events[1].RequestURI += "&dryRun=All"
	require.NoError(t, archive.New(url, archive.DefaultCluster, nil).Import(t.Context(), private, events))

	out, err := output(t, "who", "--log="+fileWith(t, victorialogs.Ask(t, url, "*")), "--since=1d")
	require.NoError(t, err)
	assert.Contains(t, out, "jane")
	assert.NotContains(t, out, "ivan")
}

func TestVerifyExportFormatsAndExitStatus(t *testing.T) {
	url := victorialogs.Start(t).URL
	public, private := generateSigningKey(t)
	other, _ := generateSigningKey(t)
	require.NoError(t, archive.New(url, archive.DefaultCluster, nil).Import(t.Context(), private, auditlog.Mints(time.Now().UTC().Add(-2*time.Hour).Truncate(time.Second), 0, 3)))
	rows := victorialogs.Ask(t, url, "*")
	check := func(export string, flags ...string) (string, error) {
		return output(t, append([]string{"verify", "--export=" + fileWith(t, export), "--public-key=" + other + "\n" + public}, flags...)...)
	}
	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	_, _ = writer.Write([]byte(rows))
	require.NoError(t, writer.Close())
	array := "[\n" + strings.ReplaceAll(strings.TrimSpace(rows), "\n", ",\n") + "\n]"
	for name, export := range map[string]string{
		"lines": rows, "array": array, "BOM": "\xef\xbb\xbf" + rows, "gzip": compressed.String(),
		"UTF-16": "\xff\xfe" + strings.Join(strings.Split(rows, ""), "\x00") + "\x00",
	} {
		out, err := check(export, "--strict")
		assert.NoError(t, err, name)
		assert.Contains(t, out, "3 rows match their signatures", name)
	}
	for name, export := range map[string]string{
		"cut row": rows[:len(rows)-9], "cut array": array[:len(array)-1], "cut gzip": compressed.String()[:compressed.Len()-4],
		"HTML": "<html>", "nested": strings.Repeat("[", 1<<20), "endless row": `{"a":"` + strings.Repeat("a", 17<<20),
	} {
		_, err := check(export)
		assert.ErrorContains(t, err, "the export", name)
	}

	out, err := said(t, rows, "verify", "--export=-", "--public-key="+other+","+public, "-o=json")
	assert.NoError(t, err)
	assert.Contains(t, out, `"result": "Intact"`)
	out, err = said(t, rows, "verify", "--export=-", "--public-key="+other)
	assert.ErrorContains(t, err, "incomplete")
	assert.Contains(t, out, "none of the keys signed anything")

	_, err = check(strings.Replace(rows, `"user_username":`, `"user_username":"ivan","user_username":`, 1))
	assert.ErrorContains(t, err, "must not repeat a key")
	event := victorialogs.Ask(t, url, "log_source:=audit_log | limit 1")
	for source, isListed := range map[string]bool{"other": true, "mintlog_change": false} {
		invented := rows + strings.NewReplacer("jane", "ivan", `"log_source":"audit_log"`, `"log_source":"`+source+`"`).Replace(event)
		out, err = check(invented, "--strict")
		assert.Contains(t, out, "1 row is of another cluster or log source")
		assert.Equal(t, isListed, err != nil, "verify --strict fails for a row that who lists")
		out, err = output(t, "who", "--log="+fileWith(t, invented), "--since=1d")
		assert.NoError(t, err, "who reads an unedited export")
		assert.Contains(t, out, "jane")
		assert.Equal(t, isListed, strings.Contains(out, "ivan"), out)
	}

	extended := victorialogs.Ask(t, url, `* | format "prod" as env`)
	out, err = check(extended)
	assert.NoError(t, err)
	assert.Contains(t, out, "Cannot tell, because:\n- the field \"env\" was added")
	_, err = check(extended, "--strict")
	assert.ErrorContains(t, err, "incomplete")
	out, err = check(strings.Replace(rows, "jane", "ivan", 1))
	assert.ErrorContains(t, err, "verification failed")
	assert.Regexp(t, `(?s)altered +tenant-acme.*Result: tampered`, out)
}

func TestVerifyPrintsOpenGaps(t *testing.T) {
	var out strings.Builder
	require.NoError(t, verify.Print(&out, &historyverify.Report{Result: historyverify.Inconclusive, Gaps: []gap.Gap{{Source: "file:audit.log", From: night, Until: night}}}))
	assert.Contains(t, out.String(), "- there is an open gap in file:audit.log from "+night.Format(time.RFC3339))
}

package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const mintLine = `{"kind":"Event","apiVersion":"audit.k8s.io/v1","level":"Metadata","auditID":"1","stage":"ResponseComplete",` +
	`"verb":"create","user":{"username":"hunter2"},"objectRef":{"resource":"credentials","namespace":"tenant-acme","name":"postgres-orders.app",` +
	`"apiGroup":"credentials.cozystack.io","apiVersion":"v1alpha1","subresource":"mint"},"responseStatus":{"metadata":{},"code":201},` +
	`"requestReceivedTimestamp":"2026-08-21T10:00:00.000001Z","stageTimestamp":"2026-08-21T10:00:00.011002Z"}` + "\n"

func TestACheckCountsWhatALogHoldsAndFailsWhereSomethingCannotBeRead(t *testing.T) {
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, err := w.Write([]byte(mintLine))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	f := func(want string, unreadable bool, path string) {
		t.Helper()
		out, err := said(t, mintLine+mintLine, "ingest", "check", path)
		assert.Equal(t, unreadable, err != nil, path)
		assert.Contains(t, out, want)
		assert.NotContains(t, out, "hunter2")
	}
	f("2 mint or revoke requests and 0 writes", false, "-")
	f("1 mint or revoke requests and 0 writes", false, fileWith(t, "\n"+strings.TrimSpace(mintLine)))
	f("line 1, offset 0, 5 bytes: malformed", true, fileWith(t, "noise\n"+mintLine))
	f("partial: the last line", true, fileWith(t, mintLine+mintLine[:100]))
	f("0 mint or revoke requests and 0 writes", false, fileWith(t, ""))
	f("the decision (authorization.k8s.io/decision) is missing from 2", false, "-")
	f("incomplete: no user in an allowed request", true, fileWith(t, strings.Replace(mintLine, `"user":{"username":"hunter2"}`, `"user":{}`, 1)))
	f("warning: live ingest cannot read", false, fileWith(t, strings.Replace(mintLine, `"user":{"username":"hunter2"}`, `"user_username":"hunter2"`, 1)))
	f("format: cri\n", false, fileWith(t, "2026-08-21T10:00:00Z stdout F "+mintLine))
	f("looks like an audit policy", true, fileWith(t, "apiVersion: audit.k8s.io/v1\nkind: Policy\n"))
	f("looks like JSON without audit events", true, fileWith(t, "[]"))
	f("1 mint or revoke requests and 0 writes", false, fileWith(t, zipped.String()))
	f("line 2, offset 6, 200 bytes: torn", true, fileWith(t, "noise\n"+mintLine[:200]+mintLine))
	f("12000000 bytes: oversized", true, fileWith(t, strings.Repeat(mintLine[:400], 30_000)))
	f("unexpected EOF", true, fileWith(t, zipped.String()[:zipped.Len()-9]))
	f("no such file", true, "/no/such/file")
	f("is a directory", true, t.TempDir())
}

func TestCheckReadsStandardInputAndPrintsTheJSONOfTheFirstRelease(t *testing.T) {
	out, err := said(t, mintLine+"{}\n"+mintLine[:50], "ingest", "check", "-o", "json")
	require.Error(t, err)
	counts := fmt.Sprintf(`{"bytes":%d,"lines":3,"events":1,"mint":{"requestReceived":0,"responseComplete":1,"panic":0,"other":0},
		"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":0,"unreadable":2,"unreadableBytes":52,
		"noLineBreak":1,"missingDecision":1}`, len(mintLine)+53)
	require.JSONEq(t, fmt.Sprintf(`{"files":[{"file":"-","format":"plain","problems":[
		{"line":2,"offset":%d,"bytes":2,"reason":"not_an_audit_event","detail":"no audit event where the format has one"},
		{"line":3,"offset":%d,"bytes":50,"reason":"partial","detail":"the last line has no line break and is not a whole event"}],
		"counts":%s}],"total":%s}`, len(mintLine), len(mintLine)+3, counts, counts), out)

	for flag, want := range map[string]int{"--all=false": 20, "--all": 30} {
		out, _ = said(t, strings.Repeat("noise\n", 30), "ingest", "check", "-o", "json", flag)
		var report struct{ Files []struct{ Problems []any } }
		require.NoError(t, json.Unmarshal([]byte(out), &report))
		require.Len(t, report.Files[0].Problems, want)
	}
	out, _ = said(t, strings.Repeat("noise\n", 30), "ingest", "check")
	require.Equal(t, 2, strings.Count(out, "\n"), "a file that is not an audit log is reported once")
}

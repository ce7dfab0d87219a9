package main

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var savedLogStart = time.Date(2020, 5, 4, 8, 0, 0, 0, time.UTC)

// secretLogLine is a request for the Secret shop/db, with a body and a status message that must never be printed.
func secretLogLine(minute int, user, verb string) string {
	e := auditlog.Write(auditlog.Mint(savedLogStart, minute), time.Duration(minute)*time.Minute, user, verb)
	e.ObjectRef.Namespace, e.ObjectRef.Name, e.ResponseStatus.Message = "shop", "db", "hunter2"
	e.User.Extra = map[string][]string{"authentication.kubernetes.io/credential-id": {"JTI=" + verb}}
	return auditlog.Line(e, `{"stringData":{"password":"hunter2"}}`) + "\n"
}

func TestWhoReadsFilesGlobsDirectoriesAndStandardInput(t *testing.T) {
	t.Setenv("KUBECONFIG", "/no/such/file")
	directory := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(directory, "old"), 0o700))
	for name, text := range map[string]string{
		"audit.log": secretLogLine(3, "ada", "patch"), "old/audit.1": auditlog.Gzip(secretLogLine(1, "bo", "get")), "notes.txt": "hello\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(directory, name), []byte(text), 0o600))
	}
	out, err := said(t, auditlog.CloudWatch([]string{secretLogLine(2, "cy", "get")}),
		"who", "secret/db", "-n", "shop", "--log", directory, "--log", directory+"/*.log", "--log", "-")
	require.NoError(t, err)
	require.Regexp(t, "^WRITES\n.* patch +ada .*\nREADS\n.* cy .*\n.* bo .*\nCovered .*1 to .*3: 3 files, 3 lines, 0 unreadable.\n$", out)

	require.ErrorContains(t, run(t, "who", "secret/db", "--log", directory+"/notes.txt"), "looks like plain text")
	require.ErrorContains(t, run(t, "who", "secret/db", "--log", directory+"/*.gz"), "no such file")
	require.ErrorContains(t, run(t, "who", "secret/db", "--log", "-"), "no audit events")
	require.ErrorContains(t, run(t, "who", "secret/db", "--log", directory, "--operation=look"), "must be read, write or one of")

	wrapped := `line=` + strconv.Quote(secretLogLine(4, "di", "patch")) + "\n"
	out, err = said(t, wrapped, "who", "secret/db", "--log", "-")
	require.NoError(t, err)
	require.Regexp(t, "^WRITES\n.* patch +di ", out)

	notJSON := strings.ReplaceAll(secretLogLine(4, "di", "patch"), `"`, "'")
	require.NoError(t, os.WriteFile(filepath.Join(directory, "unknown-format.log"), []byte(notJSON), 0o600))
	require.ErrorContains(t, run(t, "who", "secret/db", "--log", directory), "may be incomplete")
}

func TestFiltersAndOutputFormatsApplyToASecret(t *testing.T) {
	log := secretLogLine(1, "ada", "get") + secretLogLine(2, "=bob\x1b[2J", "patch")
	for _, format := range []string{"table", "json", "csv"} {
		for filter, want := range map[string]string{
			"--by=ada": "ada", "--token=pat": "bob", "--operation=read": "ada", "--operation=patch": "bob", "--limit=1": "bob",
			"--since=2020-05-04T08:01:30Z": "bob", "--until=2020-05-04T08:01:30Z": "ada", "--denied": "", "--namespace=other": "",
		} {
			out, err := said(t, log, "who", "secret/db", "--log=-", "-o", format, filter)
			require.NoError(t, err)
			for _, user := range []string{"ada", "bob"} {
				require.Equal(t, user == want, strings.Contains(strings.ReplaceAll(out, "unreadable", ""), user), "%s: %s", filter, out)
			}
			require.NotRegexp(t, "hunter2|\x1b|,\"?=", out)
		}
	}
}

func TestWhoSaysWhatTheLogCannotShow(t *testing.T) {
	f := func(log, want string) error {
		t.Helper()
		out, err := said(t, log, "who", "secret/db", "--log=-")
		require.Contains(t, out, want)
		return err
	}
	get := secretLogLine(1, "ada", "get")
	require.NoError(t, f(strings.ReplaceAll(get, "secrets", "pods"), "no events for any Secret. The audit policy may omit them"))
	require.NoError(t, f(secretLogLine(1, "ada", "patch"), "no reads of any Secret"))
	require.NoError(t, f(strings.Replace(secretLogLine(1, "ada", "list"), `"name":"db",`, "", 1), "No request names this Secret"))
	require.NoError(t, f(get+"noise\n", "2 lines, 1 unreadable"))
	require.NoError(t, f(secretLogLine(1, "velero/velero", "get"), "user velero/velero"))
	require.ErrorContains(t, f(get+get[:len(get)-20], " ada "), "may be incomplete")
	require.ErrorContains(t, f(strings.Replace(get, "04T08", "04 08", 1), "1 unreadable"), "must be an RFC 3339 time")
	zipped := auditlog.Gzip(get)
	require.ErrorContains(t, f(zipped[:len(zipped)-4], " ada "), "damaged gzip")
}

func TestWhoListsMintsOfBothGroupsFromALog(t *testing.T) {
	ours, theirs := auditlog.Mint(savedLogStart, 0), auditlog.Mint(savedLogStart.Add(time.Hour), 1)
	theirs.ObjectRef.APIGroup, theirs.ObjectRef.Subresource = attribution.CozystackGroup, "revoke"
	theirs.User = event.User{Username: "shared-role", Extra: map[string][]string{"sessionName": {"sam"}}}
	commit := auditlog.Write(ours, time.Millisecond, auditlog.MintServer, "update")
	log := strings.Join(auditlog.Lines(auditlog.Received(ours), auditlog.Received(commit), commit, ours, theirs), "\n")
	for _, log := range []string{log, strings.ReplaceAll(log, "authorization.k8s.io", "authorization_k8s_io")} {
		out, err := said(t, log, "who", "postgres-orders.app", "--log=-")
		require.NoError(t, err)
		require.Regexp(t, "^WHEN.*\n.*revoked +shared-role .*sam.*\n.*new password +jane .*\n([^0-9]|$)", out)
	}
	_, err := said(t, log, "who", "postgres-order.app", "--log=-")
	require.ErrorContains(t, err, "postgres-orders.app?")
}

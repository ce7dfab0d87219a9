package attribution

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"

	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// minted returns a new account that jane has minted, once the archive has the request.
func (c *cluster) minted(t *testing.T, name string) account {
	a := account{c, t, name, scenario{name: name}.credential()}
	_, err := c.LayApplication(t.Context(), acme, name, "app")
	require.NoError(t, err)
	a.mintAs(jane, "jane")
	a.awaitArchived("jane")
	return a
}

func (a account) mintAs(call sandbox.Call, user string) {
	require.NoError(a.t, a.AwaitNamed(a.t.Context(), sandbox.Call{Person: operator, Path: a.credential}, a.request(call, "mint"), user))
}

func (a account) awaitArchived(user string) {
	a.awaitOutput(a.t, "mintlog who -o json "+a.credential, `"who":"`+user+`".*"committed":true,"signature":"Signed"`)
}

// copyArchive returns a --victorialogs flag for a new server with the rows that a LogsQL filter selects.
func (c *cluster) copyArchive(t *testing.T, filter string) string {
	server := victorialogs.Start(t, "-retentionPeriod=7d").URL
	rows := victorialogs.Ask(t, c.VictoriaLogsURL(), filter+" | delete _stream, _stream_id")
	response, err := http.Post(server+"/insert/jsonline?_stream_fields=log_source,stage,verb", "application/stream+json", strings.NewReader(rows))
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	victorialogs.Flush(t, server)
	return " --victorialogs=" + server
}

// shiftLedger moves the times in the account's ledger, as a mint server with another clock would have written them.
func (a account) shiftLedger(by time.Duration, keepHistory bool) {
	secrets := a.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(acme)
	require.NoError(a.t, retry.RetryOnConflict(retry.DefaultRetry, func() error {
		secret, err := secrets.Get(a.t.Context(), a.credential+".account", metav1.GetOptions{})
		require.NoError(a.t, err)
		book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
		require.NoError(a.t, err)
		for i := range book.Entries {
			book.Entries[i].At = book.Entries[i].At.Add(by)
		}
		if secret.Annotations[ledger.Annotation] = book.Encode(); !keepHistory {
			delete(secret.Annotations, history.Annotation)
		}
		_, err = secrets.Update(a.t.Context(), secret, metav1.UpdateOptions{})
		return err
	}))
}

// notCovered reports whether who's standard error has a span, for a reason, that includes a time.
func (c *cluster) notCovered(t *testing.T, arguments, reason string, at time.Time) bool {
	var notes bytes.Buffer
	command := c.Command(t.Context(), operator, "mintlog", strings.Fields("who -o json "+arguments)...)
	command.Stderr = &notes
	require.NoError(t, command.Run(), notes.String())
	for _, span := range regexp.MustCompile(`(?m)^Not covered: (\S+) to (\S+): `+reason).FindAllStringSubmatch(notes.String(), -1) {
		from, _ := time.Parse(time.RFC3339, span[1])
		until, _ := time.Parse(time.RFC3339, span[2])
		if !at.Before(from) && (span[2] == "now" || !at.After(until)) {
			return true
		}
	}
	return false
}

func TestWhoCoverage(t *testing.T) {
	c := install(t, "parts")
	healthy := c.minted(t, "healthy")

	t.Run("a healthy installation", func(t *testing.T) {
		out := c.awaitOutput(t, "mintlog who --strict", `^Events after .*\nWHEN `)
		assert.NotContains(t, out, "history only")
		out, err := c.Output(t.Context(), operator, "mintlog", "who", "--strict", "--by=jane")
		require.NoError(t, err, "all namespaces")
		assert.Contains(t, out, "new password")
		c.awaitOutput(t, "mintlog who --strict --by nobody", `^Events after .*\nNothing between .*\nSearched password changes`)
		c.awaitOutput(t, "mintlog who --strict --kms", `\nNothing between `)
		c.awaitOutput(t, "mintlog who --since 30d", `^Not covered: \S+ to \S+: (mintlog was installed later|the archive has no earlier rows)`)
	})

	t.Run("only the reception is archived", func(t *testing.T) {
		partial := c.copyArchive(t, "log_source:=mintlog_seal or stage:=RequestReceived")
		// The name has a row of its own if the copy's last probe is too early to rule out another request.
		const (
			named, history, unknown = `\n\S+ +new password +jane `, `new password \(history only\) +jane `, `new password, perhaps +jane `
			uncovered               = `(?s:Not covered: .*(` + history + `.*` + unknown + `|` + unknown + `.*` + history + `))`
		)
		out := c.awaitOutput(t, "mintlog who --attribution-deadline=1s "+healthy.credential+partial, named+"|"+uncovered)
		assert.NotContains(t, out, "failed")
	})

	t.Run("unsigned rows suggest no command", func(t *testing.T) {
		a := c.minted(t, "forged")
		var forged []map[string]any
		at := time.Now().Add(time.Minute).UTC().Format("2006-01-02T15:04:05.000000Z")
		for _, row := range victorialogs.Rows(t, c.VictoriaLogsURL(), fmt.Sprintf(`objectRef.name:=%q* class.kind:in(Mint,Commit) class.outcome:=Succeeded`, a.credential)+
			"| delete batch, eventID, _time, _stream, _stream_id, class.* | rename _msg as requestURI") {
			copied := map[string]any{}
			for name, value := range row {
				copied[name] = value
			}
			before := time.Now().Add(-time.Minute).UTC().Format("2006-01-02T15:04:05.000000Z") // long enough ago for the account to list it
			maps.Copy(copied, map[string]any{"auditID": "forged", "date": at, "requestReceivedTimestamp": at, "stageTimestamp": before})
			forged = append(forged, copied)
		}
		require.Len(t, forged, 2)
		server := c.copyArchive(t, "*")
		victorialogs.InsertAsCozystack(t, strings.TrimPrefix(server, " --victorialogs="), forged...)
		out := c.awaitOutput(t, "mintlog who "+a.credential+server, `\(unsigned\)`)
		assert.Regexp(t, `\nNow: the password of \S+ is current.\n$`, out)
	})

	t.Run("clock skew", func(t *testing.T) {
		a := c.minted(t, "skewed")
		a.shiftLedger(-10*time.Minute, false)
		c.awaitOutput(t, "kubectl credentials history "+a.credential, "Skewed|does not match")
		out := c.awaitOutput(t, "mintlog who "+a.credential, `new password +jane `)
		assert.Contains(t, out, "Compare the clocks")
		assert.NotRegexp(t, "has no request|history only", out)
	})

	t.Run("VictoriaLogs was restored", func(t *testing.T) {
		a := c.minted(t, "restored")
		restored := c.copyArchive(t, "*")
		a.mintAs(root, "root")
		changed := time.Now()
		// The answer ends at the watermark until the next probe is overdue.
		c.awaitOutput(t, "mintlog who --attribution-deadline=1s "+a.credential+restored,
			`(?s)Not covered: .*new password \(history only\) +root .*new password +jane .*Now: `)

		out, err := c.Output(t.Context(), operator, "mintlog", strings.Fields("who -o json --by root --limit 1"+restored)...)
		require.NoError(t, err)
		var row struct{ Credential, Who, Effect, Source, EventID, OperationID string }
		require.NoError(t, json.Unmarshal([]byte(out), &row))
		assert.Equal(t, []string{a.credential, "root", "Done", "History", "history-" + row.OperationID}, []string{row.Credential, row.Who, row.Effect, row.Source, row.EventID})
		require.NotEmpty(t, row.OperationID)
		c.awaitOutput(t, "mintlog who -o json --by root "+a.credential, `"source":"AuditLog","operationID":"`+row.OperationID+`"`)
		_, err = c.run(t, operator, "mintlog who --strict --attribution-deadline=1s"+restored)
		assert.Error(t, err)

		out, err = c.run(t, sandbox.Jane, "mintlog who "+a.credential+restored)
		require.NoError(t, err, out)
		assert.Regexp(t, `(?s)permission to get the mintlog-seals ConfigMap.*\(history only\) +root `, out, "a tenant's permissions")

		followed, err := c.Run(t.Context(), "follow", c.Binary(), strings.Fields("who --follow --attribution-deadline=1s --kubeconfig="+c.Kubeconfig(operator, 0)+restored)...)
		require.NoError(t, err)
		wait.True(t, func() bool {
			printed, _ := os.ReadFile(followed.LogFile())
			return bytes.Contains(printed, []byte("(history only): root")) && bytes.Contains(printed, []byte("Not covered: "))
		}, "--follow prints the change")
		require.NoError(t, followed.Stop())

		a.remove()
		wait.True(t, func() bool { return c.notCovered(t, restored, "VictoriaLogs lacks batches", changed) }, "no history has the change")
	})

	t.Run("the archiver is behind", func(t *testing.T) {
		a := c.minted(t, "behind")
		require.NoError(t, c.Process("archiver").Stop())
		a.mintAs(root, "root")
		changed := time.Now()
		c.awaitOutput(t, "mintlog who --attribution-deadline=1s "+a.credential, `(?s)Not covered: [^\n]*no newer probe.*\(history only\) +root `)
		a.remove()
		assert.True(t, c.notCovered(t, "--attribution-deadline=1s", "no newer probe", changed), "no history has the change")
	})

	t.Run("the change has expired", func(t *testing.T) {
		require.NoError(t, c.Process("projector").Stop())
		healthy.t = t
		healthy.shiftLedger(-12*24*time.Hour, true)
		expired := c.copyArchive(t, fmt.Sprintf("-objectRef.name:=%q*", healthy.credential))
		for _, arguments := range []string{"--by jane --since 30d", healthy.credential + " --since 30d", healthy.credential} {
			wait.For(t, func() error {
				out, err := c.Output(t.Context(), operator, "mintlog", strings.Fields("who "+arguments+expired)...)
				if err != nil || !regexp.MustCompile(`new password \(history only\) +jane `).MatchString(out) {
					return fmt.Errorf("who %s (error: %v):\n%s", arguments, err, out)
				}
				return nil
			})
		}
		assert.True(t, c.notCovered(t, "--since 30d"+expired, "", time.Now().AddDate(0, 0, -12)))
	})
}

// remove deletes the account with its history. The sandbox has no garbage collector.
func (a account) remove() {
	require.NoError(a.t, a.DeleteRelease(a.t.Context(), acme, "postgres-"+a.application))
	a.must(sandbox.ClusterAdmin, "kubectl delete SECRET --ignore-not-found")
}

package attribution

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

var strictRuns = flag.Int("strict-runs", 4, "how often TestWatermark runs who --strict and verify --strict under traffic")

// logged returns the final events of a mint and of its commit from the audit logs.
func (c *cluster) logged(t *testing.T, auditID string) (request, commit event.Event) {
	wait.True(t, func() bool {
		for _, log := range c.AuditLogs() {
			text, err := os.ReadFile(log)
			require.NoError(t, err)
			for line := range bytes.Lines(text) {
				var e event.Event
				if !bytes.Contains(line, []byte(auditID)) || json.Unmarshal(line, &e) != nil || e.Stage != event.ResponseComplete {
					continue
				}
				if _, isRequest := e.Operation(); isRequest {
					request = e
				} else if e.IsWrite() {
					commit = e
				}
			}
		}
		return request.AuditID == auditID && commit.AuditID == auditID
	})
	return request, commit
}

func TestWatermark(t *testing.T) {
	c := &cluster{Sandbox: sandbox.Open(t, sandbox.Options{Apiservers: 2, NoControllerManager: true})}
	require.NoError(t, c.ApplyManifest(t.Context(), "", []byte(operatorBinding)))
	server, err := c.Serve(t.Context(), shortDeadline)
	require.NoError(t, err)
	a := c.minted(t, "probed")
	installed := time.Now().UTC().Format(time.RFC3339)
	mintlog := func(line string) (string, error) {
		out, err := c.Command(t.Context(), operator, "mintlog", strings.Fields(line)...).CombinedOutput()
		return string(out), err
	}
	eventually := func(t *testing.T, line, text string, succeeds bool) {
		wait.For(t, func() error {
			if out, err := mintlog(line); !strings.Contains(out, text) || succeeds != (err == nil) {
				return fmt.Errorf("mintlog %s (error: %v):\n%s", line, err, out)
			}
			return nil
		})
	}
	eventually(t, "verify --strict", "Events after", true)

	t.Run("--strict succeeds under traffic", func(t *testing.T) {
		var busy [5]account // one account would reach its limit of mints, and the traffic would pause
		for i := range busy {
			busy[i] = c.minted(t, fmt.Sprint("busy", i))
		}
		mints := 0
		traffic, stop := context.WithCancel(t.Context())
		var minting, asking sync.WaitGroup
		minting.Go(func() {
			for tick := time.Tick(time.Second); traffic.Err() == nil; <-tick {
				call := jane
				call.Path = busy[mints%len(busy)].credential + "/mint"
				mints++
				_, err := c.Mint(t.Context(), call)
				assert.NoError(t, err)
			}
		})
		for _, line := range []string{"who --strict", "verify --strict"} {
			for range 4 {
				asking.Go(func() {
					for range *strictRuns / 4 {
						out, err := mintlog(line)
						assert.NoError(t, err, "%s:\n%s", line, out)
						assert.Regexp(t, `Events after `, out)
					}
				})
			}
		}
		asking.Wait()
		stop()
		minting.Wait()
		t.Logf("%d runs of each command during %d mints", *strictRuns/4*4, mints)
	})

	t.Run("the audit log shows whose request a commit is", func(t *testing.T) {
		direct, impersonated := jane, sandbox.Call{Person: operator, As: sandbox.Jane}
		direct.AuditID, impersonated.AuditID = uuid.NewString(), uuid.NewString()
		a := a
		a.t = t
		a.request(direct, "mint")
		a.request(impersonated, "mint")
		request, commit := c.logged(t, direct.AuditID)
		asJane, commitAsJane := c.logged(t, impersonated.AuditID)
		assert.Contains(t, commit.RequestURI, match.CallerParameter+"="+match.CallerDigest(direct.AuditID, ledger.Mint, sandbox.Jane))
		assert.Equal(t, match.Confirmed, match.Confirm(&commit, &request))
		assert.Equal(t, match.Confirmed, match.Confirm(&commitAsJane, &asJane))
		secret, err := c.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(acme).Get(t.Context(), a.credential+".account", metav1.GetOptions{})
		require.NoError(t, err)
		book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
		require.NoError(t, err)
		assert.Equal(t, match.SenderDigest(asJane.AuditID, *asJane.ImpersonatedUser, asJane.SourceIPs), book.Entries[0].Sender)
		assert.Equal(t, match.SenderDigest(request.AuditID, request.User, request.SourceIPs), book.Entries[1].Sender)
		request.AuditID = impersonated.AuditID
		assert.Equal(t, match.OtherSender, match.Confirm(&commitAsJane, &request), "jane's own request with that audit ID")
	})

	t.Run("no answer shows a probe", func(t *testing.T) {
		for _, log := range c.AuditLogs() {
			text, err := os.ReadFile(log)
			require.NoError(t, err)
			require.Contains(t, string(text), coverage.ProbeSecret)
		}
		assert.Empty(t, victorialogs.Ask(t, c.VictoriaLogsURL(), `"mintlog-probe"`))
		for _, question := range []string{"who", "who --denied", "who secret/*", "who secret/* --denied"} {
			out, err := mintlog(question + " --log " + c.AuditLog(0))
			require.NoError(t, err, out)
			assert.NotContains(t, out, "mintlog-probe", question)
		}
	})

	t.Run("no answer extends into the future", func(t *testing.T) {
		out, err := mintlog("who --strict --by nobody --until 2200-01-01 --since " + installed)
		require.NoError(t, err, out)
		assert.Contains(t, out, "Events after ")
		assert.NotContains(t, out, "2200")
		eventually(t, "who --strict --since 2200-01-01", "the period has not begun", false)
	})

	t.Run("a tenant gets one line about permissions", func(t *testing.T) {
		out, err := c.run(t, sandbox.Jane, "mintlog who --since "+installed)
		require.NoError(t, err, out)
		assert.Regexp(t, `^Not covered: .* you lack the permission to get the mintlog-seals ConfigMap.*\nWHEN `, out)
	})

	t.Run("an export proves its end", func(t *testing.T) {
		record, err := seals.Read(t.Context(), c.Kubernetes(operator, 0).CoreV1().ConfigMaps(sandbox.Namespace))
		require.NoError(t, err)
		file, until := filepath.Join(t.TempDir(), "rows.json"), time.Now().UTC().Format(time.RFC3339Nano)
		verify := "verify --strict --export " + file + " --public-key " + archive.EncodePublicKey(record.Keys[0])
		export := func(filter string) {
			require.NoError(t, os.WriteFile(file, []byte(victorialogs.Ask(t, c.VictoriaLogsURL(), filter)), 0o600))
		}
		wait.For(t, func() error {
			export("*")
			_, err := mintlog(verify + " --until " + until)
			return err
		})
		export("-log_source:=mintlog_watermark")
		eventually(t, verify+" --until "+until, "the end of the export is unproven", false)
		eventually(t, verify, "The end of the export is unproven", true)
	})

	var silenced time.Time
	t.Run("the log of one kube-apiserver is not read", func(t *testing.T) {
		require.NoError(t, server.Stop())
		silenced = time.Now()
		arguments := slices.DeleteFunc(append(c.AllArguments(), shortDeadline), func(argument string) bool { return argument == "--audit-log="+c.AuditLog(1) })
		server, err = c.Run(t.Context(), "half-deaf", c.Binary(), append(arguments, c.ProbeArguments()...)...)
		require.NoError(t, err)
		eventually(t, "who --strict --by nobody "+shortDeadline, "to now: no newer probe has got through", false)
	})

	t.Run("late probes cover their time, and a lost one is the same gap everywhere", func(t *testing.T) {
		eventually(t, "gaps", "archive:probes", true)
		require.NoError(t, server.Stop())
		hideLastProbe(t, c.AuditLog(1))
		_, err := c.RunAll(t.Context(), shortDeadline)
		require.NoError(t, err)
		var lost struct {
			ID string
			gap.Gap
		}
		wait.For(t, func() error {
			out, err := mintlog("gaps -o json")
			if err = errors.Join(err, json.Unmarshal([]byte(out), &lost)); err == nil && (lost.Until.IsZero() || lost.From.Before(silenced)) {
				err = fmt.Errorf("the late probes have not arrived: %s", out)
			}
			return err
		})
		who, from := "who --strict --by nobody "+shortDeadline, lost.From.Format(time.RFC3339)
		eventually(t, who+" --since "+installed+" --until "+from, "Nothing between", true)
		eventually(t, who+" --allow-accepted", coverage.OfGap(lost.Gap).String(), false)
		out, _ := mintlog("doctor") // its other checks do not matter here
		assert.Contains(t, out, "archive:probes from "+from)

		eventually(t, "gaps accept --reason=tested "+lost.ID, "Accepted", true)
		eventually(t, who, "Not covered: "+from, false)
		eventually(t, who+" --allow-accepted", "Not covered: "+from, true)
		eventually(t, "verify --strict", "accepted gap in archive:probes", true)
	})
}

// hideLastProbe changes the audit ID of the last probe in a log.
func hideLastProbe(t *testing.T, log string) {
	text, err := os.ReadFile(log)
	require.NoError(t, err)
	file, err := os.OpenFile(log, os.O_WRONLY, 0)
	require.NoError(t, err)
	defer file.Close()
	_, err = file.WriteAt([]byte(`"auditID":"another`), int64(bytes.LastIndex(text, []byte(`"auditID":"mintlog-probe-`))))
	require.NoError(t, err)
}

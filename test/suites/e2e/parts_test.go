package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/doctor"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A partsHouse runs each part of mintlog as a process of its own, around NATS. Its audit logs rotate at a megabyte.
type partsHouse struct {
	house
	nats  string
	since time.Time
}

var (
	turn  sync.Mutex
	parts = suite.Share(func(ctx context.Context) (_ *partsHouse, err error) {
		h := &partsHouse{since: time.Now()}
		h.house, err = furnished(ctx, sandbox.Options{AuditLogMaxMegabytes: 1}, func(s *sandbox.Sandbox) (err error) {
			h.nats, err = s.RunParts(ctx, s.Binary())
			return err
		})
		return h, err
	})
)

// takeParts is for the tests that stop and kill processes. They take turns, and leave all as it was.
func takeParts(t *testing.T) *partsHouse {
	t.Helper()
	turn.Lock()
	t.Cleanup(turn.Unlock)
	return parts()
}

// lend lets the other tests have the house while this one waits for something.
func lend(wait func()) {
	turn.Unlock()
	defer turn.Lock()
	wait()
}

// mintlog runs one of mintlog's commands as an administrator.
func (h house) mintlog(t *testing.T, arguments ...string) string {
	t.Helper()
	out, err := h.Output(t.Context(), sandbox.ClusterAdmin, "mintlog", arguments...)
	require.NoError(t, err)
	return out
}

// hang has a process stand still until it is resumed.
func (h house) hang(t *testing.T, name string) (resume func()) {
	t.Helper()
	pid := h.Process(name).PID()
	require.NoError(t, syscall.Kill(pid, syscall.SIGSTOP))
	resume = sync.OnceFunc(func() { assert.NoError(t, syscall.Kill(pid, syscall.SIGCONT)) })
	t.Cleanup(resume)
	return resume
}

// logged are the lines of all audit logs, with those that were rotated.
func (h house) logged(t *testing.T) (lines [][]byte) {
	t.Helper()
	for _, log := range h.AuditLogs() {
		files, err := filepath.Glob(strings.TrimSuffix(log, ".log") + "*")
		require.NoError(t, err)
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			lines = append(lines, bytes.Split(text, []byte("\n"))...)
		}
	}
	return slices.DeleteFunc(lines, func(line []byte) bool { return !json.Valid(line) })
}

// awaitLogged waits until an audit log tells of a mint at a stage.
func (h house) awaitLogged(t *testing.T, id string, stage event.Stage) {
	t.Helper()
	wait.True(t, func() bool {
		return slices.ContainsFunc(h.logged(t), func(line []byte) bool {
			return bytes.Contains(line, []byte(id)) && bytes.Contains(line, fmt.Appendf(nil, `"stage":%q`, stage)) && bytes.Contains(line, []byte(`"subresource":"mint"`))
		})
	}, "an audit log tells of %s at the stage %s", id, stage)
}

func TestAfterKillsUnderTrafficEveryHistoryIsExactAndTheArchiveAloneRebuildsIt(t *testing.T) {
	t.Parallel()
	h := takeParts(t)
	credentials, err := h.LayApplication(t.Context(), acme, "storm", sandbox.Users(8)...)
	require.NoError(t, err)
	killed := make(chan struct{})
	go func() {
		defer close(killed)
		for _, part := range []string{"project", "ingest", "mint", "archive", "ingest", "project", "mint"} {
			time.Sleep(time.Second)
			h.Process(part).Kill()
			assert.NoError(t, h.Process(part).Restart(t.Context()))
		}
	}()
	who := map[string][2]string{} // by audit id
	mint := func(n int) {
		c := []call{{Person: "jane"}, {Person: "root"}, {Person: "root", As: "jane"}}[n%3]
		c.Server, c.Path, c.AuditID = n%2, credentials[n%len(credentials)]+"/mint", uuid.NewString()
		if who[c.AuditID] = [2]string{c.Person, ""}; c.As != "" {
			who[c.AuditID] = [2]string{c.As, c.Person}
		}
		_, _ = h.Do(t.Context(), c) // whether it was answered does not matter: the ledger says what was done
	}
	for n, over := 0, false; !over; n++ {
		mint(n)
		select {
		case <-killed:
			over = true
		case <-time.After(100 * time.Millisecond):
		}
	}
	for n, credential := range credentials { // on a busy machine, all of an account's mints can fall into the kills
		wait.True(t, func() bool {
			if !h.ledger(t, credential).Newest().Operation.ByPlatform() {
				return true
			}
			mint(n)
			return false
		})
	}
	before := map[string]string{}
	lend(func() { // what was in killed hands comes again after a minute
		for _, credential := range credentials {
			h.await(t, credential, func(c *v1alpha1.Credential) error {
				for i, entry := range h.ledger(t, credential).Entries[:len(c.Status.History)] {
					if o := c.Status.History[i]; o.ID != entry.ID || !entry.Operation.ByPlatform() && who[entry.AuditID] != [2]string{o.By, o.ImpersonatedBy} {
						return fmt.Errorf("revision %d is by %q through %q (%s), not by %q", o.Revision, o.By, o.ImpersonatedBy, o.Attribution, who[entry.AuditID])
					}
				}
				if len(c.Status.Findings) > 0 {
					return fmt.Errorf("the findings are %v", c.Status.Findings)
				}
				return nil
			})
			h.awaitArchived(t, credential, func(events []event.Event) error {
				for _, entry := range h.ledger(t, credential).Entries {
					if !entry.Operation.ByPlatform() && !slices.ContainsFunc(events, func(e event.Event) bool {
						_, asked := e.Operation()
						return asked && e.AuditID == entry.AuditID && e.Stage != event.RequestReceived
					}) {
						return fmt.Errorf("the archive does not know of revision %d", entry.Revision)
					}
				}
				return nil
			})
			before[credential] = h.secret(t, credential).Annotations[history.Annotation]
			require.NotEmpty(t, before[credential])
		}
	})

	// The stream, the evidence, ingest's checkpoint, the audit logs and every history are gone.
	stopped := []string{"ingest", "project", "archive", "mint"}
	for _, part := range stopped {
		require.NoError(t, h.Process(part).Stop())
	}
	for _, credential := range credentials {
		h.annotate(t, credential, history.Annotation, nil)
	}
	state := "--state=" + filepath.Join(h.Directory(), "rebuilt")
	h.mintlog(t, "replay", state, "--since=1h")
	arguments := slices.DeleteFunc(h.AllArguments(), func(argument string) bool { return strings.HasPrefix(argument, "--audit-log=") })
	all, err := h.Run(t.Context(), "all", "bin/mintlog", append(arguments, state, "--audit-log="+filepath.Join(h.Directory(), "none.log"))...)
	require.NoError(t, err)
	for _, credential := range credentials {
		wait.Equal(t, before[credential], func() string { return h.secret(t, credential).Annotations[history.Annotation] })
	}
	require.NoError(t, all.Stop())
	for _, part := range stopped {
		require.NoError(t, h.Process(part).Restart(t.Context()))
	}
	require.NoError(t, h.LayAPI(t.Context()))
}

func TestALineThatIsLostIsAGapThatExplainsItsMintUntilAReplayBringsItFromAnotherPipeline(t *testing.T) {
	t.Parallel()
	h := takeParts(t)
	credential := h.application(t, "lost")
	h.mint(t, sandbox.Jane, credential)
	h.awaitBy(t, credential, "jane", "")
	// A gap begins up to a quarter of a minute before the last line that was read, and another pipeline has to have been
	// there before.
	time.Sleep(time.Until(h.since.Add(30 * time.Second)))
	h.Pad(t.Context(), 0, 0)

	// Ingest is down while the log rotates, and the file with the mint in it is deleted.
	ingest := h.Process("ingest")
	require.NoError(t, ingest.Stop())
	h.mint(t, sandbox.Jane, credential)
	lost := h.ledger(t, credential).Newest()
	h.awaitLogged(t, lost.AuditID, event.ResponseComplete)
	rotated := func() []string {
		files, err := filepath.Glob(strings.TrimSuffix(h.AuditLog(0), ".log") + "-*")
		require.NoError(t, err)
		return files
	}
	for before := len(rotated()); len(rotated()) == before; {
		h.Pad(t.Context(), 0, 64<<10)
	}
	lines := h.logged(t)
	for _, file := range rotated() {
		require.NoError(t, os.Remove(file))
	}
	h.Pad(t.Context(), 0, 0)
	require.NoError(t, ingest.Restart(t.Context()))
	var g gap.Gap
	wait.For(t, func() error {
		record, err := h.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().ConfigMaps(sandbox.Namespace).Get(t.Context(), "mintlog-seals", metav1.GetOptions{})
		if err != nil {
			return err
		}
		var gaps []gap.Gap
		if err := json.Unmarshal([]byte(record.Data["gaps.json"]), &gaps); err != nil {
			return err
		}
		i := slices.IndexFunc(gaps, func(g gap.Gap) bool { return g.Explains(lost.At) })
		if i < 0 {
			return fmt.Errorf("the mint at %s lies in none of the gaps %v", lost.At, gaps)
		}
		g = gaps[i]
		return nil
	})
	assert.Contains(t, h.mintlog(t, "gaps"), "\nOpen ")

	// What our own archiver has proves nothing.
	replay := []string{"replay", "--nats=" + h.nats, "--since=1h"}
	assert.Contains(t, h.mintlog(t, replay...), "left open the gap of ")
	assert.Empty(t, h.await(t, credential, func(*v1alpha1.Credential) error { return nil }).Status.History[0].By)
	time.Sleep(time.Until(g.End().Add(time.Second))) // the other pipeline has to have been there behind it, too
	h.Pad(t.Context(), 0, 0)
	var records []map[string]any
	for _, line := range append(lines, h.logged(t)...) {
		records = append(records, victorialogs.AsCozystack(t, line))
	}
	victorialogs.InsertAsCozystack(t, h.VictoriaLogsURL(), records...)
	assert.Contains(t, h.mintlog(t, replay...), "closed the gap of ")
	assert.Empty(t, h.awaitBy(t, credential, "jane", "").Status.Findings)
	wait.True(t, func() bool { return !strings.Contains(h.mintlog(t, "gaps"), "\nOpen ") }, "no gap is open")
}

func TestInStrictModeNoPasswordChangesBeforeTheAuditLogSaysWhoAsked(t *testing.T) {
	t.Parallel()
	h := takeParts(t)
	credential := h.application(t, "strict")
	eventual, ingest := h.Process("mint"), h.Process("ingest")
	require.NoError(t, eventual.Stop())
	strict, err := h.Run(t.Context(), "strict", "bin/mintlog", append([]string{"mint", "--metrics-address=", "--attribution=strict"}, h.MintArguments(h.nats)...)...)
	require.NoError(t, err)
	t.Cleanup(func() {
		assert.NoError(t, strict.Stop())
		assert.NoError(t, eventual.Restart(context.Background()))
		assert.NoError(t, h.LayAPI(context.Background()))
	})
	require.NoError(t, h.LayAPI(t.Context()))
	wait.For(t, func() error {
		_, err := h.Mint(t.Context(), call{Person: sandbox.Jane, Path: credential + "/mint?dryRun=All"})
		return err
	})
	h.mint(t, sandbox.Jane, credential)
	assert.True(t, h.awaitBy(t, credential, "jane", "").Status.History[0].Logged)

	before := h.ledger(t, credential)
	const waits = "the audit log has not recorded this request yet"
	h.refused(t, http.StatusServiceUnavailable, waits, h.forged(credential))
	asJane := call{Person: sandbox.TenantRoot, As: "jane", Path: credential + "/mint"}
	wait.True(t, func() bool { // a log that is late is no word about her
		answer, err := h.Do(t.Context(), asJane)
		return err == nil && answer.Code != http.StatusServiceUnavailable
	})
	h.refused(t, http.StatusForbidden, "requires a request without --as", asJane)
	require.NoError(t, ingest.Stop())
	for _, operation := range []string{"/mint", "/revoke"} {
		h.refused(t, http.StatusServiceUnavailable, waits, call{Person: sandbox.Jane, Path: credential + operation})
	}
	require.NoError(t, ingest.Restart(t.Context()))
	assert.Equal(t, before, h.ledger(t, credential), "and with it the password")
}

func TestADoctorNamesWhatIsBrokenAndNothingElse(t *testing.T) {
	t.Parallel()
	h := takeParts(t)
	credential := h.application(t, "checked")
	// finds wants exactly these checks to fail, when what the others did has settled, and one to say something.
	finds := func(person string, failed []string, check string, verdict doctor.Verdict, says string) {
		t.Helper()
		wait.For(t, func() error {
			out, _ := h.Output(t.Context(), person, "mintlog", "doctor", "-o=json", "--wait=12s", "--nats="+h.nats, "--credential="+acme+"/"+credential)
			var d struct{ Checks []doctor.Result }
			if err := json.Unmarshal([]byte(out), &d); err != nil {
				return err
			}
			var is []string
			said := false
			for _, c := range d.Checks {
				if c.Verdict == doctor.Fail {
					is = append(is, c.Check)
				}
				said = said || c.Check == check && slices.ContainsFunc(c.Findings, func(f doctor.Finding) bool {
					return f.Verdict == verdict && strings.Contains(f.Seen+f.Mend, says)
				})
			}
			if !said || !slices.Equal(failed, is) {
				return fmt.Errorf("%q fail, and %s does not say %q: %s", is, check, says, out)
			}
			return nil
		})
	}
	finds(sandbox.ClusterAdmin, nil, "events", doctor.OK, "arrived in the archive")
	finds(sandbox.Ivan, nil, "policies", doctor.Warn, "missing permission to list validatingadmissionpolicybindings")
	require.NoError(t, h.Process("ingest").Stop())
	finds(sandbox.ClusterAdmin, []string{"events"}, "events", doctor.Fail, "check that ingest runs")
	require.NoError(t, h.Process("ingest").Restart(t.Context()))
}

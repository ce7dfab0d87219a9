package attribution

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestOutage(t *testing.T) {
	c := &cluster{Sandbox: sandbox.Open(t, sandbox.Options{Apiservers: 2, NoControllerManager: true})}
	require.NoError(t, c.ApplyManifest(t.Context(), "", []byte(operatorBinding)))
	nats, err := c.RunParts(t.Context(), c.Binary(), shortDeadline)
	require.NoError(t, err)
	restart := func(t *testing.T, name string, arguments ...string) {
		require.NoError(t, c.Process(name).Stop())
		c.Process(name).AddArguments(arguments...)
		require.NoError(t, c.Process(name).Restart(t.Context()))
	}
	probed := c.ProbeArguments()[0]
	restart(t, "mint", shortDeadline)
	restart(t, "project", shortDeadline, probed)
	require.NoError(t, c.LayAPI(t.Context()))
	a := c.minted(t, "outage")
	history, who := "kubectl credentials history "+a.credential, "mintlog who "+shortDeadline+" "+a.credential
	mintlog := func(arguments ...string) (string, error) {
		out, err := c.Command(t.Context(), operator, "mintlog", arguments...).CombinedOutput()
		return string(out), err
	}
	awaitGaps := func(t *testing.T, pattern string) {
		wait.For(t, func() error {
			if out, err := mintlog("gaps"); err != nil || !regexp.MustCompile(pattern).MatchString(out) {
				return fmt.Errorf("mintlog gaps (error: %v) does not match %q:\n%s", err, pattern, out)
			}
			return nil
		})
	}
	requireNoAccusation := func(t *testing.T) {
		outputs := c.awaitOutput(t, history, `(?s)! Gap.*<not known yet>`) + c.awaitOutput(t, who, `Now: .* is not known yet, because`)
		assert.NotRegexp(t, `(?i)nobody in the log|intrusion|mint a new|mint again`, outputs)
	}
	c.awaitOutput(t, who+" --strict", "Events after")

	t.Run("of the stream accuses nobody", func(t *testing.T) {
		require.NoError(t, c.Process("nats-server").Stop())
		a.request(jane, "mint")
		requireNoAccusation(t)
		require.NoError(t, c.Process("nats-server").Restart(t.Context()))
		c.awaitOutput(t, history, `new password +jane +3 `)
		c.awaitOutput(t, who+" --strict", "is current")
	})

	t.Run("of the archiver excuses no bypass", func(t *testing.T) {
		bypassed := c.minted(t, "bypassed")
		require.NoError(t, c.Process("archive").Stop())
		bypassed.request(sandbox.Call{Config: c.FrontProxy(c.MintAddress(), "jane", "tenant-acme-admin")}, "mint")
		c.awaitOutput(t, "mintlog who "+shortDeadline+" "+bypassed.credential, "Now: the audit log has no request for the current password")
		require.NoError(t, c.Process("archive").Restart(t.Context()))
		bypassed.mintAs(jane, "jane")
		bypassed.awaitArchived("jane")
		require.NoError(t, c.DeleteRelease(t.Context(), acme, "postgres-bypassed"))
	})

	t.Run("of a node names it", func(t *testing.T) {
		require.NoError(t, c.Process("ingest").ReplaceArgument("--audit-log="+c.AuditLog(1), "--audit-log="+filepath.Join(t.TempDir(), "audit.log")))
		restart(t, "ingest")
		throughTheNode := jane
		throughTheNode.Server = 1
		a.request(throughTheNode, "mint")
		refused, err := c.Do(t.Context(), sandbox.Call{Person: sandbox.Ivan, Server: 1, Path: a.credential + "/mint"})
		require.NoError(t, err)
		require.Equal(t, http.StatusForbidden, refused.Code)
		survivor, lost, _ := strings.Cut(probed, ",")
		wait.True(t, func() bool {
			record, err := seals.Read(t.Context(), c.Kubernetes(operator, 0).CoreV1().ConfigMaps(sandbox.Namespace))
			return err == nil && len(record.Probing.Lost) > 0 && record.Probing.Lost[len(record.Probing.Lost)-1].Count > 2
		})
		kubeconfig, err := c.ServiceAccountKubeconfig(t.Context(), "projector", 0)
		require.NoError(t, err)
		require.NoError(t, c.Process("project").ReplaceArgument(probed, survivor))
		restart(t, "project", "--kubeconfig="+kubeconfig)
		wait.True(t, func() bool {
			out, err := mintlog("gaps", "-o=json") // it omits a gap that still grows
			return err == nil && strings.Contains(out, `"node":"`+lost+`"`)
		})
		awaitGaps(t, "Open +archive:probes .*, on node "+lost)
		requireNoAccusation(t)
	})

	replay := func(log string) (string, error) { return mintlog("replay", "--nats="+nats, "--log="+log) }
	saved, err := os.ReadFile(c.AuditLog(1))
	require.NoError(t, err)
	save := func(t *testing.T, text []byte) string {
		path := filepath.Join(t.TempDir(), "audit.log")
		require.NoError(t, os.WriteFile(path, text, 0o600))
		return path
	}

	t.Run("is not closed by another node's log, or a part of its own", func(t *testing.T) {
		firstHalf := saved[:bytes.LastIndexByte(saved[:len(saved)/2], '\n')+1]
		for _, log := range []string{c.AuditLog(0), save(t, firstHalf)} {
			out, err := mintlog("replay", "--nats="+nats, "--log="+log, "--trust-log") // the first half may precede the first probe
			require.NoError(t, err, out)
			assert.Regexp(t, `left open the gap of archive:probes .*: the files lack some of its probes`, out)
		}
	})

	t.Run("is not closed by a damaged file", func(t *testing.T) {
		mint := bytes.LastIndex(saved, []byte(`"subresource":"mint"`))
		lineEnd := mint + bytes.IndexByte(saved[mint:], '\n')
		out, err := replay(save(t, slices.Concat(saved[:mint], saved[lineEnd:])))
		assert.Error(t, err)
		assert.Contains(t, out, "closed no gap")
		out, err = replay(save(t, []byte("not an audit log\n")))
		assert.Error(t, err, out)
	})

	t.Run("is left alone by a dry run", func(t *testing.T) {
		out, err := mintlog("replay", "--nats="+nats, "--log="+save(t, saved), "--dry-run")
		require.NoError(t, err, out)
		assert.Regexp(t, `(?s)denied requests and dry runs: 1\n.*outage.app +mint +jane\n.*would close the gap of archive:probes`, out)
		awaitGaps(t, "Open +archive:probes")
	})

	t.Run("is not filled from files without probes", func(t *testing.T) {
		withoutProbes := save(t, regexp.MustCompile(`(?m)^.*mintlog-probe.*\n`).ReplaceAll(saved, nil))
		out, err := replay(withoutProbes)
		assert.Error(t, err)
		assert.Regexp(t, "nothing was replayed.*--trust-log", out)
		out, err = mintlog("replay", "--nats="+nats, "--log="+withoutProbes, "--trust-log", "--dry-run")
		assert.NoError(t, err, out)
		assert.Contains(t, out, "would leave open the gap")
	})

	t.Run("is closed by its saved log, whose events are not trusted", func(t *testing.T) {
		out, err := replay(save(t, saved))
		require.NoError(t, err, out)
		assert.Contains(t, out, "closed the gap of archive:probes")
		c.awaitOutput(t, history, `new password +jane +4 `)
		awaitGaps(t, "Closed +archive:probes")
		c.awaitOutput(t, who+" --strict", `new password \(unsigned\).* jane`)
		c.awaitOutput(t, who+" --denied --strict", `mint refused \(unsigned\).* ivan`)
		out, err = mintlog("verify")
		assert.NoError(t, err, out)
		assert.Contains(t, out, "Result: cannot tell")
	})

	t.Run("does not hide a name that was edited in a saved log", func(t *testing.T) {
		out, err := replay(save(t, bytes.ReplaceAll(saved, []byte(`"username":"jane"`), []byte(`"username":"mallory"`))))
		require.NoError(t, err, out)
		c.awaitOutput(t, who, `mint contradicts the ledger \(unsigned\).* mallory`)
		out, err = c.run(t, operator, who+" --strict")
		assert.Error(t, err)
		assert.Contains(t, out, "--strict: a row contradicts the ledger")
		assert.NotContains(t, out, "undone by a restore")
	})
}

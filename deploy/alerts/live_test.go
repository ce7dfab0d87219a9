package alerts_test

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/firing"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// An installation is a running "mintlog all" with one account.
type installation struct {
	*sandbox.Sandbox
	t          *testing.T
	credential string
}

func install(t *testing.T, s *sandbox.Sandbox, arguments ...string) *installation {
	t.Helper()
	_, err := s.Serve(context.Background(), arguments...)
	require.NoError(t, err)
	credentials, err := s.LayApplication(t.Context(), sandbox.TenantAcme, "orders", "app")
	require.NoError(t, err)
	return &installation{s, t, credentials[0]}
}

func (i *installation) mint() {
	_, err := i.Mint(i.t.Context(), sandbox.Call{Person: sandbox.Jane, Path: i.credential + "/mint"})
	require.NoError(i.t, err)
}

func (i *installation) kubectl(arguments ...string) {
	out, err := i.Output(i.t.Context(), sandbox.ClusterAdmin, "kubectl", append(arguments, "--namespace", sandbox.TenantAcme)...)
	require.NoError(i.t, err, out)
}

func (i *installation) scrape() map[string]float64 { return firing.Scrape(i.t, i.MetricsAddress()) }

func (i *installation) expectFiring(alerts ...string) {
	i.t.Helper()
	firing.Expect(i.t, i.MetricsAddress(), alerts...)
}

// mintAndAwaitMeasurement returns once the periodically updated stream gauges reflect everything before the call.
func (i *installation) mintAndAwaitMeasurement() {
	const evidence = "mintlog_stream_evidence_bytes"
	before := i.scrape()[evidence]
	i.mint()
	wait.True(i.t, func() bool { return i.scrape()[evidence] > before }, "the stream is measured again")
}

func TestDefaultInstallationFiresOnlyWhileSomethingIsBroken(t *testing.T) {
	need.Tools(t)
	t.Parallel()
	i := install(t, sandbox.Open(t, sandbox.Options{Apiservers: 1}), "--victorialogs=")
	wait.True(t, func() bool {
		_, _ = i.Do(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: "postgres-orders.absent/mint?timeout=1ms"}) // it is meant to fail
		return i.scrape()[`mintlog_stream_published_total{stream="MINTLOG_UNANSWERED"}`] > 0
	}, "a request that timed out reaches the stream")
	i.mintAndAwaitMeasurement()
	i.expectFiring()

	// No controller computes this quota's status, so kube-apiserver rejects new Secrets.
	i.kubectl("create", "quota", "no-secrets", "--hard=secrets=0")
	i.kubectl("patch", "quota", "no-secrets", "--subresource=status", "--type=merge", "--patch", `{"status": {"hard": {"secrets": "0"}}}`)
	wait.True(t, func() bool {
		_, err := i.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "create", "secret", "generic", "probe", "--dry-run=server", "--namespace", sandbox.TenantAcme)
		return err != nil && strings.Contains(err.Error(), "quota: no-secrets")
	}, "the quota is not enforced")
	_, err := i.InstallRelease(t.Context(), sandbox.TenantAcme, "Postgres", "billing", sandbox.Values("app"))
	require.NoError(t, err)
	i.expectFiring("MintlogAccountsStuck")
	i.kubectl("delete", "quota", "no-secrets")
	i.expectFiring()

	i.kubectl("patch", "secret", i.credential+".account", "--patch", `{"stringData": {"password": "direct"}}`)
	i.expectFiring("MintlogPasswordOutOfBand")
	i.mint()
	require.NoError(t, os.Remove(i.AuditLog(0)))
	i.expectFiring("MintlogAuditLogMissing")

	i.Process("mintlog").Kill()
	i.expectFiring("MintlogPartMissing", "MintlogTargetDown")
}

func TestOutagesOfVictoriaLogsAndNATSFireTheirAlerts(t *testing.T) {
	need.Tools(t)
	t.Parallel()
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1})
	nats, err := s.StartNATS(context.Background())
	require.NoError(t, err)
	i := install(t, s, "--nats="+nats)
	i.mintAndAwaitMeasurement()
	i.expectFiring()

	i.Process("victoria-logs").Kill()
	i.mint()
	i.expectFiring("MintlogArchiveBehind")

	i.Process("nats-server").Kill()
	i.mint()
	i.expectFiring("MintlogArchiveBehind", "MintlogIngestLag", "MintlogStreamUnreachable")
	i.Process("mintlog").Kill() // a graceful stop would wait for NATS
}

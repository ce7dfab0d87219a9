package managed

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// omitting are rules with which kube-apiserver logs no change of two accounts, as if it had no log or were bypassed.
const omitting = `rules:
  - level: None
    resources:
      - {group: credentials.cozystack.io, resources: [credentials/mint], resourceNames: [postgres-orders.unlogged, postgres-orders.bypassed]}
      - {group: "", resources: [secrets], resourceNames: [postgres-orders.unlogged.account, postgres-orders.bypassed.account]}
`

func TestWithoutAnAuditLog(t *testing.T) {
	t.Parallel()
	const deadline = "--attribution-deadline=2s"
	const who = "mintlog who -n tenant-acme"
	i := newInstallation(t, strings.Replace(policy, "rules:\n", omitting, 1))
	step := func(name string, run func(t *testing.T)) {
		require.True(t, t.Run(name, run), "the remaining steps depend on it")
	}
	quiet := []string{"mintlog_gaps_unaccepted 0", "mintlog_gaps_open 0", "mintlog_unattributed_in_gaps 0"}
	i.deploy(t, "--no-audit-log", deadline)
	i.addAccounts(t, "unlogged", "replayed", "later", "bypassed", "written")

	step("a change is not logged, and raises nothing", func(t *testing.T) {
		i.mint(t, "unlogged")
		i.mint(t, "replayed")
		i.awaitState(t, "unlogged", "NotLogged")
		i.awaitMetrics(t, append(quiet, "mintlog_audit_log_disabled 1", `mintlog_findings{type="Unattributed"} 0`, `mintlog_attributions{attribution="NotLogged"} 2`)...)
		for _, line := range []string{"kubectl get credentials -n tenant-acme", "kubectl-credentials history postgres-orders.unlogged -n tenant-acme"} {
			assert.NotContains(t, i.awaitOutput(t, line, 0, "<not logged>"), sandbox.Jane)
		}
		output := i.awaitOutput(t, "mintlog who postgres-orders.unlogged -n tenant-acme", 0, "(history only)   not logged", "not logged, because ingest.source was disabled")
		assert.NotRegexp(t, "jane|intrusion|NOBODY|Mint a new", output)
		i.awaitOutput(t, who+" -o json", 0, `"notLogged":true`)
		i.awaitOutput(t, who+" --strict --since 1s", 1, "not logged", "--strict")
		i.awaitOutput(t, "mintlog verify", 0, "ingest:disabled")
		i.awaitOutput(t, "mintlog verify --strict", 1, "ingest:disabled")
		i.awaitOutput(t, "mintlog gaps accept", 1, "nothing to accept")
		i.awaitDoctor(t, "WARN mintlog has read no audit log", "events", "stream", "coverage", "histories", "audit-log", "log-format")
	})
	i.stop(t)
	i.awaitOutput(t, "mintlog replay --state "+i.StateDirectory()+" --log "+i.AuditLog(0), 0, "replayed")
	i.deploy(t, "--no-audit-log", deadline)
	step("a replay supplies the names that kube-apiserver had logged", func(t *testing.T) {
		i.awaitState(t, "replayed", "AuditLog jane")
		i.awaitState(t, "unlogged", "NotLogged")
	})
	i.deploy(t, "--audit-log="+i.AuditLog(0), deadline)
	step("once the log is connected, only earlier changes are excused", func(t *testing.T) {
		i.mint(t, "later")
		i.awaitState(t, "later", "AuditLog jane")
		i.awaitOutput(t, "mintlog gaps -o json", 0, `"source":"ingest:disabled"`)
		i.awaitOutput(t, who+" --strict --since 15s", 0)
		i.mint(t, "bypassed")
		i.awaitState(t, "bypassed", "Unattributed Unattributed")
		i.awaitState(t, "unlogged", "NotLogged")
		i.awaitMetrics(t, quiet...)
		i.awaitOutput(t, who+" --strict", 1, "not logged")
	})
	i.deploy(t, "--no-audit-log", deadline)
	step("turning it off again hides neither a bypass nor a direct write", func(t *testing.T) {
		i.mint(t, "later")
		i.awaitState(t, "later", "NotLogged")
		_, err := i.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme).Patch(t.Context(), "postgres-orders.written.account",
			types.MergePatchType, []byte(`{"stringData": {"password": "chosen"}}`), metav1.PatchOptions{})
		require.NoError(t, err)
		i.awaitState(t, "written", "Platform OutOfBand")
		i.awaitState(t, "bypassed", "Unattributed Unattributed")
		wait.Equal(t, 2, func() int { return strings.Count(i.awaitOutput(t, "mintlog gaps", 0), "ingest.source was disabled") })
	})
}

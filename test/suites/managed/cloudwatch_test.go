package managed

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// TestCloudWatch shortens the delays. With its short deadline, only the probes keep a late change from being accused.
func TestCloudWatch(t *testing.T) {
	t.Parallel()
	readCloudWatch(t, 8*time.Second, 30*time.Second, "--attribution-deadline=2s")
}

func readCloudWatch(t *testing.T, delay, maxDelay time.Duration, deadline string) {
	cloud, i := startAWS(t), newInstallation(t, policy)
	step := func(name string, run func(t *testing.T)) {
		require.True(t, t.Run(name, run), "the remaining steps depend on it")
	}
	caFile := filepath.Join(t.TempDir(), "ca.crt")
	require.NoError(t, os.WriteFile(caFile, i.ServingAuthority().PEM(), 0o600))
	flags := []string{"--cloudwatch-cluster=" + eksCluster, "--cloudwatch-cluster-ca-file=" + caFile, "--cloudwatch-max-delay=" + maxDelay.String(), deadline}
	i.environment = isolated(cloud.url)
	lastRead := time.Now().Add(-72 * time.Hour).UTC().Truncate(time.Second)
	storeCheckpoint(t, i, lastRead)
	cloud.createLog(t)
	cloud.deliver(t, i.AuditLog(0))
	i.deploy(t, flags...)
	i.addAccounts(t, "early", "late", "outage", "restart")
	began := time.Now().Add(-time.Second)
	i.mint(t, "early")

	step("each fault has its remedy", func(t *testing.T) {
		i.awaitDoctor(t, "aws eks list-clusters", "audit-log")
		cloud.change(func() { cloud.ca = i.FrontProxyAuthority().PEM() })
		require.NoError(t, cloud.call("eks", "/clusters", "", object{"name": eksCluster, "roleArn": "arn:aws:iam::123456789012:role/eks", "resourcesVpcConfig": object{}, "logging": auditLogging(true)}))
		i.awaitDoctor(t, "the name of this cluster", "audit-log")
		assert.NotContains(t, i.state(t, "early"), sandbox.Jane, "another cluster's log was read")
		cloud.change(func() {
			cloud.ca, cloud.refusal = i.ServingAuthority().PEM(), refusal{http.StatusBadRequest, "AccessDeniedException"}
		})
		i.awaitDoctor(t, "logs:FilterLogEvents", "audit-log")
		cloud.change(func() { cloud.refusal = refusal{} })
		i.awaitName(t, "early")
	})
	cloud.change(func() { cloud.delayed["postgres-orders.late"] = delay })
	i.mint(t, "late")
	cloud.change(func() { cloud.refusal = refusal{http.StatusServiceUnavailable, "ServiceUnavailableException"} })
	i.mint(t, "outage")
	i.awaitMetrics(t, `mintlog_ingest_cloudwatch_fault{fault="unavailable"} 1`)
	i.mint(t, "restart")
	ended := time.Now().Add(time.Second)
	i.mintlog.Kill()
	i.mintlog = nil
	i.deploy(t, flags...)
	cloud.change(func() { cloud.refusal = refusal{} })

	step("a delay, an outage and a restart lose nothing and accuse nobody", func(t *testing.T) {
		who := fmt.Sprintf("mintlog who -n tenant-acme --by jane --strict -o csv --since %s --until %s", began.UTC().Format(time.RFC3339), ended.UTC().Format(time.RFC3339))
		// A wait lasts five minutes at most, and nothing is covered before maxDelay.
		for time.Since(ended) < maxDelay-time.Minute {
			i.requireNoAccusation(t, "late")
			time.Sleep(time.Second)
		}
		for _, user := range []string{"late", "outage", "restart"} {
			i.awaitName(t, user)
		}
		wait.True(t, func() bool { return i.metric("mintlog_archive_watermark_timestamp_seconds") > float64(ended.Unix()) })
		assert.Greater(t, time.Since(ended), maxDelay-2*time.Second, "the time was covered while events could still arrive")
		output := i.awaitOutput(t, who, 0, "orders.early,Mint,jane", "orders.late,Mint,jane", "orders.outage,Mint,jane", "orders.restart,Mint,jane")
		assert.Equal(t, 4, strings.Count(output, "Mint,jane"), output)
		assert.Equal(t, 4, strings.Count(output, "Signed,AuditLog"), output)
	})
	step("only the time that has expired is a gap", func(t *testing.T) {
		wait.Equal(t, 1, func() int { // probes that are published out of order leave a hole for a moment
			return strings.Count(i.awaitOutput(t, "mintlog gaps -o json", 0, "expired in CloudWatch", `"from":"`+lastRead.Format(time.RFC3339)), `"source"`)
		})
	})
	step("a disabled log has its remedy, and is a gap", func(t *testing.T) {
		require.NoError(t, cloud.call("eks", "/clusters/"+eksCluster+"/update-config", "", object{"logging": auditLogging(false)}))
		i.awaitDoctor(t, "update-cluster-config", "audit-log")
		i.awaitOutput(t, "mintlog gaps", 0, "audit log was disabled")
	})
}

// storeCheckpoint leaves the state of an installation that has last read the log at a time.
func storeCheckpoint(t *testing.T, i *installation, at time.Time) {
	s, err := stream.Open(t.Context(), stream.Options{Directory: filepath.Join(i.StateDirectory(), "stream")})
	require.NoError(t, err)
	require.NoError(t, s.Beat(t.Context(), at))
	require.NoError(t, s.Close())
}

func (i *installation) requireNoAccusation(t *testing.T, user string) (state string) {
	t.Helper()
	state = i.state(t, user)
	require.NotEqual(t, "Unattributed Unattributed", state, "the mint of %s is called a bypass", user)
	return state
}

func (i *installation) awaitName(t *testing.T, user string) {
	t.Helper()
	wait.Equal(t, "AuditLog jane", func() string { return i.requireNoAccusation(t, user) })
}

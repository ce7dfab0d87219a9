//go:build cluster

package rotation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const unloggedGuide guide = "install-without-an-audit-log"

// TestInstallWithoutAnAuditLog uses mode all, whose pod changes its user when the log is connected.
func TestInstallWithoutAnAuditLog(t *testing.T) { installWithoutAnAuditLog(t, "") }

func TestInstallPartsWithoutAnAuditLog(t *testing.T) {
	installWithoutAnAuditLog(t, "\nmode: parts\nvictorialogs: {url: \"http://victoria-logs.monitoring:9428\"}\n")
}

func installWithoutAnAuditLog(t *testing.T, moreValues string) {
	need.SystemProgram(t, "prometheus", "prometheus")
	need.SystemProgram(t, "curl", "curl")
	s := &site{Node: node.Start(t)}
	s.SetAuditing(t, false)
	installOperator(t, s.Node)
	s.ImportMintlog(t)
	importWriter(t, s.Node)
	for _, name := range []string{"first", "second", "third"} {
		s.Volume(t, name)
	}
	s.Run(t, `kubectl create namespace shop; kubectl create namespace monitoring; kubectl create namespace mintlog
		kubectl label namespace mintlog pod-security.kubernetes.io/enforce=restricted
		cp -R deploy ~`)
	s.write(t, "values.yaml", replace(t, unloggedGuide.block(t, "yaml", "source: disabled"), "image: {repository: "+imageRepository+"}", "mint: {attributionDeadline: 30s}")+moreValues)
	if strings.Contains(moreValues, "victorialogs") {
		s.ImportVictoriaLogs(t)
		s.Run(t, "sed 's/: logs}/: monitoring}/' deploy/examples/quickstart/victoria-logs.yaml | kubectl apply -f -")
	}
	s.installPrometheus(t)
	s.loadAlertRules(t)
	s.awaitAlert(t, "MintlogPartMissing")

	s.Run(t, "cd\n"+unloggedGuide.block(t, "sh", "--create-namespace"))
	s.Eventually(t, "kubectl apply -n shop --dry-run=server -f deploy/examples/rotation/database.yaml") // the operator's webhook
	s.Run(t, scheduleGuide.block(t, "sh", "rotation/database.yaml"))
	s.Run(t, "exec 2>&1\n"+scheduleGuide.block(t, "sh", "credentials switch"))
	s.Run(t, saveLogin)
	s.Eventually(t, psql+"'SELECT 1'")
	s.Apply(t, deployment)
	s.Run(t, "kubectl -n shop rollout status deploy/orders --timeout 3m")
	const rotate = "kubectl credentials switch -n shop orders.orders-blue orders.orders-green --to-secret orders-db --restart deploy/orders 2>&1"
	require.Contains(t, s.Run(t, rotate), "Revoked orders.orders-blue")
	rotated := time.Now()

	const attributions = "kubectl -n shop get credential orders.orders-blue -o jsonpath='{.status.history[*].attribution} {.status.findings}'"
	s.Eventually(t, attributions+" | grep -x 'NotLogged NotLogged Platform '")
	t.Log("\n" + s.Run(t, "kubectl credentials history orders.orders-blue -n shop"))
	s.awaitNoAlert(t, rotated.Add(time.Minute)) // past the attribution deadline
	checks := s.Run(t, "mintlog doctor")
	t.Log("\n" + checks)
	assert.Equal(t, 1, strings.Count(checks, "no audit log since"))
	assert.Empty(t, s.Run(t, "ls "+auditLogs), "kube-apiserver has written a log")
	assert.Equal(t, "ok", s.Run(t, "sort -u "+results+"/attempts"))

	s.SetAuditing(t, true)
	s.Run(t, `cd; sed -i 's/source: disabled/source: files/' values.yaml`)
	s.Run(t, "cd\n"+unloggedGuide.block(t, "sh", "enforce=privileged"))
	s.Eventually(t, "kubectl -n shop get credentials")
	s.Run(t, "kubectl credentials mint orders.orders-blue -n shop --yes --to-file ~/blue")
	s.Eventually(t, attributions+" | grep -x 'AuditLog NotLogged NotLogged Platform '")
	s.Eventually(t, "mintlog gaps -o json | grep ingest:disabled")
	s.awaitNoAlert(t, time.Now().Add(time.Minute))

	s.Run(t, "cd\n"+unloggedGuide.block(t, "sh", "enforce=privileged")+" --set logLevel=debug") // a later upgrade can still read the volume
	s.Eventually(t, attributions+" | grep -x 'AuditLog NotLogged NotLogged Platform '")
	t.Log("\n" + s.Run(t, "kubectl credentials history orders.orders-blue -n shop; mintlog gaps"))
	assert.Empty(t, s.query(t, `count_over_time(ALERTS{alertstate="firing"}[1d])`), "alerts that fired at any time")
}

// awaitNoAlert waits until no alert is pending or firing on the samples after a time.
func (s *site) awaitNoAlert(t *testing.T, after time.Time) {
	t.Helper()
	settles(t, func() error {
		if len(s.query(t, fmt.Sprintf("timestamp(mintlog_gaps_unaccepted offset 3s) > %d", after.Unix()))) == 0 {
			return fmt.Errorf("mintlog was not scraped after %s", after)
		}
		if alerts := s.query(t, "ALERTS"); len(alerts) > 0 {
			return fmt.Errorf("active alerts:\n%s", alerts)
		}
		return nil
	})
}

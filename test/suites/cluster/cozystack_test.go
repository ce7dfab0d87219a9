//go:build cluster

package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestCozystackExampleOnTalos installs the example's values on a node whose audit log has the path and owner that Talos gives it.
func TestCozystackExampleOnTalos(t *testing.T) {
	const (
		log     = "/var/log/audit/kube/kube-apiserver.log"
		upgrade = "helm upgrade mintlog deploy/chart/mintlog --namespace mintlog --values deploy/examples/cozystack/values.yaml --wait "
	)
	i := newInstallation(t)
	i.do(t, "install -m 0600 -o 65534 -g 65534 /dev/null "+log)
	i.RestartAPIServer(t, "--audit-log-path="+log)
	i.do(t, `rm /var/log/audit/kube/audit.log
		image=$(ctr images ls -q | grep /mintlog/mintlog:); ctr images tag $image registry.example.org/mintlog:${image##*:}
		sed 's/: logs}/: monitoring}/' `+examples+`victoria-logs.yaml | kubectl apply -f -
		kubectl apply -f deploy/crds/applicationdefinitions.yaml`) // Cozystack provides this CRD
	archive := " --victorialogs " + i.do(t, "kubectl get service victoria-logs --namespace monitoring -o jsonpath='http://{.spec.clusterIP}:9428'")

	i.do(t, i.codeBlocks(t, "guides/install-on-cozystack.md", "Audit Cozystack's mints", "sh")[0][2])
	t.Run("it audits", func(t *testing.T) {
		report := i.Eventually(t, "report=$(mintlog doctor"+archive+`); echo "$report"; grep -q 'a probe got through' <<<$report`)
		t.Log(report)
		assert.Regexp(t, `audit-log +OK +pod mintlog-ingest-\w+ follows \S*kube-apiserver.log`, report)
		i.Eventually(t, "mintlog who --strict"+archive)
		assert.NotContains(t, i.do(t, "kubectl logs daemonset/mintlog-ingest --namespace mintlog"), "ERROR")
	})
	for name, c := range map[string]struct{ values, finding string }{
		"doctor fails for a wrong path": {"ingest.files.auditLog=/var/log/audit/kube/audit.log", "finds no audit log at"},
		"doctor fails for a wrong user": {"ingest.files.runAsUser=1000", "has never been able to read"},
	} {
		t.Run(name, func(t *testing.T) {
			i.do(t, upgrade+"--set "+c.values)
			i.Eventually(t, "mintlog doctor"+archive+" >~/report || true; cat ~/report; grep -qE '^audit-log +FAIL .*"+c.finding+"' ~/report")
			_, err := i.Try("mintlog doctor" + archive)
			require.ErrorContains(t, err, "exit status 1")
		})
	}
}

//go:build cluster

package cluster

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSinglePodLifecycle(t *testing.T) {
	i := newInstallation(t)
	const upgrade = "helm upgrade --install mintlog deploy/chart/mintlog --namespace mintlog --values values.yaml"

	i.step(t, "quickstart", func(t *testing.T) {
		i.createTenantAndArchive(t)
		i.do(t, "helm package deploy/chart/mintlog --destination build/release") // as make release does
		i.do(t, "helm install mintlog build/release/mintlog-*.tgz --namespace mintlog --create-namespace --values values.yaml")
		i.declareAccountSet(t)
		require.Empty(t, i.do(t, "kubectl get crd helmreleases.helm.toolkit.fluxcd.io --ignore-not-found"))
	})
	i.step(t, "rollback of a bad upgrade", func(t *testing.T) {
		i.breakPod(t, "helm")
		i.do(t, "helm rollback mintlog --namespace mintlog")
	})
	i.step(t, "change of the pod's user", func(t *testing.T) {
		i.do(t, upgrade+" --set ingest.files.runAsUser=65534")
		i.Eventually(t, "kubectl logs mintlog-0 --namespace mintlog | grep chown")
		i.do(t, upgrade)
	})
	i.step(t, "reinstallation under Pod Security", func(t *testing.T) {
		before := i.Eventually(t, publicKeys)
		i.follow(t, "guides/install.md", "Uninstall")
		require.Equal(t, before, i.do(t, publicKeys))

		i.do(t, "kubectl label namespace mintlog pod-security.kubernetes.io/enforce=baseline; "+upgrade)
		i.Eventually(t, "if mintlog doctor >~/doctor 2>&1; then exit 1; fi; cat ~/doctor; grep PodSecurity ~/doctor")
		i.follow(t, "guides/install.md", "Uninstall")
		i.follow(t, "guides/install.md", "Install")
	})
	i.step(t, "audit webhook", func(t *testing.T) {
		i.follow(t, "guides/ship-audit-logs.md", "Audit webhook")
		i.do(t, "cp webhook.yaml /etc/kubernetes/mintlog")
		flags := i.do(t, `sed -n 's/.*{name: \(.*\), value: \(.*\)}/--\1=\2/p' deploy/audit/kube-apiserver-webhook.yaml`)
		i.RestartAPIServer(t, strings.Fields(flags)...)
		require.NotContains(t, i.do(t, "kubectl get pod mintlog-0 --namespace mintlog -o yaml"), "hostPath")
	})
}

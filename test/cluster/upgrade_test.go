//go:build cluster

package cluster

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/cluster/node"
)

// The released charts run the current binary, unless $MINTLOG_RELEASES names a directory with VERSION/bin/mintlog.
func TestUpgradeFromRelease(t *testing.T) {
	for _, release := range []struct{ version, values string }{
		{"0.1.0", ",shape=all,crds.applicationDefinitions=true,crds.helmReleases=true"},
		{"0.2.0", ""},
	} {
		for _, helm := range []string{"helm3", "helm"} {
			t.Run(release.version+"-"+helm, func(t *testing.T) {
				i := newInstallation(t)
				flags := " --namespace mintlog --set victorialogs.url=http://victoria-logs.logs:9428" + release.values
				i.installRelease(t, helm, release.version, flags)
				const identity = `kubectl get pvc/state-mintlog-0 secret/mintlog-ca --namespace mintlog -o jsonpath='{..uid} {..data.ca\.crt}'`
				before := i.do(t, identity)

				i.step(t, "upgrade", func(t *testing.T) { i.do(t, helm+" upgrade mintlog deploy/chart/mintlog"+flags) })
				i.step(t, "rollback of a bad upgrade", func(t *testing.T) {
					i.breakPod(t, helm)
					i.do(t, helm+" rollback mintlog --namespace mintlog")
				})
				require.Equal(t, before, i.do(t, identity), "the volume and the CA must be kept")
			})
		}
	}
}

// installRelease follows that release's quickstart.
func (i *installation) installRelease(t *testing.T, helm, version, flags string) {
	t.Helper()
	binary := "bin/mintlog"
	if releases := os.Getenv("MINTLOG_RELEASES"); releases != "" {
		binary = filepath.Join(releases, version, binary)
	}
	i.Import(t, node.Image{Name: "ghcr.io/mintlog/mintlog:" + version, Entrypoint: []string{"/mintlog"}, Files: map[string]string{"/mintlog": binary}})
	i.createTenantAndArchive(t)
	i.do(t, helm+" install mintlog test/chart/testdata/mintlog-"+version+".tgz --create-namespace --wait"+flags)
	i.Apply(t, `
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: postgres}
spec:
  application: {kind: Postgres, singular: postgres, plural: postgreses, openAPISchema: "{}"}
  release: {prefix: postgres-}
  credentials: {format: {name: scram-sha-256}, accounts: [{kind: ValuesMap, path: users}]}`)
	i.do(t, "mintlog enroll tenant-demo")
	// Only an application that is created in a later second than this record is seeded.
	i.Eventually(t, "kubectl get configmap mintlog-kinds --namespace mintlog -o jsonpath='{.data.Postgres}' | grep . && sleep 2")
	i.do(t, "kubectl apply -f "+examples+"orders.yaml")
	i.credential = "postgres-orders.app"
	i.mint(t)
}

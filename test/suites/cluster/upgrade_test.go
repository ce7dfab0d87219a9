//go:build cluster

package cluster

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

// The released charts run the current binary, unless $MINTLOG_RELEASES names a directory with VERSION/bin/mintlog.
func TestUpgradeFromRelease(t *testing.T) {
	const archive = " --set victorialogs.url=http://victoria-logs.logs:9428"
	for _, release := range []struct {
		version, values string
		declareAccounts func(*installation, *testing.T) // as in that release's quickstart
	}{
		{"0.1.0", archive + ",shape=all,crds.applicationDefinitions=true,crds.helmReleases=true", (*installation).declareHelmRelease},
		{"0.2.0", archive, (*installation).declareHelmRelease},
		{"0.3.0", " --values values.yaml", (*installation).declareAccountSet},
		{"0.4.0", " --values values.yaml", (*installation).declareAccountSet},
		{"0.5.0", " --values values.yaml", (*installation).declareAccountSet},
		{"0.6.0", " --values values.yaml", (*installation).declareAccountSet},
		{"0.7.0", " --values values.yaml", (*installation).declareAccountSet},
	} {
		for _, helm := range []string{"helm3", "helm"} {
			t.Run(release.version+"-"+helm, func(t *testing.T) {
				i := newInstallation(t)
				flags := " --namespace mintlog" + release.values
				i.installRelease(t, helm, release.version, flags)
				release.declareAccounts(i, t)
				i.mint(t)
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

// installRelease gives the image its own tag, because the current chart has the last release's version until the next one.
func (i *installation) installRelease(t *testing.T, helm, version, flags string) {
	t.Helper()
	binary := "bin/mintlog"
	if releases := os.Getenv("MINTLOG_RELEASES"); releases != "" {
		binary = filepath.Join(releases, version, binary)
	}
	tag := version + "-released"
	i.Import(t, node.Image{Name: "ghcr.io/mintlog/mintlog:" + tag, Entrypoint: []string{"/mintlog"}, Files: map[string]string{"/mintlog": binary}})
	i.createTenantAndArchive(t)
	i.do(t, helm+" install mintlog test/suites/chart/testdata/mintlog-"+version+".tgz --create-namespace --wait --set image.tag="+tag+flags)
}

func (i *installation) declareAccountSet(t *testing.T) {
	t.Helper()
	i.awaitAPI(t)
	i.do(t, "kubectl apply -f "+examples+"accountset.yaml; kubectl wait accountset/orders --namespace tenant-demo --for condition=Ready --timeout 3m")
}

func (i *installation) declareHelmRelease(t *testing.T) {
	t.Helper()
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
}

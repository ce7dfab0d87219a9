package chart

import (
	"context"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	currentChart   = " mintlog deploy/chart/mintlog"
	helmReleaseCRD = " crd/helmreleases.helm.toolkit.fluxcd.io"
)

// emptyCluster has none of the objects that a sandbox applies for mintlog, so Helm needs no --take-ownership.
var emptyCluster = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
	s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	if err != nil {
		return nil, err
	}
	_, err = s.Output(ctx, admin, "helm", strings.Fields("install"+currentChart+" -n mintlog --take-ownership --force-conflicts")...)
	return s, err
})

// A helmUser runs command lines in emptyCluster. "helm" stands for the version under test.
type helmUser struct {
	t    *testing.T
	helm string
}

func (u helmUser) try(line string) (string, error) {
	words := strings.Fields(line)
	if words[0] == "helm" {
		words[0] = u.helm
	}
	return emptyCluster().Output(u.t.Context(), admin, words[0], append([]string{"--namespace", sandbox.Namespace}, words[1:]...)...)
}

func (u helmUser) run(line string) string {
	u.t.Helper()
	out, err := u.try(line)
	require.NoError(u.t, err, line)
	return out
}

func (u helmUser) fails(line, message string) {
	u.t.Helper()
	_, err := u.try(line)
	require.ErrorContains(u.t, err, message, line)
}

func withEachHelm(t *testing.T, test func(*testing.T, helmUser)) {
	for _, helm := range []string{"helm3", "helm"} {
		t.Run(helm, func(t *testing.T) {
			u := helmUser{t, helm}
			u.run("helm uninstall mintlog --ignore-not-found")
			u.run("kubectl delete crds,configmaps --all")
			test(t, u)
		})
	}
}

func fluxCRD(t *testing.T) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "-C", "../../tools/flux", "mod", "download", "-json", "github.com/fluxcd/helm-controller").Output()
	require.NoError(t, err)
	var module struct{ Dir string }
	require.NoError(t, json.Unmarshal(out, &module))
	return filepath.Join(module.Dir, "config", "crd", "bases", "helm.toolkit.fluxcd.io_helmreleases.yaml")
}

func TestFluxKeepsItsCRD(t *testing.T) {
	useCluster(t)
	withEachHelm(t, func(t *testing.T, u helmUser) {
		u.run("helm install mintlog test/suites/chart/testdata/mintlog-0.2.0.tgz")
		u.run("helm upgrade" + currentChart)
		u.run("kubectl apply --server-side --force-conflicts --field-manager flux -f " + fluxCRD(t))
		const version = "kubectl get" + helmReleaseCRD + " -o jsonpath={.metadata.uid}/{.metadata.generation}"
		flux := u.run(version)

		wait.True(t, func() bool {
			_, err := u.try("kubectl apply --dry-run=server -f deploy/crds/helmreleases.yaml")
			return err != nil && strings.Contains(err.Error(), "stub must not replace")
		}, "a manifest that was rendered earlier must be denied")
		u.run("kubectl annotate" + helmReleaseCRD + " helm.sh/resource-policy-")
		u.fails("helm upgrade"+currentChart, "Helm would delete the CRD")
		u.run("kubectl annotate" + helmReleaseCRD + " helm.sh/resource-policy=keep")
		u.run("helm upgrade" + currentChart + " --set crds.helmReleases=true")
		u.run("helm uninstall mintlog")
		require.Equal(t, flux, u.run(version))
	})
}

func TestNewInstallationAdoptsDefinitionsAndLeavesRoomForFlux(t *testing.T) {
	useCluster(t)
	withEachHelm(t, func(t *testing.T, u helmUser) {
		const definition = "kubectl get applicationdefinition postgres -o jsonpath={.metadata.uid}"
		const values = " --set definitions.postgres=true,kms.enabled=true,kms.host=kms:1"
		u.run("helm install" + currentChart + values)
		installed := u.run(definition)
		u.run("kubectl create -f " + fluxCRD(t))
		u.run("helm upgrade" + currentChart + values)
		manifest := u.run("helm get manifest mintlog")
		require.Contains(t, manifest, "\nkind: ApplicationDefinition\n")
		require.Equal(t, 3, strings.Count(manifest, "\nkind: CustomResourceDefinition\n"), "the chart must recognize its own CRDs")
		u.run("helm rollback mintlog")

		u.run("helm uninstall mintlog")
		u.run("helm install moved deploy/chart/mintlog --namespace elsewhere --create-namespace" + values)
		u.run("helm uninstall moved --namespace elsewhere")
		require.Equal(t, installed, u.run(definition))
	})
}

func TestInstallationWithoutDefinitionsAcceptsHelmReleases(t *testing.T) {
	useCluster(t)
	withEachHelm(t, func(t *testing.T, u helmUser) {
		u.run("helm install" + currentChart)
		u.run("kubectl wait" + helmReleaseCRD + " --for condition=Established")
		u.run("kubectl apply --namespace tenant-demo -f deploy/examples/quickstart/tenant.yaml -f deploy/examples/quickstart/orders.yaml")
	})
}

func TestUpgradeHandlesImmutableFields(t *testing.T) {
	useCluster(t)
	withEachHelm(t, func(t *testing.T, u helmUser) {
		const fields = "kubectl get statefulset mintlog -o jsonpath={.spec.podManagementPolicy}/{..requests.storage}"
		const upgrade = "helm upgrade" + currentChart + " --reuse-values"
		u.run("helm install mintlog test/suites/chart/testdata/mintlog-0.1.0.tgz --set shape=all,victorialogs.url=http://logs:9428,all.storage.size=7.5Gi")
		u.run(upgrade)
		require.Equal(t, "OrderedReady/7680Mi", u.run(fields))

		u.fails(upgrade+" --set all.storage.size=20Gi", "kubectl patch pvc state-mintlog-0")
		require.NoError(t, emptyCluster().ApplyManifest(t.Context(), sandbox.Namespace, []byte(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: state-mintlog-0}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 30Gi}}}`)))
		u.run(upgrade + " --set all.storage.size=30Gi,all.podManagementPolicy=Parallel")
		require.Equal(t, "Parallel/7680Mi", u.run(fields))
		u.run("helm rollback mintlog")
		require.Equal(t, "OrderedReady/7680Mi", u.run(fields))
	})
}

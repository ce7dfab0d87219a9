package sandbox

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// chartsNamespace is where Cozystack has the charts of its applications.
const chartsNamespace = "cozy-system"

// StartFlux starts Flux's helm-controller. It deploys the HelmReleases whose labels are selected, with charts that LayChart
// lays.
func (s *Sandbox) StartFlux(ctx context.Context, selector string) error {
	if err := s.layFlux(ctx); err != nil {
		return fmt.Errorf("laying Flux's kinds: %w", err)
	}
	if err := os.MkdirAll(s.path("charts"), 0o700); err != nil {
		return err
	}
	charts := httptest.NewServer(http.FileServer(http.Dir(s.path("charts"))))
	s.OnStop(charts.Close)
	s.chartsURL = charts.URL + "/"
	health, err := process.FreeAddress()
	if err != nil {
		return err
	}
	_, err = s.start(ctx, "helm-controller", process.Options{
		Arguments:   []string{"--feature-gates=ExternalArtifact=true", "--watch-label-selector=" + selector, "--metrics-addr=0", "--health-addr=" + health},
		Environment: []string{"KUBECONFIG=" + s.Kubeconfig(helmController, 0), "RUNTIME_NAMESPACE=cozy-fluxcd"},
		Ready:       process.Answers(http.DefaultClient, "http://"+health+"/readyz"),
	})
	return err
}

// layFlux lays the whole definition of HelmReleases in the place of ours, and the kinds in which helm-controller looks for
// charts.
func (s *Sandbox) layFlux(ctx context.Context) error {
	module, err := exec.CommandContext(ctx, "go", "-C", filepath.Join(s.root, "test", "tools", "flux"), "mod", "download", "-json", "github.com/fluxcd/helm-controller").Output()
	if err != nil {
		return fmt.Errorf("go mod download: %w", err)
	}
	var downloaded struct{ Dir string }
	if err := json.Unmarshal(module, &downloaded); err != nil {
		return err
	}
	releases, err := os.ReadFile(filepath.Join(downloaded.Dir, "config", "crd", "bases", "helm.toolkit.fluxcd.io_helmreleases.yaml"))
	if err != nil {
		return err
	}
	if err := s.ApplyManifest(ctx, "", releases); err != nil {
		return err
	}
	for kind, resource := range map[string]string{"HelmChart": "helmcharts", "OCIRepository": "ocirepositories", "ExternalArtifact": "externalartifacts"} {
		if err := s.LayEngine(ctx, kind, schema.GroupVersionResource{Group: "source.toolkit.fluxcd.io", Version: "v1", Resource: resource}); err != nil {
			return err
		}
	}
	_, err = s.Apply(ctx, "", object{"apiVersion": "v1", "kind": "Namespace", "metadata": object{"name": chartsNamespace}})
	return err
}

// LayChart packs a folder as a version of a chart, and hands it to Flux as Cozystack does: by an ExternalArtifact.
func (s *Sandbox) LayChart(ctx context.Context, name, folder, version string) error {
	folder, err := filepath.Abs(folder) // commands run in this module's folder
	if err != nil {
		return err
	}
	if _, err := s.Output(ctx, ClusterAdmin, "helm", "package", folder, "--version", version, "--destination", s.path("charts", name, version)); err != nil {
		return err
	}
	packed, _ := filepath.Glob(s.path("charts", name, version, "*.tgz")) // the pattern is well formed: no error
	if len(packed) != 1 {
		return errors.New("helm packed no chart")
	}
	chart, err := os.ReadFile(packed[0])
	if err != nil {
		return err
	}
	path := name + "/" + version + "/" + filepath.Base(packed[0])
	_, err = s.Apply(ctx, chartsNamespace, object{
		"apiVersion": "source.toolkit.fluxcd.io/v1", "kind": "ExternalArtifact", "metadata": object{"name": name},
		"status": object{"artifact": object{
			"path": path, "url": s.chartsURL + path, "revision": version,
			"digest": fmt.Sprintf("sha256:%x", sha256.Sum256(chart)), "lastUpdateTime": "2026-01-01T00:00:00Z",
		}},
	})
	return err
}

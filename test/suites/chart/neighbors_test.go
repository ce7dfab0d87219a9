package chart

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestInstallThroughFlux(t *testing.T) {
	useCluster(t)
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	kubectl := func(line string) string {
		out, err := s.Output(t.Context(), admin, "kubectl", strings.Fields(line+" -n "+sandbox.Namespace)...)
		require.NoError(t, err)
		return out
	}
	kubectl("delete crds --all")
	require.NoError(t, s.StartFlux(t.Context(), ""))
	require.NoError(t, s.LayChart(t.Context(), "mintlog", chartFolder(), "1.0.0"))

	guide, err := os.ReadFile(filepath.Join(s.Root(), "docs", "guides", "install-with-gitops.md"))
	require.NoError(t, err)
	var release map[string]any
	require.NoError(t, yaml.Unmarshal(regexp.MustCompile("apiVersion: helm.toolkit.fluxcd.io[^`]*").Find(guide), &release))
	// The sandbox has no source-controller to fetch the chart, and no kubelet to make its pods ready.
	spec := release["spec"].(map[string]any)
	delete(spec, "chart")
	spec["chartRef"] = map[string]any{"kind": "ExternalArtifact", "name": "mintlog", "namespace": "cozy-system"}
	spec["install"] = map[string]any{"disableWait": true}
	require.NoError(t, unstructured.SetNestedField(spec, true, "values", "definitions", "mariadb"))
	_, err = s.Apply(t.Context(), sandbox.Namespace, release)
	require.NoError(t, err)

	var released string
	wait.True(t, func() bool {
		released = kubectl(`get helmrelease mintlog -o jsonpath={.status.conditions[?(@.type=="Released")]}`)
		return released != ""
	})
	require.Contains(t, released, "InstallSucceeded")
	assert.Contains(t, kubectl("get applicationdefinitions -o name"), "mariadb")
}

func TestCertManagerCAKeepsItsKey(t *testing.T) {
	_, ca, _ := strings.Cut(string(render(t, "--set", "tls.source=certManager")), "isCA: true")
	ca, _, _ = strings.Cut(ca, "\n---")
	assert.Contains(t, ca, "rotationPolicy: Never")
}

func TestStreamPortForServiceMeshes(t *testing.T) {
	rendered := string(render(t, "--set", "mode=parts,podAnnotations.team=platform"))
	assert.Contains(t, rendered, "appProtocol: tcp")
	assert.Equal(t, 2, strings.Count(rendered, "config.linkerd.io/opaque-ports"), "on the stream's Service and pod only")
	assert.Contains(t, rendered, `{"config.linkerd.io/opaque-ports":"4222","team":"platform"}`)
}

func TestChartWithoutIngest(t *testing.T) {
	t.Run("with an external stream", func(t *testing.T) {
		var names []string
		for _, w := range workloads(t, render(t, "--set", "ingest.source=none,stream.url=nats://nats:4222,victorialogs.url=http://logs:9428")) {
			names = append(names, w.name)
		}
		assert.Contains(t, names, "mintlog-projector")
		assert.NotContains(t, names, "mintlog-ingest")
	})
	for _, mode := range []string{"all", "parts"} {
		t.Run("refused in mode "+mode+" without one", func(t *testing.T) {
			_, err := tryRender(t, "--set", "ingest.source=none,mode="+mode)
			assert.ErrorContains(t, err, "requires mode parts and stream.url")
		})
	}
}

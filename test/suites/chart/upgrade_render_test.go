package chart

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"
)

func TestRenderWarnsOfOmittedCRDs(t *testing.T) {
	omitted := regexp.MustCompile(`\((crds\.\w+)\)`)
	for name, c := range map[string]struct{ arguments, want string }{
		"default values":     {"", "crds.applicationDefinitions crds.helmReleases"},
		"one decided":        {"--set crds.applicationDefinitions=true", "crds.helmReleases"},
		"both decided":       {"--set crds.applicationDefinitions=true,crds.helmReleases=false", ""},
		"Flux and Cozystack": {"--api-versions source.toolkit.fluxcd.io/v1 --api-versions apps.cozystack.io/v1alpha1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, warning, warns := strings.Cut(string(render(t, strings.Fields(c.arguments)...)), "name: mintlog-warning-crds-omitted")
			warning, _, _ = strings.Cut(warning, "\n---")
			var named []string
			for _, match := range omitted.FindAllStringSubmatch(warning, -1) {
				named = append(named, match[1])
			}
			assert.Equal(t, c.want, strings.Join(named, " "))
			assert.Equal(t, c.want != "", warns)
		})
	}
}

func TestServiceMonitorNamespaceLabels(t *testing.T) {
	rendered := render(t, "--show-only", "templates/monitoring.yaml", "--set", "serviceMonitor.enabled=true")
	var monitor struct {
		Spec struct {
			Endpoints []struct {
				HonorLabels       bool
				MetricRelabelings []struct {
					SourceLabels       []string
					Regex, TargetLabel string
				}
			}
		}
	}
	require.NoError(t, yaml.Unmarshal(rendered[bytes.Index(rendered, []byte("apiVersion: monitoring.coreos.com")):], &monitor))
	endpoint := monitor.Spec.Endpoints[0]
	assert.True(t, endpoint.HonorLabels)
	require.Len(t, endpoint.MetricRelabelings, 1)
	rule := endpoint.MetricRelabelings[0]
	assert.Equal(t, "exported_namespace", rule.TargetLabel)
	assert.Equal(t, []string{"credential", "namespace"}, rule.SourceLabels)
	pattern := regexp.MustCompile("^(?:" + rule.Regex + ")$") // as Prometheus anchors it
	assert.Equal(t, "shop", pattern.ReplaceAllString("orders.blue;shop", "$1"))
	assert.False(t, pattern.MatchString(";mintlog"), "a series without a credential never had the label")
}

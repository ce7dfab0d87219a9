package chart

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

func TestIncompleteChartNamesTheMissingFile(t *testing.T) {
	chart := t.TempDir()
	require.NoError(t, os.CopyFS(chart, os.DirFS(chartFolder())))
	require.NoError(t, os.Remove(filepath.Join(chart, "files", "rbac.yaml")))
	out, err := runOffline(t, "helm", "template", "mintlog", chart)
	require.Error(t, err)
	require.Contains(t, out, "files/rbac.yaml is missing or empty")
}

func TestEveryDefinitionInstallsExceptOnCozystack(t *testing.T) {
	useCluster(t)
	text, err := os.ReadFile(filepath.Join(chartFolder(), "values.yaml"))
	require.NoError(t, err)
	var values struct{ Definitions map[string]bool }
	require.NoError(t, yaml.Unmarshal(text, &values))
	files, err := filepath.Glob("../../../deploy/definitions/*.yaml")
	require.NoError(t, err)
	require.Len(t, values.Definitions, len(files))
	var all []string
	for name := range values.Definitions {
		all = append(all, "definitions."+name+"=true")
		_, err := tryRender(t, "--set", "definitions."+name+"=true", "--api-versions", "apps.cozystack.io/v1alpha1")
		assert.ErrorContains(t, err, "definitions."+name+" must be false on Cozystack")
	}
	accepted := 0
	manifest := render(t, "--show-only", "templates/definitions.yaml", "--set", strings.Join(all, ","))
	require.NoError(t, documents(manifest, func(_ metav1.TypeMeta, document []byte) error {
		renamed := strings.Replace(string(document), "\n  name: ", "\n  name: copy-", 1) // the sandbox has a definition named postgres
		assert.Empty(t, warned(t, []byte(renamed)))
		accepted++
		return nil
	}))
	require.Equal(t, len(files), accepted)
}

func TestNetworkPolicyPeers(t *testing.T) {
	const api = `networkPolicies.enabled=true,networkPolicies.apiFrom=[{"podSelector":{"matchLabels":{"app":"agent"}}}]`
	const audit = `networkPolicies.auditFrom=[{"podSelector":{"matchLabels":{"app":"shipper"}}}]`
	webhook := []string{"--values", shapes(t)["small-webhook"], "--set-json", "networkPolicies.apiServers=[]," + api}
	_, err := tryRender(t, webhook...)
	require.ErrorContains(t, err, "networkPolicies.auditFrom must name")

	admitted := map[string]string{}
	manifest := render(t, append(webhook, "--set-json", audit, "--show-only", "templates/networkpolicies.yaml")...)
	require.NoError(t, documents(manifest, func(_ metav1.TypeMeta, document []byte) error {
		var policy networkingv1.NetworkPolicy
		require.NoError(t, unmarshal(document, &policy))
		for _, rule := range policy.Spec.Ingress {
			if port := rule.Ports[0].Port.String(); port != "metrics" {
				require.Len(t, rule.From, 1)
				admitted[port] = rule.From[0].PodSelector.MatchLabels["app"]
			}
		}
		return nil
	}))
	require.Equal(t, map[string]string{"api": "agent", "audit": "shipper"}, admitted)
}

func TestHostNetworkAppliesOnlyToTheAPI(t *testing.T) {
	for shape, serving := range map[string]string{"small-webhook": "mintlog", "webhook": "mintlog-mint"} {
		for _, w := range workloads(t, render(t, "--values", shapes(t)[shape], "--set", "hostNetwork=true,mint.port=10260")) {
			require.Equal(t, w.name == serving, w.pod.HostNetwork, w.name)
			if w.name == serving {
				assert.Equal(t, corev1.DNSClusterFirstWithHostNet, w.pod.DNSPolicy)
				assert.Contains(t, w.pod.Containers[0].Args, "--secure-port=10260")
				assert.Contains(t, w.pod.Containers[0].Ports, corev1.ContainerPort{Name: "api", ContainerPort: 10260})
			}
		}
	}
	_, err := tryRender(t, "--set", "hostNetwork=true")
	require.ErrorContains(t, err, "mint.port must not be 6443")
}

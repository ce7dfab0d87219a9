package chart

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestThePageLiesWithTheDashboardAndHasNoRightsAndNoWayOut(t *testing.T) {
	set := "page.enabled=true,page.namespace=cozy-dashboard,page.host=dashboard.example.org,page.ingress.enabled=true,page.httpRoute.parentRefs[0].name=dashboard"
	for name, values := range shapes(t) {
		text := render(t, "--values", values, "--set", set, "--show-only", "templates/page.yaml")
		var kinds []string
		require.NoError(t, documents(text, func(kind metav1.TypeMeta, document []byte) error {
			kinds = append(kinds, kind.Kind)
			var object struct {
				Metadata metav1.ObjectMeta `json:"metadata"`
				Spec     any               `json:"spec"`
				metav1.TypeMeta
			}
			require.NoError(t, unmarshal(document, &object))
			assert.Equal(t, "cozy-dashboard", object.Metadata.Namespace, "%s %s", name, kind.Kind)
			if kind.Kind == "HTTPRoute" {
				assert.Equal(t, map[string]any{
					"parentRefs": []any{map[string]any{"name": "dashboard"}},
					"hostnames":  []any{"dashboard.example.org"},
					"rules": []any{map[string]any{
						"matches":     []any{map[string]any{"path": map[string]any{"type": "PathPrefix", "value": "/credentials"}}},
						"backendRefs": []any{map[string]any{"name": "mintlog-page", "port": 80.0}},
					}},
				}, object.Spec, name)
			}
			if kind.Kind == "NetworkPolicy" {
				var p networkingv1.NetworkPolicy
				require.NoError(t, unmarshal(document, &p))
				assert.Contains(t, p.Spec.PolicyTypes, networkingv1.PolicyTypeEgress, name)
				assert.Empty(t, p.Spec.Egress, name)
			}
			return nil
		}))
		assert.ElementsMatch(t, []string{"Deployment", "Service", "NetworkPolicy", "Ingress", "HTTPRoute"}, kinds, name)
		pod := workloads(t, text)[0].pod
		assert.False(t, *pod.AutomountServiceAccountToken, name)
		assert.Empty(t, pod.Volumes, name)
	}
}

package chart

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

func TestStreamServerRoles(t *testing.T) {
	for set, c := range map[string]struct {
		flags  map[string]string // of each StatefulSet
		serves string
	}{
		"stream.servers=1":                    {map[string]string{"mintlog": ""}, "mintlog"},
		"stream.servers=3":                    {map[string]string{"mintlog-stream": "--routes"}, "mintlog-stream"},
		"stream.servers=3,stream.moving=true": {map[string]string{"mintlog": "--hand-over", "mintlog-stream": "--routes --move-from"}, "mintlog-stream"},
		"stream.servers=1,stream.moving=true": {map[string]string{"mintlog": "--move-from", "mintlog-stream": "--routes --hand-over"}, "mintlog"},
	} {
		t.Run(set, func(t *testing.T) {
			manifest := render(t, "--set", withArchive+",networkPolicies.enabled=true,networkPolicies.apiServers={10.0.0.1/32},"+set)
			service := renderedObjects[corev1.Service](t, manifest, "Service", "mintlog-stream")
			service = slices.DeleteFunc(service, func(s corev1.Service) bool { return s.Name != "mintlog-stream" })
			policy := renderedObjects[networkingv1.NetworkPolicy](t, manifest, "NetworkPolicy", "mintlog-built-in-stream")[0].Spec
			flags := map[string]string{}
			for _, server := range renderedObjects[appsv1.StatefulSet](t, manifest, "StatefulSet", "mintlog") {
				pod := server.Spec.Template
				var found []string
				for _, argument := range pod.Spec.Containers[0].Args {
					if flag, _, _ := strings.Cut(argument, "="); slices.Contains([]string{"--routes", "--move-from", "--hand-over"}, flag) {
						found = append(found, flag)
					}
				}
				flags[server.Name] = strings.Join(found, " ")
				hasPeers := len(found) > 0
				assert.Equal(t, server.Name == c.serves, labels.SelectorFromSet(service[0].Spec.Selector).Matches(labels.Set(pod.Labels)), server.Name)
				assert.Equal(t, hasPeers, pod.Spec.Containers[0].ReadinessProbe != nil)
				assert.Equal(t, hasPeers, slices.Contains(mountedSecrets(pod.Spec), "stream-peer"))
				assert.True(t, selects(t, &policy.PodSelector, pod.Labels))
				assert.Equal(t, hasPeers, selects(t, policy.Ingress[len(policy.Ingress)-1].From[0].PodSelector, pod.Labels))
			}
			assert.Equal(t, c.flags, flags)
		})
	}
}

func selects(t *testing.T, selector *metav1.LabelSelector, pod map[string]string) bool {
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	require.NoError(t, err)
	return parsed.Matches(labels.Set(pod))
}

func TestStreamServerValues(t *testing.T) {
	for set, message := range map[string]string{
		"mode=parts,stream.servers=2": "servers",
		"stream.servers=3":            "requires mode parts",
		"stream.moving=true":          "requires mode parts and the built-in stream",
	} {
		_, err := tryRender(t, "--set", set)
		assert.ErrorContains(t, err, message)
	}
}

func TestUpgradeKeepsTheStreamUntilItHasMoved(t *testing.T) {
	useCluster(t)
	withEachHelm(t, func(t *testing.T, u helmUser) {
		const upgrade = "helm upgrade" + currentChart + " --reuse-values --set "
		const refusal = "before its streams have been moved"
		reportReady := func(name, updateRevision string) { // this cluster has no controllers
			u.run("kubectl patch statefulset " + name + ` --subresource status --type merge --patch {"status":{"replicas":1,"readyReplicas":1,"currentRevision":"a","updateRevision":"` + updateRevision + `"}}`)
		}
		u.run("kubectl delete serviceaccounts --all") // the sandbox has created those of mode parts
		u.run("helm install mintlog test/suites/chart/testdata/mintlog-0.5.0.tgz --set mode=parts")
		u.fails(upgrade+"stream.servers=3", refusal)
		u.run(upgrade + "stream.servers=3,stream.moving=true")
		u.fails(upgrade+"stream.moving=false", refusal)
		reportReady("mintlog-stream", "a")
		u.run(upgrade + "stream.moving=false")

		u.fails(upgrade+"stream.servers=1", refusal)
		u.fails(upgrade+"stream.servers=1,mode=all", refusal)
		u.run(upgrade + "stream.servers=1,stream.moving=true")
		reportReady("mintlog", "b")
		u.fails(upgrade+"stream.moving=false", refusal)
		reportReady("mintlog", "a")
		u.run(upgrade + "stream.moving=false")
		u.run("helm rollback mintlog 1")
		assert.Equal(t, "statefulset.apps/mintlog", strings.TrimSpace(u.run("kubectl get statefulsets -o name")))
	})
}

func TestReplicasSpreadWithinARevision(t *testing.T) {
	for _, deployment := range renderedObjects[appsv1.Deployment](t, render(t, "--set", withArchive), "Deployment", "mintlog") {
		constraint := deployment.Spec.Template.Spec.TopologySpreadConstraints[0]
		assert.Equal(t, []string{"pod-template-hash"}, constraint.MatchLabelKeys, deployment.Name)
		assert.Equal(t, corev1.ScheduleAnyway, constraint.WhenUnsatisfiable, "%s must fit on one node", deployment.Name)
	}
}

package doctor

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
)

func replica(component, revision, node string) corev1.Pod {
	return corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "mintlog", Name: component + "-on-" + node, Labels: map[string]string{
			"app.kubernetes.io/component": component, "pod-template-hash": revision,
		}},
		Spec:   corev1.PodSpec{NodeName: node},
		Status: corev1.PodStatus{Phase: corev1.PodRunning},
	}
}

func TestStuckPods(t *testing.T) {
	deleted := func(due time.Duration, reason string) []corev1.Pod {
		pod := replica("stream", "", "worker-2")
		pod.DeletionTimestamp = new(metav1.NewTime(now.Add(due)))
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady}, {Type: corev1.DisruptionTarget, Reason: reason}}
		return []corev1.Pod{pod}
	}
	t.Run("not ready", func(t *testing.T) {
		expect(t, doctor.lookAtPods(t.Context(), &cluster{pods: []corev1.Pod{replica("mint", "a", "worker-2")}}), Fail, "on the node worker-2", "node-failure.md")
	})
	t.Run("not scheduled", func(t *testing.T) {
		pod := replica("stream", "", "")
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Message: "0/2 nodes are available"}}
		expect(t, []Finding{unreadyPod(pod)}, Fail, "0/2 nodes are available")
	})
	t.Run("past its grace period", func(t *testing.T) {
		expect(t, doctor.lookAtPods(t.Context(), &cluster{pods: deleted(-time.Hour, "")}), Warn, "stuck terminating on the node worker-2")
	})
	t.Run("evicted from an unreachable node", func(t *testing.T) {
		expect(t, judgeStuckPods(deleted(time.Minute, "DeletionByTaintManager"), now), Warn, "worker-2")
	})
	t.Run("terminating normally", func(t *testing.T) {
		assert.Empty(t, judgeStuckPods(deleted(-time.Second, "EvictionByEvictionAPI"), now))
	})
}

func TestSharedNodes(t *testing.T) {
	node := func(name string, effects ...corev1.TaintEffect) runtime.Object {
		n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
		for _, effect := range effects {
			n.Spec.Taints = append(n.Spec.Taints, corev1.Taint{Effect: effect})
		}
		return n
	}
	two := []runtime.Object{node("a"), node("b", corev1.TaintEffectPreferNoSchedule)}
	together := []corev1.Pod{replica("mint", "new", "a"), replica("mint", "new", "a")}
	terminating, evicted := replica("mint", "new", "b"), replica("mint", "new", "b")
	terminating.DeletionTimestamp, evicted.Status.Phase = new(metav1.Now()), corev1.PodFailed
	for name, c := range map[string]struct {
		pods  []corev1.Pod
		nodes []runtime.Object // nil: listing them is forbidden
		warns bool
	}{
		"together":                   {together, two, true},
		"the others are going":       {append([]corev1.Pod{terminating, evicted}, together...), two, true},
		"nodes cannot be listed":     {together, nil, true},
		"one schedulable node":       {together, []runtime.Object{node("a"), node("b", corev1.TaintEffectNoSchedule)}, false},
		"spread":                     {append([]corev1.Pod{replica("mint", "new", "b")}, together...), two, false},
		"two revisions":              {[]corev1.Pod{replica("mint", "old", "a"), replica("mint", "new", "a")}, two, false},
		"two components":             {[]corev1.Pod{replica("mint", "new", "a"), replica("projector", "new", "a")}, two, false},
		"pods of Jobs, not replicas": {[]corev1.Pod{replica("certificates", "", "a"), replica("certificates", "", "a")}, two, false},
	} {
		t.Run(name, func(t *testing.T) {
			client := fake.NewClientset(c.nodes...)
			client.PrependReactor("list", "nodes", func(clienttesting.Action) (bool, runtime.Object, error) {
				return c.nodes == nil, nil, errors.New("forbidden")
			})
			findings := (&Doctor{client: client}).checkSharedNodes(t.Context(), c.pods)
			if c.warns {
				expect(t, findings, Warn, "all 2 replicas of mintlog-mint run on the node a", "delete pod mint-on-a")
			} else {
				assert.Empty(t, findings)
			}
		})
	}
}

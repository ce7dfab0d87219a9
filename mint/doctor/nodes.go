package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const nodeRunbook = "if the node is down, follow docs/guides/recover-from-a-node-failure.md"

// terminationSlack is how long after its grace period a pod may still be listed.
const terminationSlack = 30 * time.Second

func podCondition(pod corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	for _, condition := range pod.Status.Conditions {
		if condition.Type == kind {
			return condition
		}
	}
	return corev1.PodCondition{}
}

// unreadyPod says where a pod is, or why it is nowhere.
func unreadyPod(pod corev1.Pod) Finding {
	finding := fail(fmt.Sprintf("kubectl --namespace %s describe pod %s", pod.Namespace, pod.Name), "the pod %s is not ready (%s)", pod.Name, pod.Status.Phase)
	if pod.Spec.NodeName != "" {
		finding.Seen += " on the node " + pod.Spec.NodeName
		finding.Mend += "; " + nodeRunbook
	} else if reason := podCondition(pod, corev1.PodScheduled).Message; reason != "" {
		finding.Seen += ": " + reason
	}
	return finding
}

// judgeStuckPods reports pods whose deletion no kubelet confirms. A StatefulSet does not replace such a pod.
func judgeStuckPods(pods []corev1.Pod, now time.Time) (findings []Finding) {
	for _, pod := range pods {
		if pod.DeletionTimestamp == nil {
			continue
		}
		isOverdue := now.Sub(pod.DeletionTimestamp.Time) > terminationSlack
		isEvictedByTaint := podCondition(pod, corev1.DisruptionTarget).Reason == "DeletionByTaintManager"
		if isOverdue || isEvictedByTaint {
			findings = append(findings, warn(nodeRunbook, "the pod %s is stuck terminating on the node %s", pod.Name, pod.Spec.NodeName))
		}
	}
	return findings
}

// checkSharedNodes stays silent if the replicas have no other node to go to.
func (d *Doctor) checkSharedNodes(ctx context.Context, pods []corev1.Pod) []Finding {
	findings := judgeSharedNodes(pods)
	if len(findings) == 0 {
		return nil
	}
	nodes, err := d.client.CoreV1().Nodes().List(ctx, metav1.ListOptions{ResourceVersion: "0"})
	if err == nil && countSchedulable(nodes.Items) < 2 {
		return nil
	}
	return findings
}

func countSchedulable(nodes []corev1.Node) (count int) {
	repels := func(taint corev1.Taint) bool { return taint.Effect != corev1.TaintEffectPreferNoSchedule }
	for _, node := range nodes {
		if !slices.ContainsFunc(node.Spec.Taints, repels) { // a node that is cordoned or down is tainted too
			count++
		}
	}
	return count
}

// judgeSharedNodes reports each Deployment whose replicas all run on one node.
func judgeSharedNodes(pods []corev1.Pod) (findings []Finding) {
	replicas := map[string][]corev1.Pod{}
	for _, pod := range pods {
		revision := pod.Labels["pod-template-hash"] // during a rollout, an old and a new pod may share a node
		if revision != "" && pod.Status.Phase == corev1.PodRunning && pod.DeletionTimestamp == nil {
			key := pod.Labels["app.kubernetes.io/component"] + "-" + revision
			replicas[key] = append(replicas[key], pod)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(replicas)) {
		group, first := replicas[key], replicas[key][0]
		isSpread := slices.ContainsFunc(group, func(pod corev1.Pod) bool { return pod.Spec.NodeName != first.Spec.NodeName })
		if len(group) > 1 && !isSpread {
			findings = append(findings, warn(fmt.Sprintf("kubectl --namespace %s delete pod %s, so that it is scheduled again", first.Namespace, first.Name),
				"all %d replicas of mintlog-%s run on the node %s, and fail with it", len(group), first.Labels["app.kubernetes.io/component"], first.Spec.NodeName))
		}
	}
	return findings
}

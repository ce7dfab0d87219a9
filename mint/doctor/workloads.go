package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/mintlog/mintlog/internal/installation"
)

// A workload is one of the chart's Deployments, StatefulSets or DaemonSets.
type workload struct {
	kind, name     string
	desired, ready int32
	rejection      string // the latest reason why its controller could not create a pod
}

func (d *Doctor) readWorkloads(ctx context.Context, c *cluster) error {
	namespace := d.Identities.Namespace
	workloads, err := installation.In(d.client, namespace).Workloads(ctx)
	if err != nil {
		return err
	}
	var failures []corev1.Event // without permission to list Events, the missing pods are still reported
	if events, err := d.client.CoreV1().Events(namespace).List(ctx, metav1.ListOptions{FieldSelector: "reason=FailedCreate"}); err == nil {
		failures = events.Items
	}
	for _, w := range workloads {
		c.workloads = append(c.workloads, workload{w.Kind, w.Name, w.Desired, w.Ready, latestRejection(failures, w.Kind, w.Name)})
	}
	return nil
}

func latestRejection(failures []corev1.Event, kind, name string) string {
	slices.SortFunc(failures, func(a, b corev1.Event) int { return b.LastTimestamp.Compare(a.LastTimestamp.Time) })
	for _, e := range failures {
		object := e.InvolvedObject
		if object.Kind == kind && object.Name == name || kind == "Deployment" && object.Kind == "ReplicaSet" && strings.HasPrefix(object.Name, name+"-") {
			return e.Message
		}
	}
	return ""
}

// judgeWorkloads reports workloads that have fewer ready pods than desired. A pod that admission rejected appears in no list.
func (d *Doctor) judgeWorkloads(c *cluster) []Finding {
	var findings []Finding
	for _, w := range c.workloads {
		if w.ready >= w.desired {
			continue
		}
		finding := fail(fmt.Sprintf("kubectl --namespace %s describe %s %s", d.Identities.Namespace, strings.ToLower(w.kind), w.name),
			"%s %s has %d of %d pods ready", w.kind, w.name, w.ready, w.desired)
		if w.rejection != "" {
			finding.Seen += "; last rejection: " + w.rejection
		}
		if strings.Contains(w.rejection, "violates PodSecurity") {
			finding.Mend = fmt.Sprintf("kubectl label namespace %s pod-security.kubernetes.io/enforce=privileged --overwrite", d.Identities.Namespace)
		}
		findings = append(findings, finding)
	}
	return findings
}

// checkPods still checks the pods of a caller who is not allowed to list workloads.
func (d *Doctor) checkPods(ctx context.Context, c *cluster) []Finding {
	if err := c.the(listWorkloads); err != nil {
		return append(d.lookAtPods(ctx, c), unseen(err, listWorkloads))
	}
	findings := append(d.judgeWorkloads(c), d.checkMountedSecrets(ctx, c.pods)...)
	if len(findings) > 0 && len(c.pods) == 0 {
		return findings
	}
	return slices.Concat(findings, d.lookAtPods(ctx, c), d.checkSharedNodes(ctx, c.pods))
}

// checkMountedSecrets reports deleted Secrets that a running pod needs for its next start. It reads only their metadata.
func (d *Doctor) checkMountedSecrets(ctx context.Context, pods []corev1.Pod) []Finding {
	required := map[string]bool{}
	for _, pod := range pods {
		for _, volume := range pod.Spec.Volumes {
			if s := volume.Secret; s != nil && pod.Status.Phase == corev1.PodRunning && !ptr.Deref(s.Optional, false) {
				required[s.SecretName] = true
			}
		}
	}
	var missing []string
	for name := range required {
		secrets := d.metadata.Resource(corev1.SchemeGroupVersion.WithResource("secrets")).Namespace(d.Identities.Namespace)
		if _, err := secrets.Get(ctx, name, metav1.GetOptions{}); apierrors.IsNotFound(err) {
			missing = append(missing, name)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return []Finding{warn("restore them; for the stream's keys, follow docs/guides/recover-from-a-loss.md",
		"pods cannot start again, because Secrets that they mount are missing: %s", some(missing))}
}

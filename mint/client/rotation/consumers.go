package rotation

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// ownerOf derives a Deployment from the name of its ReplicaSet, which needs no further permission.
func ownerOf(pod *corev1.Pod) Workload {
	owner := metav1.GetControllerOf(pod)
	if owner == nil {
		return Workload{}
	}
	if name, ok := strings.CutSuffix(owner.Name, "-"+pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey]); ok && owner.Kind == "ReplicaSet" {
		return Workload{kind: "deployment", name: name}
	}
	kind := strings.ToLower(owner.Kind)
	if group, _, _ := strings.Cut(owner.APIVersion, "/"); group != "apps" && group != "batch" && group != "v1" {
		kind += "." + group // other groups have a StatefulSet too
	}
	return Workload{kind: kind, name: owner.Name}
}

func terminated(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// references reports whether a pod reads the keys that a switch writes from files that change, and whether it reads them at
// startup only.
func (o Options) references(spec *corev1.PodSpec) (mounted, pinned bool) {
	return o.referencesKeys(spec, o.data("-", "-"))
}

// readsOnlyPassword reports whether a pod would combine the new password with a username from elsewhere.
func (o Options) readsOnlyPassword(spec *corev1.PodSpec) bool {
	withUsername := o.data("-", "-")
	delete(withUsername, corev1.BasicAuthPasswordKey)
	mounted, pinned := o.referencesKeys(spec, withUsername)
	return !mounted && !pinned
}

func (o Options) referencesKeys(spec *corev1.PodSpec, written map[string][]byte) (mounted, pinned bool) {
	projects := func(name string, items []corev1.KeyToPath) bool {
		return name == o.Secret && (len(items) == 0 || slices.ContainsFunc(items, func(i corev1.KeyToPath) bool { return written[i.Key] != nil }))
	}
	volumes := map[string]bool{}
	for _, v := range spec.Volumes {
		volumes[v.Name] = v.Secret != nil && projects(v.Secret.SecretName, v.Secret.Items) ||
			v.Projected != nil && slices.ContainsFunc(v.Projected.Sources, func(p corev1.VolumeProjection) bool {
				return p.Secret != nil && projects(p.Secret.Name, p.Secret.Items)
			})
	}
	containers := slices.Concat(spec.InitContainers, spec.Containers)
	for _, c := range spec.EphemeralContainers {
		containers = append(containers, corev1.Container(c.EphemeralContainerCommon))
	}
	for _, c := range containers {
		for _, e := range c.Env {
			if from := e.ValueFrom; from != nil && from.SecretKeyRef != nil {
				pinned = pinned || from.SecretKeyRef.Name == o.Secret && written[from.SecretKeyRef.Key] != nil
			}
		}
		for _, e := range c.EnvFrom {
			pinned = pinned || e.SecretRef != nil && e.SecretRef.Name == o.Secret
		}
		for _, m := range c.VolumeMounts {
			mounted = mounted || volumes[m.Name] && m.SubPath+m.SubPathExpr == ""
			pinned = pinned || volumes[m.Name] && m.SubPath+m.SubPathExpr != ""
		}
	}
	return mounted, pinned
}

// listPods returns the pods that have not terminated, except the one that runs this switch.
func (s *switcher) listPods(ctx context.Context) ([]planner.Pod, error) {
	list, err := s.pods.List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	hostname, _ := os.Hostname()
	var pods []planner.Pod
	for i := range list.Items {
		pod := &list.Items[i]
		runsThisSwitch := ownerOf(pod).kind == "job" && pod.Name == hostname
		if !terminated(pod) && !runsThisSwitch {
			pods = append(pods, s.podOf(pod))
		}
	}
	return pods, nil
}

func (o Options) podOf(pod *corev1.Pod) planner.Pod {
	p := planner.Pod{Name: pod.Name, Token: pod.Annotations[o.restartAnnotation()], Terminating: pod.DeletionTimestamp != nil, Started: pod.CreationTimestamp.Time}
	if owner := ownerOf(pod); owner != (Workload{}) {
		p.Owner, p.Restartable = owner.String(), owner.restartable()
	}
	p.Declared = annotation.Lists(pod.Annotations[annotation.KeepsNoLogin], o.Secret)
	rejected := false
	for _, c := range pod.Status.Conditions {
		if c.Type != corev1.PodScheduled {
			continue
		}
		if rejected = c.Status == corev1.ConditionFalse; !rejected && c.LastTransitionTime.After(p.Started) {
			p.Started = c.LastTransitionTime.Time
		}
	}
	// The new pod of a controller counts as started until the scheduler rejects it.
	p.Unscheduled = pod.Spec.NodeName == "" && pod.Status.Phase == corev1.PodPending && (rejected || p.Owner == "")
	mounted, pinned := o.references(&pod.Spec)
	switch {
	case pinned && !mounted:
		p.Access, p.LastRead = planner.Pinned, lastStart(pod, p.Started)
	case pinned:
		p.Access = planner.Pinned
	case mounted:
		p.Access = planner.Mounted
	}
	p.OnlyPassword = p.Access != planner.NoAccess && o.readsOnlyPassword(&pod.Spec)
	return p
}

// lastStart returns when the pod last started a container, which reads the Secret again, or zero if one is about to start.
func lastStart(pod *corev1.Pod, last time.Time) time.Time {
	if pod.Spec.NodeName != "" && pod.Status.Phase == corev1.PodPending {
		return time.Time{}
	}
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses, pod.Status.EphemeralContainerStatuses) {
		switch running := c.State.Running; {
		case c.State.Waiting != nil:
			return time.Time{}
		case running != nil && running.StartedAt.After(last):
			last = running.StartedAt.Time
		}
	}
	return last
}

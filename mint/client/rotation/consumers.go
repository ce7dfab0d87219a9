package rotation

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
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

// withoutEndedContainers returns a pod without the containers that will not run again. They hold no login, even if a sidecar
// keeps the pod running. Init containers stay, because they may have passed it on.
func withoutEndedContainers(pod *corev1.Pod) *corev1.PodTemplateSpec {
	hasEnded := func(c corev1.Container) bool {
		i := slices.IndexFunc(pod.Status.ContainerStatuses, func(status corev1.ContainerStatus) bool { return status.Name == c.Name })
		if i < 0 || c.RestartPolicy != nil || pod.Status.ContainerStatuses[i].State.Terminated == nil {
			return false
		}
		if pod.Spec.RestartPolicy == corev1.RestartPolicyOnFailure {
			return pod.Status.ContainerStatuses[i].State.Terminated.ExitCode == 0
		}
		return pod.Spec.RestartPolicy == corev1.RestartPolicyNever
	}
	running := &corev1.PodTemplateSpec{ObjectMeta: pod.ObjectMeta, Spec: pod.Spec}
	running.Spec.Containers = slices.DeleteFunc(slices.Clone(pod.Spec.Containers), hasEnded)
	return running
}

// noteAddresses remembers where a client ran. A pod in its node's network has the address of other clients too.
func (s *switcher) noteAddresses(pod *corev1.Pod) {
	if pod.Spec.HostNetwork {
		return
	}
	s.podAddresses[pod.UID] = nil
	for _, address := range pod.Status.PodIPs {
		s.podAddresses[pod.UID] = append(s.podAddresses[pod.UID], address.IP)
	}
}

// endedPodAddresses returns the addresses of the clients that this run has seen end, unless another pod has them now.
func (s *switcher) endedPodAddresses(seen *observation) sets.Set[string] {
	ended := sets.New[string]()
	for _, addresses := range s.podAddresses {
		ended.Insert(addresses...)
	}
	return ended.Difference(seen.podAddresses)
}

// noteReads adds the keys that a pod spec reads from the target Secret.
func (seen *observation) noteReads(spec *corev1.PodSpec) {
	for _, read := range consumer.ReadsBySecret(consumer.References(spec))[seen.secret.Name] {
		seen.readKeys.Insert(read.Key)
	}
}

// listPodsAt returns the pods that existed at a version of the Secret, which timestamps in whole seconds cannot tell. It
// returns nil unless that version lies between an earlier list of pods and the present, as it does if both share an etcd.
func (s *switcher) listPodsAt(ctx context.Context, version, earlierList string) sets.Set[types.UID] {
	if order, err := resourceversion.CompareResourceVersion(earlierList, version); err != nil || order >= 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	list, err := s.pods.List(ctx, metav1.ListOptions{ResourceVersion: version, ResourceVersionMatch: metav1.ResourceVersionMatchExact})
	if err != nil {
		return nil
	}
	existing := sets.New[types.UID]()
	for i := range list.Items {
		existing.Insert(list.Items[i].UID)
	}
	return existing
}

// observePods adds the pods that have not terminated, except the one that runs this switch.
func (s *switcher) observePods(ctx context.Context, seen *observation) error {
	list, err := s.pods.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	seen.podsVersion = list.ResourceVersion
	hostname, _ := os.Hostname()
	for i := range list.Items {
		pod := &list.Items[i]
		runsThisSwitch := ownerOf(pod).kind == "job" && pod.Name == hostname
		if !terminated(pod) && !runsThisSwitch {
			seen.noteReads(&pod.Spec)
			p := s.podOf(pod, seen.layout)
			p.AfterWrite = s.podsAtWrite != nil && !s.podsAtWrite.Has(pod.UID)
			seen.Pods = append(seen.Pods, p)
			for _, address := range pod.Status.PodIPs {
				seen.podAddresses.Insert(address.IP)
			}
			if p.Access != planner.NoAccess {
				s.noteAddresses(pod)
			}
		}
	}
	return nil
}

func (o Options) podOf(pod *corev1.Pod, target layout) planner.Pod {
	p := planner.Pod{Name: pod.Name, Token: pod.Annotations[restartAnnotation(o.Secret)], Terminating: pod.DeletionTimestamp != nil, Started: pod.CreationTimestamp.Time}
	if owner := ownerOf(pod); owner != (Workload{}) {
		p.Owner, p.Restartable = owner.String(), owner.restartable()
	}
	p.Declared = annotation.Lists(pod.Annotations[annotation.KeepsNoLogin], o.Secret)
	p.Node = pod.Spec.NodeName
	rejected := false
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodReady {
			p.Ready = c.Status == corev1.ConditionTrue
		}
		if c.Type != corev1.PodScheduled {
			continue
		}
		if rejected = c.Status == corev1.ConditionFalse; !rejected && c.LastTransitionTime.After(p.Started) {
			p.Started = c.LastTransitionTime.Time
		}
	}
	// The new pod of a controller counts as started until the scheduler rejects it.
	p.Unscheduled = pod.Spec.NodeName == "" && pod.Status.Phase == corev1.PodPending && (rejected || p.Owner == "")
	use := o.podUsageOf(withoutEndedContainers(pod), target)
	switch {
	case use.Pinned && !use.Mounted:
		p.Access, p.LastRead = planner.Pinned, lastStart(pod, p.Started)
	case use.Pinned:
		p.Access = planner.Pinned
	case use.Mounted:
		p.Access = planner.Mounted
	}
	if p.Access != planner.NoAccess || p.Token != "" || slices.Contains(names(o.Restart), p.Owner) {
		p.Containers, p.OtherLogin = use.inspect(cmp.Or(p.Owner, p.String()), target)
	}
	p.OtherKeys, p.OtherTokens = use.OtherKeys, map[string]string{}
	for secret := range use.reads {
		if secret != o.Secret && p.Access == planner.NoAccess { // a client that has moved here keeps its former token
			p.OtherTokens[secret] = pod.Annotations[restartAnnotation(secret)]
		}
	}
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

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
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"k8s.io/apimachinery/pkg/util/sets"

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

// A read is one use of a Secret by a container.
type read struct {
	key      string // empty for all keys
	pinned   bool   // the value never changes in a running container
	optional *bool
}

// secretReads returns the reads of a pod, by Secret.
func secretReads(spec *corev1.PodSpec) map[string][]read {
	reads := map[string][]read{}
	mounts := map[string][]corev1.VolumeMount{}
	containers := slices.Concat(spec.InitContainers, spec.Containers)
	for _, c := range spec.EphemeralContainers {
		containers = append(containers, corev1.Container(c.EphemeralContainerCommon))
	}
	for _, c := range containers {
		for _, e := range c.Env {
			if e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil {
				ref := e.ValueFrom.SecretKeyRef
				reads[ref.Name] = append(reads[ref.Name], read{ref.Key, true, ref.Optional})
			}
		}
		for _, e := range c.EnvFrom {
			if e.SecretRef != nil {
				reads[e.SecretRef.Name] = append(reads[e.SecretRef.Name], read{pinned: true})
			}
		}
		for _, m := range c.VolumeMounts {
			mounts[m.Name] = append(mounts[m.Name], m)
		}
	}
	project := func(volume, secret string, items []corev1.KeyToPath, optional *bool) {
		if len(items) == 0 {
			items = []corev1.KeyToPath{{}}
		}
		for _, m := range mounts[volume] {
			for _, item := range items {
				reads[secret] = append(reads[secret], read{item.Key, m.SubPath+m.SubPathExpr != "", optional})
			}
		}
	}
	for _, v := range spec.Volumes {
		if v.Secret != nil {
			project(v.Name, v.Secret.SecretName, v.Secret.Items, v.Secret.Optional)
		} else if v.Projected != nil {
			for _, source := range v.Projected.Sources {
				if source.Secret != nil {
					project(v.Name, source.Secret.Name, source.Secret.Items, source.Secret.Optional)
				}
			}
		}
	}
	return reads
}

// A usage is how a pod reads the login.
type usage struct {
	mounted, pinned, username bool
	otherKeys                 []string
}

func (u usage) reads() bool { return u.mounted || u.pinned }

// onlyPassword reports whether the pod would combine the new password with a username from elsewhere.
func (u usage) onlyPassword() bool { return u.reads() && !u.username }

// usage counts a required key that is missing as part of the login, because a pod may have read it before its removal.
func (l layout) usage(reads []read) (u usage) {
	for _, r := range reads {
		held, exists := l[r.key]
		optional := r.key != "" && r.optional != nil && *r.optional
		if held.content == annotation.KeyUnrelated && (exists || optional) {
			u.otherKeys = append(u.otherKeys, r.key)
			continue
		}
		u.mounted, u.pinned = u.mounted || !r.pinned, u.pinned || r.pinned
		u.username = u.username || held.content != annotation.KeyPassword
	}
	return u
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
			p := s.podOf(pod, seen.keys)
			p.AfterWrite = s.podsAtWrite != nil && !s.podsAtWrite.Has(pod.UID)
			seen.Pods = append(seen.Pods, p)
		}
	}
	return nil
}

func (o Options) podOf(pod *corev1.Pod, keys layout) planner.Pod {
	p := planner.Pod{Name: pod.Name, Token: pod.Annotations[restartAnnotation(o.Secret)], Terminating: pod.DeletionTimestamp != nil, Started: pod.CreationTimestamp.Time}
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
	reads := secretReads(&pod.Spec)
	use := keys.usage(reads[o.Secret])
	switch {
	case use.pinned && !use.mounted:
		p.Access, p.LastRead = planner.Pinned, lastStart(pod, p.Started)
	case use.pinned:
		p.Access = planner.Pinned
	case use.mounted:
		p.Access = planner.Mounted
	}
	p.OnlyPassword, p.OtherKeys, p.OtherTokens = use.onlyPassword(), use.otherKeys, map[string]string{}
	for secret := range reads {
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

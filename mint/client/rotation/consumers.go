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

// A podUsage is how a pod, or a pod template, reads the target Secret.
type podUsage struct {
	consumer.Usage
	reads      map[string][]consumer.Read // by Secret
	otherLogin bool
}

func (o Options) usageOf(meta *metav1.ObjectMeta, spec *corev1.PodSpec, target layout) podUsage {
	use := podUsage{reads: consumer.ReadsBySecret(consumer.References(spec)), otherLogin: consumer.MayHaveOtherLogin(spec, o.Secret)}
	if annotation.Lists(meta.Annotations[annotation.ReadsLogin], o.Secret) {
		use.reads[o.Secret] = append(use.reads[o.Secret], consumer.Read{Key: consumer.AllKeys})
	}
	reads := use.reads[o.Secret]
	use.Usage = target.keys.Usage(reads)
	readsAllKeys := slices.ContainsFunc(reads, func(read consumer.Read) bool { return read.Key == consumer.AllKeys })
	if readsAllKeys && target.readConfigMap != nil && !target.namesUsername() {
		spec = consumer.WithConfigMaps(spec, target.readConfigMap)
	}
	for _, container := range consumer.FixedUsernames(spec, target.usernames) {
		if readsNoSingleKey(container, reads) {
			use.OnlyPassword = append(use.OnlyPassword, container)
		}
	}
	return use
}

// configMapData reads each ConfigMap once. That permission is optional, so any failure gives no data.
func (s *switcher) configMapData(ctx context.Context, name string) map[string]string {
	data, wasRead := s.configMapsRead[name]
	if wasRead {
		return data
	}
	if configMap, err := s.configMaps.Get(ctx, name, metav1.GetOptions{}); err == nil {
		data = configMap.Data
	}
	s.configMapsRead[name] = data
	return data
}

// readsNoSingleKey reports whether a container reads the Secret as a whole, or may read it through the API.
func readsNoSingleKey(container string, reads []consumer.Read) bool {
	hasAllKeys := func(read consumer.Read) bool {
		applies := read.Container == container || read.Container == "" // the annotation names no container
		return applies && read.Key == consumer.AllKeys
	}
	return len(reads) == 0 || slices.ContainsFunc(reads, hasAllKeys)
}

func (u podUsage) containers() planner.Containers {
	return planner.Containers{OnlyPassword: u.OnlyPassword, Unpaired: u.Unpaired}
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
	use := o.usageOf(&pod.ObjectMeta, &pod.Spec, target)
	switch {
	case use.Pinned && !use.Mounted:
		p.Access, p.LastRead = planner.Pinned, lastStart(pod, p.Started)
	case use.Pinned:
		p.Access = planner.Pinned
	case use.Mounted:
		p.Access = planner.Mounted
	}
	p.Containers, p.OtherLogin = use.containers(), use.otherLogin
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

package adopt

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/internal/annotation"
)

// podSpecPaths has every built-in kind that contains a pod spec.
var podSpecPaths = map[string]string{
	"Pod": "/spec", "PodTemplate": "/template/spec", "CronJob": "/spec/jobTemplate/spec/template/spec",
	"Deployment": "/spec/template/spec", "StatefulSet": "/spec/template/spec", "DaemonSet": "/spec/template/spec",
	"ReplicaSet": "/spec/template/spec", "ReplicationController": "/spec/template/spec", "Job": "/spec/template/spec",
}

// A reference is one use of a Secret in a pod spec.
type reference struct {
	secret   string
	namePath string              // JSON pointer to the Secret's name
	readers  map[string][]string // the keys that each container sees, or allKeys
}

func references(spec *corev1.PodSpec, root string) (found []reference) {
	type mount struct{ container, subPath string }
	mounts := map[string][]mount{} // by volume
	scan := func(path string, c corev1.Container) {
		for i, env := range c.Env {
			if env.ValueFrom != nil && env.ValueFrom.SecretKeyRef != nil {
				from, at := env.ValueFrom.SecretKeyRef, fmt.Sprintf("%s/env/%d/valueFrom/secretKeyRef", path, i)
				found = append(found, reference{from.Name, at + "/name", map[string][]string{c.Name: {from.Key}}})
			}
		}
		for i, from := range c.EnvFrom {
			if from.SecretRef != nil {
				found = append(found, reference{from.SecretRef.Name, fmt.Sprintf("%s/envFrom/%d/secretRef/name", path, i), map[string][]string{c.Name: {allKeys}}})
			}
		}
		for _, m := range c.VolumeMounts {
			mounts[m.Name] = append(mounts[m.Name], mount{c.Name, m.SubPath})
		}
	}
	for i, c := range spec.InitContainers {
		scan(fmt.Sprintf("%s/initContainers/%d", root, i), c)
	}
	for i, c := range spec.Containers {
		scan(fmt.Sprintf("%s/containers/%d", root, i), c)
	}
	for i, c := range spec.EphemeralContainers {
		scan(fmt.Sprintf("%s/ephemeralContainers/%d", root, i), corev1.Container(c.EphemeralContainerCommon))
	}
	for i, volume := range spec.Volumes {
		add := func(secret, at, nameField string, items []corev1.KeyToPath) {
			readers := map[string][]string{}
			for _, m := range mounts[volume.Name] {
				readers[m.container] = append(readers[m.container], mountedKeys(items, m.subPath)...)
			}
			found = append(found, reference{secret, at + "/" + nameField, readers})
		}
		if volume.Secret != nil {
			add(volume.Secret.SecretName, fmt.Sprintf("%s/volumes/%d/secret", root, i), "secretName", volume.Secret.Items)
		}
		if volume.Projected == nil {
			continue
		}
		for j, source := range volume.Projected.Sources {
			if source.Secret != nil {
				add(source.Secret.Name, fmt.Sprintf("%s/volumes/%d/projected/sources/%d/secret", root, i, j), "name", source.Secret.Items)
			}
		}
	}
	return found
}

// mountedKeys returns the keys that a mount of a Secret's volume shows.
func mountedKeys(items []corev1.KeyToPath, subPath string) (keys []string) {
	if len(items) == 0 && subPath == "" {
		return []string{allKeys}
	}
	if len(items) == 0 {
		return []string{subPath}
	}
	for _, item := range items {
		if subPath == "" || strings.HasPrefix(item.Path+"/", strings.TrimSuffix(subPath, "/")+"/") {
			keys = append(keys, item.Key)
		}
	}
	return keys
}

// A client is an object that runs pods now, or can start them later.
type client struct {
	*object
	root       *object // its topmost controller among the built-in kinds, or itself
	references []reference
	containers []corev1.Container
}

func (c client) reads(secret string) bool {
	return slices.ContainsFunc(c.references, func(r reference) bool { return r.secret == secret })
}

// keepsNoLogin reports whether the pods have the annotation for which switch ignores them.
func (c client) keepsNoLogin(secret string) bool {
	path := strings.TrimSuffix(podSpecPaths[c.GetKind()], "spec") + "metadata/annotations"
	declared := text(c.object, append(strings.Split(path, "/")[1:], annotation.KeepsNoLogin)...)
	return annotation.Lists(declared, secret)
}

func describe(o *object) string { return strings.ToLower(o.GetKind()) + "/" + o.GetName() }

// findClients omits what has ended, a Deployment's earlier revisions, and the database's own pods and Jobs.
func findClients(objects []*object, database types.UID) ([]client, error) {
	byUID := map[types.UID]*object{}
	for _, o := range objects {
		byUID[o.GetUID()] = o
	}
	var clients []client
	for _, o := range objects {
		path, hasPods := podSpecPaths[o.GetKind()]
		if !hasPods {
			continue
		}
		root, owner := o, metav1.GetControllerOf(o)
		for depth := 0; owner != nil && byUID[owner.UID] != nil && depth < 2; depth++ {
			root = byUID[owner.UID]
			owner = metav1.GetControllerOf(root)
		}
		ofDatabase := owner != nil && owner.UID == database
		oldRevision := o.GetKind() == "ReplicaSet" && root.GetKind() == "Deployment" && number(o, "spec", "replicas") == 0
		if ofDatabase || oldRevision || hasEnded(o) {
			continue
		}
		var spec corev1.PodSpec
		fields, _, _ := unstructured.NestedFieldNoCopy(o.Object, strings.Split(path, "/")[1:]...)
		if err := convert(fields, &spec); err != nil {
			return nil, fmt.Errorf("reading %s: %w", describe(o), err)
		}
		clients = append(clients, client{o, root, references(&spec, path), slices.Concat(spec.Containers, spec.InitContainers)})
	}
	slices.SortFunc(clients, func(a, b client) int { return strings.Compare(describe(a.object), describe(b.object)) })
	return clients, nil
}

func hasEnded(o *object) bool {
	switch o.GetKind() {
	case "Pod":
		return slices.Contains([]string{"Succeeded", "Failed"}, text(o, "status", "phase"))
	case "Job":
		return condition(o, "Complete")["status"] == "True" || condition(o, "Failed")["status"] == "True"
	}
	return false
}

func condition(o *object, name string) map[string]any {
	conditions, _, _ := unstructured.NestedSlice(o.Object, "status", "conditions")
	for _, c := range conditions {
		if fields, _ := c.(map[string]any); fields["type"] == name {
			return fields
		}
	}
	return nil
}

func isRestartable(o *object) bool {
	return slices.Contains([]string{"Deployment", "StatefulSet", "DaemonSet"}, o.GetKind())
}

// whyImmovable returns why a change to the pod template would not reach every pod, or "".
func whyImmovable(o *object) string {
	switch owner := metav1.GetControllerOf(o); {
	case owner != nil:
		return fmt.Sprintf("it is controlled by the %s %s", owner.Kind, owner.Name)
	case !isRestartable(o) && o.GetKind() != "CronJob":
		return "it cannot be updated: delete it, or wait until it ends"
	case isSet(o, "spec", "paused"):
		return "it is paused"
	case text(o, "spec", "updateStrategy", "type") == "OnDelete", number(o, "spec", "updateStrategy", "rollingUpdate", "partition") > 0:
		return "it must use the RollingUpdate strategy without a partition"
	}
	return ""
}

// repoint returns the patch that moves a client between Secrets.
func (c client) repoint(from, to string) (patch []operation) {
	for _, r := range c.references {
		if r.secret == from {
			patch = append(patch, replace(r.namePath, from, to)...)
		}
	}
	return patch
}

// containerKeys returns the keys that one container reads from these Secrets.
func (c client) containerKeys(container string, secrets ...string) (keys []string) {
	for _, r := range c.references {
		if slices.Contains(secrets, r.secret) {
			keys = append(keys, r.readers[container]...)
		}
	}
	return keys
}

func (c client) keys(secrets ...string) (keys []string) {
	for _, container := range c.containers {
		keys = append(keys, c.containerKeys(container.Name, secrets...)...)
	}
	return keys
}

// pendingRollout returns why a workload's pods are not all updated and available, or "".
func pendingRollout(o *object) string {
	desired, updated, available := number(o, "spec", "replicas"), number(o, "status", "updatedReplicas"), number(o, "status", "availableReplicas")
	if o.GetKind() == "DaemonSet" {
		desired, updated, available = number(o, "status", "desiredNumberScheduled"), number(o, "status", "updatedNumberScheduled"), number(o, "status", "numberAvailable")
	}
	switch {
	case number(o, "status", "observedGeneration") < o.GetGeneration():
		return "the rollout has not started"
	case updated < desired, available < desired:
		return fmt.Sprintf("the rollout is incomplete (%d desired, %d updated, %d available)", desired, updated, available)
	}
	return ""
}

// podReading returns a pod of the workload that reads the Secret, or nil.
func podReading(clients []client, workload *object, secret string) *object {
	for _, c := range clients {
		if c.GetKind() == "Pod" && c.root.GetUID() == workload.GetUID() && c.reads(secret) {
			return c.object
		}
	}
	return nil
}

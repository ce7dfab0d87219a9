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
	"github.com/mintlog/mintlog/internal/consumer"
)

// podSpecPaths has every built-in kind that contains a pod spec.
var podSpecPaths = map[string]string{
	"Pod": "/spec", "PodTemplate": "/template/spec", "CronJob": "/spec/jobTemplate/spec/template/spec",
	"Deployment": "/spec/template/spec", "StatefulSet": "/spec/template/spec", "DaemonSet": "/spec/template/spec",
	"ReplicaSet": "/spec/template/spec", "ReplicationController": "/spec/template/spec", "Job": "/spec/template/spec",
}

// A client is an object that runs pods now, or can start them later.
type client struct {
	*object
	root       *object // its topmost controller among the built-in kinds, or itself
	references []consumer.Reference
	workload   *consumer.Workload // empty unless it is restartable
	containers []corev1.Container
	template   *corev1.PodTemplateSpec
}

func (c client) reads(secret string) bool {
	return slices.ContainsFunc(c.references, func(r consumer.Reference) bool { return r.Secret == secret })
}

// keepsNoLogin reports whether the pods have the annotation for which switch ignores them.
func (c client) keepsNoLogin(secret string) bool {
	return annotation.Lists(c.template.Annotations[annotation.KeepsNoLogin], secret)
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
		ofDatabase := owner != nil && database != "" && owner.UID == database
		oldRevision := o.GetKind() == "ReplicaSet" && root.GetKind() == "Deployment" && number(o, "spec", "replicas") == 0
		if ofDatabase || oldRevision || hasEnded(o) {
			continue
		}
		template := &corev1.PodTemplateSpec{}
		fields, _, _ := unstructured.NestedFieldNoCopy(o.Object, strings.Split(strings.TrimSuffix(path, "/spec"), "/")[1:]...)
		if err := convert(fields, template); err != nil {
			return nil, fmt.Errorf("reading %s: %w", describe(o), err)
		}
		spec := template.Spec
		workload, err := workloadOf(o)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", describe(o), err)
		}
		clients = append(clients, client{o, root, consumer.References(&spec), workload, slices.Concat(spec.Containers, spec.InitContainers), template})
	}
	slices.SortFunc(clients, func(a, b client) int { return strings.Compare(describe(a.object), describe(b.object)) })
	return clients, nil
}

func workloadOf(o *object) (*consumer.Workload, error) {
	if !isRestartable(o) {
		return &consumer.Workload{}, nil
	}
	return consumer.WorkloadOf(o)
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
func (c client) whyImmovable() string {
	switch owner := metav1.GetControllerOf(c); {
	case owner != nil:
		return fmt.Sprintf("it is controlled by the %s %s", owner.Kind, owner.Name)
	case !isRestartable(c.object) && c.GetKind() != "CronJob":
		return "it cannot be updated: delete it, or wait until it ends"
	case c.workload.Spec.Paused:
		return "it is paused"
	case c.workload.Manual():
		return "it must use the RollingUpdate strategy without a partition"
	}
	return ""
}

// repoint returns the patch that moves a client between Secrets.
func (c client) repoint(from, to string) (patch []operation) {
	for _, r := range c.references {
		if r.Secret == from {
			patch = append(patch, replace(podSpecPaths[c.GetKind()]+r.NamePath, from, to)...)
		}
	}
	return patch
}

// readsOf returns what the containers read from these Secrets.
func (c client) readsOf(secrets ...string) (reads []consumer.Read) {
	bySecret := consumer.ReadsBySecret(c.references)
	for _, secret := range secrets {
		reads = append(reads, bySecret[secret]...)
	}
	return reads
}

// containerKeys returns the keys that one container reads from these Secrets.
func (c client) containerKeys(container string, secrets ...string) (keys []string) {
	for _, read := range c.readsOf(secrets...) {
		if read.Container == container {
			keys = append(keys, read.Key)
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
func (c client) pendingRollout() string {
	pending, _ := c.workload.Rollout()
	return pending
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

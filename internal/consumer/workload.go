package consumer

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// A Workload is the union of the fields that are needed from a Deployment, a StatefulSet and a DaemonSet.
type Workload struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`

	Spec struct {
		Replicas       int32                            `json:"replicas"`
		Paused         bool                             `json:"paused"`
		Template       corev1.PodTemplateSpec           `json:"template"`
		Strategy       appsv1.DeploymentStrategy        `json:"strategy"`
		UpdateStrategy appsv1.StatefulSetUpdateStrategy `json:"updateStrategy"`
	} `json:"spec"`
	Status struct {
		appsv1.DeploymentStatus `json:",inline"`

		DesiredNumberScheduled int32 `json:"desiredNumberScheduled"`
		UpdatedNumberScheduled int32 `json:"updatedNumberScheduled"`
		NumberAvailable        int32 `json:"numberAvailable"`
	} `json:"status"`
}

// WorkloadOf converts an object of one of those kinds.
func WorkloadOf(object *unstructured.Unstructured) (*Workload, error) {
	w := &Workload{}
	return w, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, w)
}

// Manual reports whether the update strategy leaves pods running after a change of the template.
func (w *Workload) Manual() bool {
	strategy := w.Spec.UpdateStrategy
	if strategy.Type == appsv1.OnDeleteStatefulSetStrategyType {
		return true
	}
	rolling := strategy.RollingUpdate
	return rolling != nil && rolling.Partition != nil && *rolling.Partition > 0
}

// StopsDuringRestart reports whether a restart ends the last old pod before it starts a new one.
func (w *Workload) StopsDuringRestart() bool {
	if w.Kind == "StatefulSet" {
		return w.Spec.Replicas == 1
	}
	return w.Spec.Strategy.Type == appsv1.RecreateDeploymentStrategyType && w.Spec.Replicas > 0
}

// Rollout returns why the rollout is incomplete, or "", and whether it has exceeded its progress deadline.
func (w *Workload) Rollout() (pending string, failed bool) {
	status := w.Status
	if status.ObservedGeneration < w.Generation {
		return "the rollout has not started", false
	}
	for _, c := range status.Conditions {
		if c.Type == appsv1.DeploymentProgressing && c.Reason == "ProgressDeadlineExceeded" {
			return "the rollout exceeded its progress deadline", true
		}
	}
	desired, updated, available := w.Spec.Replicas, status.UpdatedReplicas, status.AvailableReplicas
	if w.Kind == "DaemonSet" {
		desired, updated, available = status.DesiredNumberScheduled, status.UpdatedNumberScheduled, status.NumberAvailable
	}
	if updated < desired || available < desired || status.Replicas > updated {
		return fmt.Sprintf("the rollout is incomplete (%d desired, %d updated, %d available)", desired, updated, available), false
	}
	return "", false
}

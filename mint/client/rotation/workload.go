package rotation

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/dynamic"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// A Workload is a Deployment, StatefulSet or DaemonSet. Create one with ParseWorkload.
type Workload struct{ kind, name string }

// ParseWorkload parses KIND/NAME with kubectl's spellings, such as deploy/orders or statefulsets.apps/orders.
func ParseWorkload(text string) (Workload, error) {
	given, name, _ := strings.Cut(text, "/")
	given = strings.TrimSuffix(strings.ToLower(given), ".apps")
	for short, kind := range map[string]string{"deploy": "deployment", "sts": "statefulset", "ds": "daemonset"} {
		if (given == short || given == kind || given == kind+"s") && len(validation.IsDNS1123Subdomain(name)) == 0 {
			return Workload{kind: kind, name: name}, nil
		}
	}
	return Workload{}, fmt.Errorf("workload %q must be deployment/NAME, statefulset/NAME or daemonset/NAME", text)
}

func (w Workload) String() string { return w.kind + "/" + w.name }

func (w Workload) restartable() bool {
	_, err := ParseWorkload(w.String())
	return err == nil
}

func names(workloads []Workload) (texts []string) {
	for _, w := range workloads {
		texts = append(texts, w.String())
	}
	return texts
}

// workloadObject is the union of the fields that are needed from the three kinds.
type workloadObject struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`

	Spec struct {
		Replicas       int32                            `json:"replicas"`
		Paused         bool                             `json:"paused"`
		Selector       *metav1.LabelSelector            `json:"selector"`
		Template       corev1.PodTemplateSpec           `json:"template"`
		UpdateStrategy appsv1.StatefulSetUpdateStrategy `json:"updateStrategy"`
	} `json:"spec"`
	Status struct {
		appsv1.DeploymentStatus `json:",inline"`

		DesiredNumberScheduled int32 `json:"desiredNumberScheduled"`
		UpdatedNumberScheduled int32 `json:"updatedNumberScheduled"`
		NumberAvailable        int32 `json:"numberAvailable"`
	} `json:"status"`
}

// rollout returns why the rollout is incomplete, or "".
func (o *workloadObject) rollout() (pending string, failed bool) {
	status := o.Status
	if status.ObservedGeneration < o.Generation {
		return "the rollout has not started", false
	}
	for _, c := range status.Conditions {
		failed = failed || c.Type == appsv1.DeploymentProgressing && c.Reason == "ProgressDeadlineExceeded"
	}
	desired, updated, available := o.Spec.Replicas, status.UpdatedReplicas, status.AvailableReplicas
	if o.Kind == "DaemonSet" {
		desired, updated, available = status.DesiredNumberScheduled, status.UpdatedNumberScheduled, status.NumberAvailable
	}
	if updated < desired || available < desired || status.Replicas > updated {
		return fmt.Sprintf("the rollout is incomplete (%d desired, %d updated, %d available)", desired, updated, available), failed
	}
	return "", failed
}

// resource returns the client for a workload's KIND/NAME, and its name.
func (s *switcher) resource(workload string) (dynamic.ResourceInterface, string) {
	kind, name, _ := strings.Cut(workload, "/")
	return s.objects.Resource(appsv1.SchemeGroupVersion.WithResource(kind + "s")).Namespace(s.Namespace), name
}

func (s *switcher) readWorkload(ctx context.Context, workload string) (*workloadObject, error) {
	if _, err := ParseWorkload(workload); err != nil { // it may come from the Secret's annotation
		return nil, err
	}
	resource, name := s.resource(workload)
	object, err := resource.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	o := &workloadObject{}
	return o, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, o)
}

// restartAnnotation is the pod annotation that holds the ID of the mint. Each Secret has its own key, so that a workload
// can use several.
func restartAnnotation(name string) string {
	if len(name) > validation.DNS1123LabelMaxLength {
		name = fmt.Sprintf("%x", sha256.Sum224([]byte(name)))
	}
	return annotation.RestartPrefix + name
}

func (s *switcher) annotateTemplate(ctx context.Context, workload, resourceVersion, id string, dryRun ...string) error {
	patch, err := json.Marshal(map[string]any{
		"metadata": metav1.ObjectMeta{ResourceVersion: resourceVersion},
		"spec":     map[string]any{"template": map[string]any{"metadata": metav1.ObjectMeta{Annotations: map[string]string{restartAnnotation(s.Secret): id}}}},
	})
	if err == nil {
		resource, name := s.resource(workload)
		_, err = resource.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager, DryRun: dryRun})
	}
	return err
}

func (s *switcher) workloadOf(name string, o *workloadObject, keys layout) planner.Workload {
	strategy := o.Spec.UpdateStrategy
	partitioned := strategy.RollingUpdate != nil && strategy.RollingUpdate.Partition != nil && *strategy.RollingUpdate.Partition > 0
	use := keys.usage(secretReads(&o.Spec.Template.Spec)[s.Secret])
	w := planner.Workload{
		Name: name, Token: o.Spec.Template.Annotations[restartAnnotation(s.Secret)], Reads: use.reads(), OnlyPassword: use.onlyPassword(),
		Paused: o.Spec.Paused, Manual: partitioned || strategy.Type == appsv1.OnDeleteStatefulSetStrategyType,
	}
	if w.Rollout, w.Failed = o.rollout(); w.Failed && w.Rollout == "" {
		w.Rollout = "the rollout exceeded its progress deadline"
	}
	return w
}

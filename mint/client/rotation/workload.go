package rotation

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/dynamic"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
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

// resource returns the client for a workload's KIND/NAME, and its name.
func (s *switcher) resource(workload string) (dynamic.ResourceInterface, string) {
	kind, name, _ := strings.Cut(workload, "/")
	return s.objects.Resource(appsv1.SchemeGroupVersion.WithResource(kind + "s")).Namespace(s.targetNamespace()), name
}

func (s *switcher) readWorkload(ctx context.Context, workload string) (*consumer.Workload, error) {
	if _, err := ParseWorkload(workload); err != nil { // it may come from the Secret's annotation
		return nil, err
	}
	resource, name := s.resource(workload)
	object, err := resource.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	return consumer.WorkloadOf(object)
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

func (s *switcher) workloadOf(name string, o *consumer.Workload, target layout) planner.Workload {
	template := &o.Spec.Template
	use := s.podUsageOf(template, target)
	w := planner.Workload{
		Name: name, Token: template.Annotations[restartAnnotation(s.Secret)], Paused: o.Spec.Paused, Manual: o.Manual(),
		Reads: use.Reads(), Interrupted: o.StopsDuringRestart(),
	}
	w.Containers, w.OtherLogin = use.inspect(name, target)
	w.Rollout, w.Failed = o.Rollout()
	return w
}

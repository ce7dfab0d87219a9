package installation

import (
	"context"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"
)

const versionLabel = "app.kubernetes.io/version"

// A Workload is a Deployment, StatefulSet or DaemonSet.
type Workload struct {
	Kind, Name     string
	ChartVersion   string
	Pod            corev1.PodSpec
	Desired, Ready int32
}

func ofDeployment(d *appsv1.Deployment) Workload {
	return Workload{"Deployment", d.Name, d.Labels[versionLabel], d.Spec.Template.Spec, *d.Spec.Replicas, d.Status.ReadyReplicas}
}

func ofStatefulSet(s *appsv1.StatefulSet) Workload {
	return Workload{"StatefulSet", s.Name, s.Labels[versionLabel], s.Spec.Template.Spec, *s.Spec.Replicas, s.Status.ReadyReplicas}
}

func ofDaemonSet(d *appsv1.DaemonSet) Workload {
	desired := max(1, d.Status.DesiredNumberScheduled) // one that matches no node reads no log
	return Workload{"DaemonSet", d.Name, d.Labels[versionLabel], d.Spec.Template.Spec, desired, d.Status.NumberReady}
}

// Workloads returns those of the chart. It needs list on all three kinds.
func (i Installation) Workloads(ctx context.Context) ([]Workload, error) {
	ofChart := metav1.ListOptions{LabelSelector: Selector}
	workloads, err := i.listReplicated(ctx, ofChart)
	if err != nil {
		return nil, err
	}
	daemonSets, err := i.client.AppsV1().DaemonSets(i.Namespace).List(ctx, ofChart)
	if err != nil {
		return nil, err
	}
	for _, d := range daemonSets.Items {
		workloads = append(workloads, ofDaemonSet(&d))
	}
	return workloads, nil
}

// RunningAs returns the workload of a ServiceAccount. It needs list on Deployments and StatefulSets.
func (i Installation) RunningAs(ctx context.Context, serviceAccount string) (Workload, error) {
	workloads, err := i.listReplicated(ctx, metav1.ListOptions{})
	if err != nil {
		return Workload{}, err
	}
	for _, w := range workloads {
		if w.Pod.ServiceAccountName == serviceAccount {
			return w, nil
		}
	}
	return Workload{}, fmt.Errorf("no workload in %s runs as %s", i.Namespace, serviceAccount)
}

func (i Installation) listReplicated(ctx context.Context, options metav1.ListOptions) (workloads []Workload, err error) {
	deployments, err := i.client.AppsV1().Deployments(i.Namespace).List(ctx, options)
	if err != nil {
		return nil, err
	}
	statefulSets, err := i.client.AppsV1().StatefulSets(i.Namespace).List(ctx, options)
	if err != nil {
		return nil, err
	}
	for _, d := range deployments.Items {
		workloads = append(workloads, ofDeployment(&d))
	}
	for _, s := range statefulSets.Items {
		workloads = append(workloads, ofStatefulSet(&s))
	}
	return workloads, nil
}

// Image returns the image of the first container, which is mintlog's.
func (w Workload) Image() string { return w.Pod.Containers[0].Image }

// release returns nil if it is not known. The image's tag decides, because a value can override the chart's.
func (w Workload) release() *version.Version {
	name, _, _ := strings.Cut(w.Image(), "@")
	_, tag, _ := strings.Cut(name[strings.LastIndex(name, "/")+1:], ":")
	if tagged, err := version.ParseGeneric(tag); err == nil && tagged.Major() < 1000 { // a larger one is a date
		return tagged
	}
	labeled, _ := version.ParseGeneric(w.ChartVersion)
	return labeled
}

// IsAtLeast reports whether the workload is known to run this release or a later one.
func (w Workload) IsAtLeast(release *version.Version) bool {
	return w.release() != nil && w.release().AtLeast(release)
}

// IsBefore reports whether the workload is known to run an earlier release.
func (w Workload) IsBefore(release *version.Version) bool {
	return w.release() != nil && w.release().LessThan(release)
}

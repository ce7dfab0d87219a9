package switches

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// clientsSecret is the name of the Secret that the containers read.
func (t *trial) clientsSecret() string {
	if t.access == viaCopy {
		return t.name + "-copy"
	}
	return t.name
}

func (t *trial) container(c client) corev1.Container {
	container := corev1.Container{Name: c.name, Image: "app"}
	secret := corev1.LocalObjectReference{Name: t.clientsSecret()}
	if c.hasOwnUsername {
		container.Env = []corev1.EnvVar{{Name: ownUsername, Value: t.first.username}}
	}
	switch {
	case t.access == viaAPI:
	case t.access == viaKeyReferences, c.hasOwnUsername:
		for i, key := range slices.Sorted(maps.Keys(c.keys(t.first))) {
			source := &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: secret, Key: key}}
			container.Env = append(container.Env, corev1.EnvVar{Name: "SETTING_" + strconv.Itoa(i), ValueFrom: source})
		}
	case t.access == viaVolume:
		container.VolumeMounts = []corev1.VolumeMount{{Name: "login", MountPath: "/etc/login"}}
	default:
		container.EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: secret}}}
	}
	return container
}

// deploy creates the Deployment and its first pod, whose clients must all have the first login.
func (t *trial) deploy(ctx context.Context) error {
	labels := map[string]string{"app": t.name}
	template := corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}}
	for _, c := range t.clients() {
		template.Spec.Containers = append(template.Spec.Containers, t.container(c))
	}
	if t.access == viaVolume {
		template.Spec.Volumes = []corev1.Volume{{Name: "login", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: t.name}}}}
	}
	deployment, err := t.kube.AppsV1().Deployments(namespace).Create(ctx, &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Name: t.name},
		Spec:       appsv1.DeploymentSpec{Selector: &metav1.LabelSelector{MatchLabels: labels}, Template: template},
	}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	if err := t.rollOut(ctx, deployment); err != nil {
		return err
	}
	if broken := t.clientsWithout(func(l login) bool { return l == t.first }, t.podsKeys); len(broken) > 0 {
		return fmt.Errorf("%v cannot log in before the switch", broken)
	}
	return nil
}

// followRollouts stands in for the Deployment controller and the kubelet until it is stopped. The pods have no readiness probe.
func (t *trial) followRollouts(ctx context.Context) (stop func() error) {
	// Version 0 is served from kube-apiserver's cache, which an idle etcd cannot confirm to be current.
	changes, err := t.kube.AppsV1().Deployments(namespace).Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + t.name, ResourceVersion: "0"})
	if err != nil {
		return func() error { return err }
	}
	done := make(chan error, 1)
	go func() {
		var err error
		for change := range changes.ResultChan() {
			deployment, ok := change.Object.(*appsv1.Deployment)
			if ok && err == nil {
				err = t.rollOut(ctx, deployment)
			}
		}
		done <- err
	}()
	return func() error {
		changes.Stop()
		return <-done
	}
}

// rollOut replaces the pod if the template has changed. The new pod reads the Secret once.
func (t *trial) rollOut(ctx context.Context, d *appsv1.Deployment) error {
	previous, name := t.pod, fmt.Sprint(t.name, "-", d.Generation)
	if name == previous {
		return nil
	}
	read, err := t.readSecret(ctx, t.clientsSecret())
	if err != nil {
		return err
	}
	pod := &corev1.Pod{ObjectMeta: d.Spec.Template.ObjectMeta, Spec: d.Spec.Template.Spec}
	pod.Name = name
	pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(d, appsv1.SchemeGroupVersion.WithKind("Deployment"))}
	if _, err := t.kube.CoreV1().Pods(namespace).Create(ctx, pod, metav1.CreateOptions{}); err != nil {
		return err
	}
	t.pod, t.podsKeys = name, read
	if previous != "" {
		if err := t.stopPod(ctx, previous); err != nil {
			return err
		}
	}
	d.ResourceVersion = ""
	d.Status = appsv1.DeploymentStatus{ObservedGeneration: d.Generation, Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1, AvailableReplicas: 1}
	_, err = t.kube.AppsV1().Deployments(namespace).UpdateStatus(ctx, d, metav1.UpdateOptions{})
	return err
}

func (c *cluster) stopPod(ctx context.Context, name string) error {
	return c.kube.CoreV1().Pods(namespace).Delete(ctx, name, metav1.DeleteOptions{})
}

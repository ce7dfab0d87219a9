// Package gitops recognizes the objects whose manual changes a deployment tool would revert.
package gitops

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Manager returns "Flux", "Argo CD", "Helm" or "".
func Manager(object metav1.Object) string {
	labels, annotations := object.GetLabels(), object.GetAnnotations()
	// Argo CD before 3.0 tracks by app.kubernetes.io/instance, which many other tools set too.
	writtenByArgo := slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return strings.HasPrefix(entry.Manager, "argocd-")
	})
	switch {
	case labels["kustomize.toolkit.fluxcd.io/name"] != "", labels["helm.toolkit.fluxcd.io/name"] != "":
		return "Flux"
	case annotations["argocd.argoproj.io/tracking-id"] != "", labels["argocd.argoproj.io/instance"] != "", writtenByArgo:
		return "Argo CD"
	case annotations["meta.helm.sh/release-name"] != "":
		return "Helm"
	}
	return ""
}

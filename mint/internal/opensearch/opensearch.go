// Package opensearch keeps OpenSearch's operator from writing account Secrets.
//
// The operator annotates a password Secret with its namespace. That update also stores a copy of the whole Secret, password
// included, in a second annotation, which can exceed the size that the admission policy allows. If the first annotation is
// already there, the operator skips the update.
package opensearch

import "strings"

const (
	namespaceAnnotation = "opensearchuser/namespace"
	copyAnnotation      = "opensearch.org/last-applied"
)

// Annotations returns the annotations of a new account Secret, or nil for another kind of application.
func Annotations(kind, namespace string) map[string]string {
	if !strings.EqualFold(kind, "OpenSearch") {
		return nil
	}
	return map[string]string{namespaceAnnotation: namespace}
}

// Repair returns a merge patch for an existing Secret's annotations, which is empty if they need no change.
func Repair(kind, namespace string, annotations map[string]string) map[string]any {
	wanted := Annotations(kind, namespace)
	if wanted == nil {
		return nil
	}
	patch := map[string]any{}
	if annotations[namespaceAnnotation] != namespace {
		patch[namespaceAnnotation] = namespace
	}
	if _, copied := annotations[copyAnnotation]; copied {
		patch[copyAnnotation] = nil
	}
	return patch
}

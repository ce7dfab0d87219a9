package sandbox

import (
	"context"
	"fmt"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/internal/watchprobe"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	rbacGroup      = "rbac.authorization.k8s.io"
	admissionGroup = "admissionregistration.k8s.io"
	sentinelName   = "sandbox-barrier"
)

// A write identifies an object that was applied or deleted. The object is nil after a deletion.
type write struct {
	resource  schema.GroupVersionResource
	namespace string
	object    *unstructured.Unstructured
}

// Sync waits until every kube-apiserver's authorizer and mintlog's caches have seen all earlier writes. The sandbox's own
// writes wait by themselves, so call it after writing with another client.
func (s *Sandbox) Sync(ctx context.Context) error {
	if err := s.awaitAuthorizers(ctx); err != nil {
		return err
	}
	return s.awaitCaches(ctx, func(watchprobe.Target) bool { return true })
}

// barrier waits until every kube-apiserver and mintlog's caches have seen the writes.
func (s *Sandbox) barrier(ctx context.Context, writes ...write) error {
	var waits []func() error
	wrote := func(group string) bool {
		return slices.ContainsFunc(writes, func(w write) bool { return w.resource.Group == group })
	}
	if wrote(rbacGroup) {
		waits = append(waits, func() error { return s.awaitAuthorizers(ctx) })
	}
	if wrote(admissionGroup) {
		waits = append(waits, func() error { return s.awaitAdmission(ctx) })
	}
	for _, w := range writes {
		if w.resource.Resource == "customresourcedefinitions" && w.object != nil {
			waits = append(waits, func() error { return s.awaitResources(ctx, storedResource(w.object)) })
		}
	}
	if err := together(waits...); err != nil {
		return fmt.Errorf("waiting for the kube-apiservers: %w", err)
	}
	return s.awaitCaches(ctx, func(watched watchprobe.Target) bool {
		return slices.ContainsFunc(writes, func(w write) bool {
			return w.resource.GroupResource() == watched.Resource.GroupResource() && (watched.Namespace == "" || watched.Namespace == w.namespace)
		})
	})
}

func storedResource(crd *unstructured.Unstructured) schema.GroupVersionResource {
	resource := schema.ParseGroupResource(crd.GetName()).WithVersion("")
	versions, _, _ := unstructured.NestedSlice(crd.Object, "spec", "versions")
	for _, version := range versions {
		if version := version.(object); version["storage"] == true {
			resource.Version = version["name"].(string)
		}
	}
	return resource
}

// awaitAuthorizers writes one sentinel of each RBAC kind. An authorizer watches each kind in order, so once it honors the
// sentinels it has seen every earlier write. Concurrent callers share a round that began after their call.
func (s *Sandbox) awaitAuthorizers(ctx context.Context) error {
	needed := s.rbacRoundsBegun.Load() + 1
	s.rbacRound.Lock()
	defer s.rbacRound.Unlock()
	if s.rbacRoundDone >= needed {
		return nil
	}
	round := s.rbacRoundsBegun.Add(1)
	user := fmt.Sprint(sentinelName, "-", round)
	grant := func(kind string) error {
		name := strings.ToLower(kind) + "-" + user
		_, err := s.applyAll(ctx, metav1.NamespacePublic, object{
			"apiVersion": rbacGroup + "/v1", "kind": kind, "metadata": object{"name": sentinelName},
			"rules": []any{object{"apiGroups": []any{sentinelName}, "resources": []any{name}, "verbs": []any{"get"}}},
		}, object{
			"apiVersion": rbacGroup + "/v1", "kind": kind + "Binding", "metadata": object{"name": sentinelName},
			"roleRef":  object{"apiGroup": rbacGroup, "kind": kind, "name": sentinelName},
			"subjects": []any{object{"apiGroup": rbacGroup, "kind": "User", "name": user}},
		})
		if err != nil {
			return err
		}
		return s.awaitPermission(ctx, user, authorizationv1.ResourceAttributes{Namespace: metav1.NamespacePublic, Group: sentinelName, Resource: name, Verb: "get"})
	}
	err := together(func() error { return grant("Role") }, func() error { return grant("ClusterRole") })
	if err == nil {
		s.rbacRoundDone = round
	}
	return err
}

// awaitAdmission does for admission policies and their bindings what awaitAuthorizers does for RBAC.
func (s *Sandbox) awaitAdmission(ctx context.Context) error {
	name := fmt.Sprint(sentinelName, "-", s.admissionRounds.Add(1))
	sentinels, err := s.applyAll(ctx, "", object{
		"apiVersion": admissionGroup + "/v1", "kind": "ValidatingAdmissionPolicy", "metadata": object{"name": name},
		"spec": object{
			"validations": []any{object{"expression": "false"}},
			"matchConstraints": object{"resourceRules": []any{object{
				"apiGroups": []any{""}, "apiVersions": []any{"v1"}, "resources": []any{"configmaps"}, "resourceNames": []any{name}, "operations": []any{"CREATE"},
			}}},
		},
	}, object{
		"apiVersion": admissionGroup + "/v1", "kind": "ValidatingAdmissionPolicyBinding", "metadata": object{"name": name},
		"spec": object{"policyName": name, "validationActions": []any{"Deny"}},
	})
	if err != nil {
		return err
	}
	for number := range s.apiServers {
		configMaps := s.Kubernetes(ClusterAdmin, number).CoreV1().ConfigMaps(metav1.NamespacePublic)
		if err := wait.Until(ctx, func(ctx context.Context) error {
			_, err := configMaps.Create(ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
			if err != nil && strings.Contains(err.Error(), "ValidatingAdmissionPolicy '"+name+"'") {
				return nil
			}
			return fmt.Errorf("%s does not enforce the policy %s yet: %v", apiServerName(number), name, err)
		}); err != nil {
			return err
		}
	}
	for _, sentinel := range sentinels {
		if err := s.objects.Resource(sentinel.resource).Delete(ctx, name, metav1.DeleteOptions{}); err != nil {
			return err
		}
	}
	return nil
}

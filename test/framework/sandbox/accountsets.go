package sandbox

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/mint/accountsecret"
)

// AccountSets is the resource that declares accounts without a HelmRelease.
var AccountSets = schema.GroupVersionResource{Group: "mintlog.github.io", Version: "v1alpha1", Resource: "accountsets"}

// AccountSet returns the manifest of an AccountSet.
func AccountSet(kind, name string, users ...string) map[string]any {
	spec := Values(users...)
	spec["kind"] = kind
	return object{"apiVersion": AccountSets.GroupVersion().String(), "kind": "AccountSet", "metadata": object{"name": name}, "spec": spec}
}

// ApplyAccountSet creates or updates an AccountSet, and returns its credentials once they are served.
func (s *Sandbox) ApplyAccountSet(ctx context.Context, namespace, kind, name string, users ...string) ([]string, error) {
	if _, err := s.Apply(ctx, namespace, AccountSet(kind, name, users...)); err != nil {
		return nil, err
	}
	var credentials []string
	for _, user := range users {
		segment, err := accountsecret.Segment(user)
		if err != nil {
			return nil, err
		}
		credentials = append(credentials, name+"."+segment)
	}
	return credentials, s.AwaitServed(ctx, namespace, credentials)
}

// AllowAccountSets lets tenant admins manage AccountSets that use the named ApplicationDefinition.
func (s *Sandbox) AllowAccountSets(ctx context.Context, definition string) error {
	_, err := s.Apply(ctx, "", object{
		"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
		"metadata": object{"name": "accountsets-" + definition, "labels": object{"rbac.cozystack.io/aggregate-to-tenant-admin": "true"}},
		"rules": []any{
			object{"apiGroups": []any{AccountSets.Group}, "resources": []any{AccountSets.Resource}, "verbs": []any{"*"}},
			object{
				"apiGroups": []any{ApplicationDefinitions.Group}, "resources": []any{ApplicationDefinitions.Resource},
				"resourceNames": []any{definition}, "verbs": []any{"use"},
			},
		},
	})
	return err
}

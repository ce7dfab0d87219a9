package migrate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// exposures describes how tenants can read the passwords that a migration leaves in place, such as MariaDB's root. Finish
// fixes none of them: Helm would put a Role back, and only the chart knows whether it needs a value.
func (a *application) exposures() (found []string) {
	for _, of := range a.platform {
		if place, _ := a.inValues(of); place != nil {
			found = append(found, fmt.Sprintf("tenants can read the value %s: remove it from the application once the new chart runs", dotted(place)))
		}
	}
	keys := a.others()
	if len(keys) == 0 {
		return found
	}
	readers, err := a.readers()
	if err != nil {
		return append(found, "cannot list the Roles and RoleBindings of its namespace: "+answer(err))
	}
	for _, role := range readers[a.kept.Name] {
		found = append(found, fmt.Sprintf("the Role %s lets tenants read %s in the Secret %s: remove that rule in the new chart", role, strings.Join(keys, ", "), a.kept.Name))
	}
	return found
}

// secretReaders returns, by Secret, the Roles that grant reading it by name. Roles that only workloads hold are omitted.
func (m *Migration) secretReaders(ctx context.Context, namespace string) (map[string][]string, error) {
	roles, err := m.Client.RbacV1().Roles(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	bindings, err := m.Client.RbacV1().RoleBindings(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	subjects := map[string][]rbacv1.Subject{}
	for _, b := range bindings.Items {
		if b.RoleRef.Kind == "Role" {
			subjects[b.RoleRef.Name] = append(subjects[b.RoleRef.Name], b.Subjects...)
		}
	}
	isTenant := func(s rbacv1.Subject) bool { // a tenant's own ServiceAccount is named after its namespace
		return s.Kind != rbacv1.ServiceAccountKind || s.Name == s.Namespace || s.Name == namespace
	}
	readers := map[string][]string{}
	for _, role := range roles.Items {
		if bound := subjects[role.Name]; len(bound) > 0 && !slices.ContainsFunc(bound, isTenant) {
			continue
		}
		for _, rule := range role.Rules {
			if !grants(rule.APIGroups, "") || !grants(rule.Resources, "secrets") || !grants(rule.Verbs, "get", "list", "watch", "patch") {
				continue
			}
			for _, name := range rule.ResourceNames {
				readers[name] = slices.Compact(append(readers[name], role.Name))
			}
		}
	}
	return readers, nil
}

func grants(granted []string, anyOf ...string) bool {
	return slices.ContainsFunc(granted, func(g string) bool { return g == "*" || slices.Contains(anyOf, g) })
}

package informers

import (
	"context"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/enrolment"
)

// newGrantMirror keeps the Roles or RoleBindings that are named like a grant, whoever created them.
func newGrantMirror[T rbacv1.Role | rbacv1.RoleBinding](c *Cluster) *mirror[T] {
	return newMirror(func(object any) *T {
		meta := object.(metav1.Object)
		if !strings.HasPrefix(meta.GetName(), enrolment.GrantPrefix) {
			return nil
		}
		meta.SetManagedFields(nil)
		return object.(*T)
	}, func(before, after *T) {
		if after == nil {
			after = before
		}
		if meta := any(after).(metav1.Object); c.isReady(meta.GetNamespace()) {
			c.notify.Grant(types.NamespacedName{Namespace: meta.GetNamespace(), Name: meta.GetName()})
		}
	})
}

// Grant returns the Role and the RoleBinding of a name, each nil if there is none. Options.Grants must be set.
func (c *Cluster) Grant(ctx context.Context, namespace, name string) (*rbacv1.Role, *rbacv1.RoleBinding, error) {
	if _, err := c.read(ctx, namespace); err != nil {
		return nil, nil, err
	}
	if c.grantsForbidden() {
		return c.liveGrant(ctx, namespace, name)
	}
	return c.roles.get(namespace, name), c.bindings.get(namespace, name), nil
}

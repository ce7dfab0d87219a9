package controller_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// orphan deletes an application alone: what it owns stays, without an owner.
func orphan(t *testing.T, namespace, name string) {
	t.Helper()
	alone := metav1.DeletePropagationOrphan
	require.NoError(t, releases(namespace).Delete(t.Context(), name, metav1.DeleteOptions{PropagationPolicy: &alone}))
	wait.True(t, func() bool {
		_, err := releases(namespace).Get(t.Context(), name, metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	}, name+" is gone")
}

// grantThere reports whether the Role and the RoleBinding of a grant are there.
func grantThere(t *testing.T, namespace, release string) (role, binding bool) {
	t.Helper()
	_, err := admin().RbacV1().Roles(namespace).Get(t.Context(), "credentials-"+release, metav1.GetOptions{})
	role = !apierrors.IsNotFound(err)
	_, err = admin().RbacV1().RoleBindings(namespace).Get(t.Context(), "credentials-"+release, metav1.GetOptions{})
	return role, !apierrors.IsNotFound(err)
}

func awaitNoGrant(t *testing.T, namespace, release string) {
	t.Helper()
	wait.True(t, func() bool {
		role, binding := grantThere(t, namespace, release)
		return !role && !binding
	}, "the grant of "+release+" goes")
}

func TestTheGrantOfAnApplicationThatIsDeletedAloneIsTakenBackWhetherOrNotSomebodyLooks(t *testing.T) {
	need.Tools(t)
	r := run(t)
	ns := tenant(t, "tenant-orphaned")
	serve(t, "Orphaned", users)
	install(t, ns, "Orphaned", "app")
	awaitSecret(t, ns, "orphaned-orders.app.account")
	orphan(t, ns, "orphaned-orders")
	awaitNoGrant(t, ns, "orphaned-orders")

	serve(t, "Unseen", users)
	install(t, ns, "Unseen", "app")
	awaitSecret(t, ns, "unseen-orders.app.account")
	r.stop()
	disown := []byte(`{"metadata":{"ownerReferences":null}}`) // the garbage collector may not have seen yet whose they are
	_, err := admin().RbacV1().Roles(ns).Patch(t.Context(), "credentials-unseen-orders", types.MergePatchType, disown, metav1.PatchOptions{})
	require.NoError(t, err)
	_, err = admin().RbacV1().RoleBindings(ns).Patch(t.Context(), "credentials-unseen-orders", types.MergePatchType, disown, metav1.PatchOptions{})
	require.NoError(t, err)
	orphan(t, ns, "unseen-orders")
	// What is not mintlog's stays.
	_, err = servers().Apply(t.Context(), ns, object{"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role",
		"metadata": object{"name": "credentials-of-mine", "labels": object{"credentials.cozystack.io/grant": "true"}}})
	require.NoError(t, err)
	role, binding := grantThere(t, ns, "unseen-orders")
	require.True(t, role && binding)
	run(t)
	serve(t, "Later", users)
	install(t, ns, "Later", "app")
	awaitSecret(t, ns, "later-orders.app.account")
	awaitNoGrant(t, ns, "unseen-orders")
	role, _ = grantThere(t, ns, "of-mine")
	assert.True(t, role)
	role, binding = grantThere(t, ns, "later-orders")
	assert.True(t, role && binding)
}

func TestAHelmReleaseThatLostTheLabelOfItsKindKeepsItsGrant(t *testing.T) {
	run(t)
	ns := tenant(t, "tenant-unlabelled")
	serve(t, "Unlabelled", users)
	install(t, ns, "Unlabelled", "app")
	awaitSecret(t, ns, "unlabelled-orders.app.account")
	patchRelease(t, ns, "unlabelled-orders", `[{"op": "remove", "path": "/metadata/labels/apps.cozystack.io~1application.kind"}]`)
	never(t, "the grant goes", func() bool {
		role, binding := grantThere(t, ns, "unlabelled-orders")
		return !role || !binding
	})
}

func TestGrantsThatWentWithTheEnrolmentAreMadeAnewWithTheNext(t *testing.T) {
	run(t)
	ns := tenant(t, "tenant-again")
	serve(t, "Again", users)
	install(t, ns, "Again", "app")
	awaitSecret(t, ns, "again-orders.app.account")
	for _, name := range []string{"mintlog-accounts", "credentials-again-orders"} {
		require.NoError(t, admin().RbacV1().RoleBindings(ns).Delete(t.Context(), name, metav1.DeleteOptions{}))
	}
	require.NoError(t, admin().RbacV1().Roles(ns).Delete(t.Context(), "credentials-again-orders", metav1.DeleteOptions{}))
	require.NoError(t, servers().Enrol(t.Context(), ns))
	wait.True(t, func() bool {
		role, binding := grantThere(t, ns, "again-orders")
		return role && binding
	}, "the grant is there again")
}

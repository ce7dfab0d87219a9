package admin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

func TestEnrollWithGivenIdentities(t *testing.T) {
	t.Parallel()
	cluster := sandbox.Open(t, sandbox.Options{Apiservers: 1})
	require.NoError(t, cluster.ApplyManifest(t.Context(), "", []byte(`
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: enroller}
rules:
  - {apiGroups: [""], resources: [namespaces], verbs: [get]}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings, clusterroles], verbs: [get, create, update, bind]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: enroller}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: enroller}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: olga}]
`)))
	for name, c := range map[string]struct{ person, flag, wantError, wantWarning string }{
		"mistyped mint server": {sandbox.ClusterAdmin, "--mint-service-account=mintlgo", "mintlog/mintlgo does not exist", ""},
		"mistyped controller":  {sandbox.ClusterAdmin, "--accounts-service-account=acounts", "mintlog/acounts does not exist", ""},
		"mistyped namespace":   {sandbox.ClusterAdmin, "--namespace=mintlgo", "mintlgo/mint does not exist", ""},
		"correct name":         {sandbox.ClusterAdmin, "--mint-service-account=mint", "", ""},
		"unreadable":           {sandbox.Olga, "--mint-service-account=mint", "", "mintlog/mint, so its name was not checked"},
	} {
		t.Run(name, func(t *testing.T) {
			var printed strings.Builder
			root := program()
			root.SetOut(&printed)
			root.SetErr(&printed)
			root.SetArgs([]string{"enroll", sandbox.TenantBeta, c.flag, "--kubeconfig=" + cluster.Kubeconfig(c.person, 0)})
			if err := root.ExecuteContext(t.Context()); c.wantError == "" {
				assert.NoError(t, err)
			} else {
				assert.ErrorContains(t, err, c.wantError)
			}
			assert.Contains(t, printed.String(), c.wantWarning)
			binding, err := cluster.Kubernetes(sandbox.ClusterAdmin, 0).RbacV1().RoleBindings(sandbox.TenantBeta).Get(t.Context(), enrolment.MintRole, metav1.GetOptions{})
			require.NoError(t, err)
			assert.Equal(t, "mintlog/mint", binding.Subjects[0].Namespace+"/"+binding.Subjects[0].Name)
		})
	}
}

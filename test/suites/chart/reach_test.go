package chart

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

func TestNothingShippedReachesAPasswordClusterWide(t *testing.T) {
	rights := shipped(t)
	require.NotEmpty(t, rights.Everywhere)
	require.Empty(t, rights.PasswordsEverywhere())
}

func TestWhatReachesPasswordsIsRecognized(t *testing.T) {
	f := func(want bool, group, resource, verb string) {
		t.Helper()
		role := rbacv1.ClusterRole{Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{group}, Resources: []string{resource}, Verbs: []string{verb}},
		}}
		require.Equal(t, want, ReachesPasswords(role), "%s %s/%s", verb, group, resource)
	}
	f(true, "", "secrets", "get")
	f(true, "*", "secrets", "list")
	f(true, "", "*", "watch")
	f(true, "", "secrets/*", "get")
	f(true, "helm.toolkit.fluxcd.io", "helmreleases", "list")
	f(true, "helm.toolkit.fluxcd.io", "*", "patch")
	f(true, "rbac.authorization.k8s.io", "rolebindings", "create")
	f(true, "rbac.authorization.k8s.io", "clusterrolebindings", "patch")
	f(true, "rbac.authorization.k8s.io", "clusterroles", "bind")
	f(true, "rbac.authorization.k8s.io", "roles", "escalate")
	f(true, "", "users", "impersonate")
	f(true, "", "serviceaccounts/token", "create")
	f(true, "", "*/token", "create")
	f(false, "", "configmaps", "get")
	f(false, "credentials.cozystack.io", "*", "*")
	f(false, "rbac.authorization.k8s.io", "rolebindings", "get")
	require.True(t, ReachesPasswords(rbacv1.ClusterRole{AggregationRule: &rbacv1.AggregationRule{}}))

	reader := rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: "reader"}, Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get"}}}}
	collectedReader := *reader.DeepCopy()
	collectedReader.Labels = map[string]string{"rbac.authorization.k8s.io/aggregate-to-view": "true"}
	bound := func(role string) []rbacv1.ClusterRoleBinding {
		return []rbacv1.ClusterRoleBinding{{RoleRef: rbacv1.RoleRef{Name: role}}}
	}
	require.Empty(t, (&Rights{ClusterRoles: map[string]rbacv1.ClusterRole{"reader": reader}}).PasswordsEverywhere(), "it is bound in enrolled namespaces")
	for what, rights := range map[string]Rights{
		"bound everywhere":           {ClusterRoles: map[string]rbacv1.ClusterRole{"reader": reader}, Everywhere: bound("reader")},
		"a role of the cluster's":    {Everywhere: bound("cluster-admin")},
		"a role that others collect": {ClusterRoles: map[string]rbacv1.ClusterRole{"reader": collectedReader}},
	} {
		require.NotEmpty(t, rights.PasswordsEverywhere(), what)
	}
}

// shipped are the rights in every plain manifest of deploy/.
func shipped(t *testing.T) *Rights {
	t.Helper()
	root, err := process.Root()
	require.NoError(t, err)
	rights := &Rights{}
	deploy := os.DirFS(filepath.Join(root, "deploy"))
	require.NoError(t, fs.WalkDir(deploy, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(path)) ||
			strings.Contains("/"+path, "/chart/") || strings.HasSuffix(path, ".patch.json") {
			return err
		}
		text, err := fs.ReadFile(deploy, path)
		if err != nil {
			return err
		}
		return rights.Read(text)
	}))
	return rights
}

package admin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

func TestReboundSubjects(t *testing.T) {
	own := func(names ...string) (subjects []rbacv1.Subject) {
		for _, name := range names {
			subjects = append(subjects, rbacv1.Subject{Kind: "ServiceAccount", Namespace: "mintlog", Name: name})
		}
		return subjects
	}
	foreign := []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: "other", Name: "mintlog"}}
	for name, c := range map[string]struct {
		kind, role    string
		before, after []rbacv1.Subject
		keepFormer    bool
	}{
		"whole":                {"ClusterRole", "mintlog-accounts", own("mintlog"), own("accounts"), false},
		"kept for a rollback":  {"ClusterRole", "mintlog-mint", own("mintlog"), own("mintlog", "mint"), true},
		"finished":             {"ClusterRole", "mintlog-mint", own("mintlog", "mint"), own("mint"), false},
		"guard":                {"ClusterRole", "mintlog-named", own("mintlog"), own("mint", "accounts"), false},
		"by name":              {"Role", "mintlog-named-projector", own("mintlog"), own("projector"), false},
		"other subjects stay":  {"ClusterRole", "mintlog-mint", append(own("mintlog"), foreign...), append(foreign, own("mint")...), false},
		"another installation": {"ClusterRole", "mintlog-mint", foreign, nil, false},
		"a Role of that name":  {"Role", "mintlog-mint", own("mintlog"), nil, false},
		"a grant":              {"Role", "credentials-orders", own("mintlog"), nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			binding := &rbacv1.RoleBinding{RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: c.kind, Name: c.role}, Subjects: c.before}
			subjects, enrolls := reboundSubjects(binding, enrolment.Usual, c.keepFormer)
			assert.Equal(t, c.after, subjects)
			assert.Equal(t, c.after != nil, enrolls)
		})
	}
}

func TestEnrollExisting(t *testing.T) {
	t.Parallel()
	cluster := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	require.NoError(t, cluster.AddNamespace(t.Context(), "shop"))
	require.NoError(t, cluster.ApplyManifest(t.Context(), "shop", []byte(`
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-mint, labels: {kustomize.toolkit.fluxcd.io/name: tenants}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-mint}
subjects: [{kind: ServiceAccount, namespace: mintlog, name: mintlog}]
`)))
	const reverted = "Flux manages the rolebinding mintlog-mint in shop and will restore it"
	for _, step := range []struct {
		flags, subjects string
		warns           bool
	}{
		{"--dry-run", "mintlog", true},
		{"--add", "mintlog mint", true},
		{"--add", "mintlog mint", false},
		{"", "mint", true},
	} {
		var printed strings.Builder
		root := program()
		root.SetOut(&printed)
		root.SetErr(&printed)
		root.SetArgs(append(strings.Fields("enroll --existing "+step.flags), "--kubeconfig="+cluster.Kubeconfig(sandbox.ClusterAdmin, 0)))
		require.NoError(t, root.ExecuteContext(t.Context()))
		assert.Equal(t, step.warns, strings.Contains(printed.String(), reverted), "%s: %s", step.flags, &printed)
		binding, err := cluster.Kubernetes(sandbox.ClusterAdmin, 0).RbacV1().RoleBindings("shop").Get(t.Context(), enrolment.MintRole, metav1.GetOptions{})
		require.NoError(t, err)
		var names []string
		for _, subject := range binding.Subjects {
			names = append(names, subject.Name)
		}
		assert.Equal(t, step.subjects, strings.Join(names, " "), step.flags)
	}
}

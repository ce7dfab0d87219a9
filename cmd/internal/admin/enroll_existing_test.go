package admin

import (
	"testing"

	"github.com/stretchr/testify/assert"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/mintlog/mintlog/mint/enrolment"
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

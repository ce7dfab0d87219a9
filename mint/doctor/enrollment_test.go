package doctor

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/namedaccess"
)

func TestEnrollmentAdvice(t *testing.T) {
	f := func(name string, verdict Verdict, change func(*cluster), words ...string) {
		t.Run(name, func(t *testing.T) { expect(t, doctor.lookAtEnrolments(t.Context(), acme(change)), verdict, words...) })
	}
	named := func(c *cluster) {
		c.bindings = append(c.bindings, rbacv1.RoleBinding{ObjectMeta: metav1.ObjectMeta{Namespace: "acme", Name: namedaccess.MintRole}})
	}
	f("an unenrolled AccountSet", Fail, func(c *cluster) { c.enrolled[0].Namespace, c.releases[0].isSet = "beta", true },
		"mintlog enroll acme --accounts postgres-a.one,postgres-a.two --add")
	f("an unenrolled HelmRelease", Fail, func(c *cluster) { c.enrolled[0].Namespace = "beta" }, "mintlog enroll acme, or")
	f("enrolled both ways", Warn, named, "can read every Secret in: acme", "enrolledNamespaces")
	f("enrolled by name", OK, func(c *cluster) { named(c); c.enrolled[0].ByName = true })
	f("before Cozystack's upgrade", Warn, func(c *cluster) { c.runsCozystack = true }, "would stop its upgrade", "in: acme", "mintlog unenroll")
	f("Cozystack without its applications", OK, func(c *cluster) { c.runsCozystack, c.releases[0].isSet = true, true })

	t.Run("a missing grant is not the caller's fault", func(t *testing.T) {
		findings := judgeEvents(eventFacts{answer: answer{code: http.StatusForbidden, message: namedaccess.NotGranted("acme", "a.b.account")}})
		expect(t, findings, Warn, "--accounts a.b --add")
		assert.NotContains(t, findings[0].Mend, "as a user")
	})
}

package doctor

import (
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/enrolment"
)

func TestBuiltInStreamAdvice(t *testing.T) {
	running := func(command string, enrolled enrolment.Enrolment) *cluster {
		return acme(func(c *cluster) {
			c.reads = map[right]func() error{listPods: func() error { return nil }}
			c.pods = []corev1.Pod{{Spec: corev1.PodSpec{Containers: []corev1.Container{{Args: []string{command}}}}}}
			c.enrolled, c.releases = append(c.enrolled, enrolled), append(c.releases, application(enrolled.Namespace, "b"))
		})
	}
	whole := enrolment.Enrolment{Namespace: "mintlog", Mint: true, Accounts: true}
	named := enrolment.Enrolment{Namespace: "mintlog", Mint: true, Accounts: true, ByName: true}
	expect(t, doctor.lookAtEnrolments(t.Context(), running("stream-server", whole)), Warn, "every key of the stream", "mintlog unenroll mintlog")
	expect(t, doctor.lookAtEnrolments(t.Context(), running("stream-server", named)), OK)
	expect(t, doctor.lookAtEnrolments(t.Context(), running("all", whole)), OK)
	expect(t, doctor.lookAtStream(t.Context(), running("stream-server", named)), OK, "#connect-to-the-stream")
}

func TestFormerServiceAccounts(t *testing.T) {
	former := []string{"serviceaccount mintlog/mintlog"}
	for name, c := range map[string]struct {
		enrolled enrolment.Enrolment
		verdict  Verdict
		seen     string
	}{
		"whole":               {enrolment.Enrolment{Others: former}, Fail, "neither served nor protected"},
		"by name":             {enrolment.Enrolment{Others: former, ByName: true}, Fail, "neither served nor protected"},
		"kept for a rollback": {enrolment.Enrolment{Others: former, Mint: true, Accounts: true}, Warn, "does not use"},
	} {
		t.Run(name, func(t *testing.T) {
			c.enrolled.Namespace = "acme"
			findings := doctor.lookAtEnrolments(t.Context(), acme(func(in *cluster) { in.enrolled[0] = c.enrolled }))
			expect(t, findings, c.verdict, c.seen, "acme", "mintlog enroll --existing")
			for _, f := range findings {
				assert.NotContains(t, f.Mend, "delete", "the RoleBinding is the enrollment, and the Secrets are in use")
			}
		})
	}
}

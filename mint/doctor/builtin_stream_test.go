package doctor

import (
	"testing"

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
	moved := enrolment.Enrolment{Namespace: "shop", Others: []string{"serviceaccount mintlog/mintlog"}}
	expect(t, doctor.lookAtEnrolments(t.Context(), running("stream-server", whole)), Warn, "every key of the stream", "mintlog unenroll mintlog")
	expect(t, doctor.lookAtEnrolments(t.Context(), running("stream-server", named)), OK)
	expect(t, doctor.lookAtEnrolments(t.Context(), running("all", whole)), OK)
	expect(t, doctor.lookAtEnrolments(t.Context(), running("stream-server", moved)), Warn, "in: shop", "mintlog enroll --existing")
	expect(t, doctor.lookAtStream(t.Context(), running("stream-server", named)), OK, "#connect-to-the-stream")
}

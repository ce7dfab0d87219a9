package refusal

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestCause(t *testing.T) {
	const forbidden = `secrets "a.b.account" is forbidden: `
	for message, want := range map[string]string{
		forbidden + "exceeded quota: secrets, requested: count/secrets=1":                       "the ResourceQuota secrets is used up",
		forbidden + "status unknown for quota: new, resources: secrets":                         "the ResourceQuota new has no status",
		forbidden + "ValidatingAdmissionPolicy 'team' with binding 'b' denied request: s3cret":  "the ValidatingAdmissionPolicy team denies",
		`admission webhook "validate.kyverno.svc" denied the request: exceeded quota: s3cret, `: "the admission webhook validate.kyverno.svc denies",
		`Internal error occurred: failed calling webhook "a.example": s3cret`:                   "the admission webhook a.example is unavailable",
		`Secret "a" is invalid: data: Invalid value: "exceeded quota: s3cret,"`:                 "",
	} {
		t.Run(want, func(t *testing.T) {
			cause := Cause(&apierrors.StatusError{ErrStatus: metav1.Status{Message: message}})
			assert.Contains(t, cause, want)
			assert.Equal(t, want == "", cause == "")
			assert.NotContains(t, cause, "s3cret")
		})
	}
	assert.Empty(t, Cause(errors.New("exceeded quota: a,")))
}

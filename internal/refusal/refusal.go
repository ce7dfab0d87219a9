// Package refusal names what refused a write of a Secret, without the API server's message, which can quote the Secret.
package refusal

import (
	"errors"
	"regexp"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// Each pattern is anchored, because the rest of a message is a policy's own text.
const (
	start = `^(?:[a-z.]+ "[^"]*" is forbidden: )?`
	name  = `([a-z0-9][-a-z0-9.]{0,252})`
)

var causes = []struct {
	pattern     *regexp.Regexp
	description string
}{
	{regexp.MustCompile(start + `exceeded quota: ` + name + `,`), "the ResourceQuota $1 is used up: raise it, or delete unused objects"},
	{regexp.MustCompile(start + `status unknown for quota: ` + name + `,`), "the ResourceQuota $1 has no status yet: check kube-controller-manager"},
	{regexp.MustCompile(start + `ValidatingAdmissionPolicy '` + name + `'`), "the ValidatingAdmissionPolicy $1 denies it: satisfy that policy, or exempt mintlog"},
	{regexp.MustCompile(start + `admission webhook "` + name + `" denied`), "the admission webhook $1 denies it: satisfy its policy, or exempt mintlog"},
	{regexp.MustCompile(`^Internal error occurred: failed calling webhook "` + name + `"`), "the admission webhook $1 is unavailable"},
}

// Cause names the quota, policy or webhook behind an error, with a remedy. It returns "" for any other error.
func Cause(err error) string {
	status, isStatus := errors.AsType[*apierrors.StatusError](err)
	if !isStatus {
		return ""
	}
	message := status.ErrStatus.Message
	for _, cause := range causes {
		if match := cause.pattern.FindStringSubmatchIndex(message); match != nil {
			return string(cause.pattern.ExpandString(nil, cause.description, message, match))
		}
	}
	return ""
}

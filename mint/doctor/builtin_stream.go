package doctor

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// hasBuiltInStream is false also if the pods cannot be listed, which the pods check reports.
func (c *cluster) hasBuiltInStream() bool {
	return c.the(listPods) == nil && slices.ContainsFunc(c.pods, func(p corev1.Pod) bool {
		return slices.ContainsFunc(p.Spec.Containers, func(c corev1.Container) bool { return slices.Contains(c.Args, "stream-server") })
	})
}

// judgeOwnEnrollment warns if the mint server or the accounts controller can read the keys of the other components.
func (d *Doctor) judgeOwnEnrollment(c *cluster) []Finding {
	for _, e := range c.enrolled {
		readsAllSecrets := (e.Mint || e.Accounts) && !e.ByName
		if e.Namespace == d.Identities.Namespace && readsAllSecrets && c.hasBuiltInStream() {
			return []Finding{warn("mintlog unenroll "+e.Namespace+", or enroll it with --accounts",
				"mintlog's own namespace is enrolled as a whole: the mint server and the accounts controller can read every key of the stream, and so forge audit events")}
		}
	}
	return nil
}

// judgeFormerServiceAccounts reports the enrollments that a change of mode has left with another ServiceAccount of mintlog.
func (d *Doctor) judgeFormerServiceAccounts(c *cluster) []Finding {
	isFormer := func(other string) bool { return strings.HasPrefix(other, "serviceaccount "+d.Identities.Namespace+"/") }
	var namespaces []string
	for _, e := range c.enrolled {
		if slices.ContainsFunc(e.Others, isFormer) {
			namespaces = append(namespaces, e.Namespace)
		}
	}
	if len(namespaces) == 0 {
		return nil
	}
	return []Finding{warn("mintlog enroll --existing, with --add while you may still roll back", "enrollments name ServiceAccounts that mintlog does not use for them in: %s", some(namespaces))}
}

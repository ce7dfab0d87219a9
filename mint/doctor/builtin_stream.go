package doctor

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/enrolment"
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

// isFormerServiceAccount reports whether another subject of an enrollment is in mintlog's namespace, as after a change of mode.
func (d *Doctor) isFormerServiceAccount(other string) bool {
	return strings.HasPrefix(other, "serviceaccount "+d.Identities.Namespace+"/")
}

// awaitsRebinding is true if the admission policies ignore a namespace, because its enrollment names a former mint server.
func (d *Doctor) awaitsRebinding(e enrolment.Enrolment) bool {
	return !e.Mint && slices.ContainsFunc(e.Others, d.isFormerServiceAccount)
}

func (d *Doctor) judgeFormerServiceAccounts(c *cluster) (findings []Finding) {
	const rebind = "mintlog enroll --existing, with --add while you may still roll back"
	var unprotected, leftOver []string
	for _, e := range c.enrolled {
		if d.awaitsRebinding(e) {
			unprotected = append(unprotected, e.Namespace)
		} else if slices.ContainsFunc(e.Others, d.isFormerServiceAccount) {
			leftOver = append(leftOver, e.Namespace)
		}
	}
	if len(unprotected) > 0 {
		findings = append(findings, fail(rebind, "enrolled for former ServiceAccounts, and so neither served nor protected by the admission policies: %s", some(unprotected)))
	}
	if len(leftOver) > 0 {
		findings = append(findings, warn(rebind, "enrollments name ServiceAccounts that mintlog does not use for them in: %s", some(leftOver)))
	}
	return findings
}

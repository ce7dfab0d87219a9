package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/enrolment"
)

// kindsRecord is where the accounts role notes when it first saw the block of a kind.
const kindsRecord = "mintlog-kinds"

// lookAtPods wants all to be ready, and of one version.
func (d *Doctor) lookAtPods(_ context.Context, c *cluster) []Finding {
	if len(c.pods) == 0 {
		return []Finding{skipped("mintlog has no pods in the namespace " + d.Identities.Namespace + ": its components run elsewhere")}
	}
	findings := judgeStuckPods(c.pods, d.now())
	versions := map[string]bool{}
	active := slices.DeleteFunc(slices.Clone(c.pods), func(p corev1.Pod) bool {
		return p.Status.Phase == corev1.PodSucceeded || p.DeletionTimestamp != nil
	})
	for _, p := range active {
		versions[p.Labels["app.kubernetes.io/version"]] = true
		if slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
			return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
		}) {
			continue
		}
		findings = append(findings, unreadyPod(p))
	}
	if len(versions) > 1 {
		findings = append(findings, warn("apply the chart again, or check what blocks the rollout", "pods of several versions run: %s", some(slices.Collect(maps.Keys(versions)))))
	}
	if len(findings) == 0 {
		findings = append(findings, good("%s ready", counted(len(active), "pod is", "pods are")))
	}
	return findings
}

// served are the kinds whose applications have accounts: with one definition, whose block can be read.
func (c *cluster) served() map[string]bool {
	served := map[string]bool{}
	for _, is := range c.definitions {
		_, several := served[is.Kind]
		served[is.Kind] = !several && is.HasBlock && is.Err == nil
	}
	return served
}

// lookAtDefinitions wants every kind with a block to be served, and to be noted by the accounts role.
func (d *Doctor) lookAtDefinitions(_ context.Context, c *cluster) []Finding {
	var findings []Finding
	var kinds, unnoted []string
	served, names := c.served(), map[string][]string{}
	for _, is := range c.definitions {
		names[is.Kind] = append(names[is.Kind], is.Name)
	}
	for _, is := range c.definitions {
		switch {
		case is.Err != nil:
			findings = append(findings, fail("fix spec.credentials; mintlog definitions check FILE validates it", "the kind %s is not served, by the definition %s: %s", is.Kind, is.Name, is.Err))
		case served[is.Kind]:
			kinds = append(kinds, is.Kind)
			if c.kinds[is.Kind] == "" {
				unnoted = append(unnoted, is.Kind)
			}
		case is.HasBlock:
			findings = append(findings, fail("delete all but one", "the kind %s is not served: it has several definitions: %s", is.Kind, some(names[is.Kind])))
		}
	}
	if len(unnoted) > 0 {
		findings = append(findings, fail("check the accounts controller's pod and log", "the accounts controller has not seen the kinds %s: their applications get no accounts", some(unnoted)))
	}
	if len(kinds) == 0 {
		return append(findings, warn("enable one of the chart's definitions, or add spec.credentials to an ApplicationDefinition (docs/guides/add-a-kind.md)", "no kind is served"))
	}
	return append(findings, good("%s served: %s", counted(len(kinds), "kind is", "kinds are"), some(kinds)))
}

// lookAtEnrolments wants mintlog to be let in where there is something for it, as a whole, and nobody else.
func (d *Doctor) lookAtEnrolments(_ context.Context, c *cluster) []Finding {
	applications, accounts, served := map[string]int{}, map[string]int{}, c.served()
	for _, r := range c.releases {
		if served[r.kind] && !r.leaving {
			applications[r.Namespace]++
		}
	}
	for _, s := range c.secrets {
		if s.labelled && !s.leaving {
			accounts[s.Namespace]++
		}
	}
	var findings []Finding
	var whole, idle, never, both []string
	in := map[string]bool{}
	for _, e := range c.enrolled {
		if d.awaitsRebinding(e) {
			in[e.Namespace] = true
			continue
		}
		in[e.Namespace] = e.Mint || e.Accounts || e.ByName
		e.Others = slices.DeleteFunc(slices.Clone(e.Others), d.isFormerServiceAccount)
		findings = append(findings, judgeEnrolment(e)...)
		if !e.Mint || !e.Accounts {
			continue
		}
		whole = append(whole, e.Namespace)
		if applications[e.Namespace]+accounts[e.Namespace] == 0 && !e.ByName {
			idle = append(idle, e.Namespace)
		}
		if c.templates[e.Namespace] {
			both = append(both, e.Namespace)
		}
	}
	for _, namespace := range slices.Sorted(maps.Keys(accounts)) {
		if !in[namespace] && !c.templates[namespace] {
			findings = append(findings, fail(c.narrowestEnrollment(namespace)+", or delete its account Secrets", "%s is not enrolled and has %s, which nobody can mint or read", namespace, counted(accounts[namespace], "account Secret", "account Secrets")))
		}
	}
	for namespace, number := range applications {
		if !in[namespace] && accounts[namespace] == 0 && !c.templates[namespace] {
			never = append(never, fmt.Sprintf("%s (%d)", namespace, number))
		}
	}
	if len(both) > 0 {
		findings = append(findings, fail("run mintlog unenroll for these namespaces, or remove the CredentialTemplates from their charts",
			"both Cozystack and mintlog manage account Secrets in: %s. The admission policies deny Cozystack's writes there, so its upgrade stops", some(both)))
	}
	findings = append(findings, c.judgeWidened()...)
	findings = append(findings, d.judgeOwnEnrollment(c)...)
	findings = append(findings, d.judgeFormerServiceAccounts(c)...)
	findings = append(findings, c.judgeCozystackUpgrade()...)
	if len(never) > 0 {
		findings = append(findings, warn("if they need accounts, run mintlog enroll NAMESPACE --accounts ACCOUNTS --add; HelmReleases need it without these flags", "applications of served kinds in namespaces that are not enrolled: %s", some(never)))
	}
	if len(idle) > 0 {
		findings = append(findings, warn("mintlog unenroll NAMESPACE, unless you plan to add applications: the mint server can read every Secret there", "enrolled without an application of a served kind: %s", some(idle)))
	}
	if len(whole) == 0 && len(c.templates) > 0 {
		return append(findings, good("no namespace is enrolled, and Cozystack mints in %s", counted(len(c.templates), "namespace", "namespaces")))
	}
	if len(whole) == 0 {
		return append(findings, warn("mintlog enroll NAMESPACE --accounts ACCOUNTS --add, or without these flags to grant every Secret", "no namespace is enrolled"))
	}
	return append(findings, good("%s enrolled", counted(len(whole), "namespace is", "namespaces are")))
}

// judgeCozystackUpgrade warns before Cozystack creates CredentialTemplates: by then its upgrade has already stopped.
func (c *cluster) judgeCozystackUpgrade() []Finding {
	if !c.runsCozystack {
		return nil
	}
	var blocking []string
	for _, e := range c.enrolled {
		hasApplications := slices.ContainsFunc(c.releases, func(r release) bool { return r.Namespace == e.Namespace && !r.isSet })
		if e.Mint && hasApplications && !c.templates[e.Namespace] {
			blocking = append(blocking, e.Namespace)
		}
	}
	if len(blocking) == 0 {
		return nil
	}
	return []Finding{warn("before such an upgrade, run mintlog unenroll for these namespaces (docs/guides/install.md#upgrade-cozystack)",
		"a Cozystack release that manages account Secrets itself would stop its upgrade at the admission policies in: %s", some(blocking))}
}

// judgeEnrolment is what is wrong with one. One for neither part is left of grants, which have a check of their own.
func judgeEnrolment(e enrolment.Enrolment) []Finding {
	var findings []Finding
	if len(e.Others) > 0 {
		reach := map[bool]string{true: "the account Secrets", false: "every Secret"}[e.ByName]
		findings = append(findings, warn("delete the RoleBinding unless another installation owns it: its subject can read "+reach+" there", "in %s, other subjects are bound to mintlog's roles: %s", e.Namespace, some(e.Others)))
	}
	if e.Accounts != e.Mint || e.ByName && !e.Mint {
		missing := map[bool]string{true: "the mint server", false: "the accounts controller"}[e.Accounts]
		findings = append(findings, fail(enrollAgain(e), "%s is partially enrolled: %s has no permissions there", e.Namespace, missing))
	}
	return findings
}

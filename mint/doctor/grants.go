package doctor

import (
	"context"
	"slices"
	"strings"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/enrolment"
)

// settling is how long an application or a Secret may be there before everything is in step.
const settling = 5 * time.Second

// lookAtGrants wants the projector to reach each account Secret, and charts to use them. The accounts role keeps each grant to
// that: what is looked at is whether it does its work.
func (d *Doctor) lookAtGrants(_ context.Context, c *cluster) []Finding {
	projector := rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: d.Identities.Namespace, Name: d.Identities.Projector}
	granted, secrets := c.granted(projector), map[types.NamespacedName]bool{}
	served, enrolled, applications := c.served(), map[string]bool{}, map[types.NamespacedName]release{}
	byName := map[string]bool{}
	for _, e := range c.enrolled {
		enrolled[e.Namespace], byName[e.Namespace] = e.Accounts, e.ByName
	}
	var findings []Finding
	for _, r := range c.releases {
		applications[r.NamespacedName] = r
	}
	var ungranted, shared, bypassed, unlabelled, orphans, waiting []string
	for _, s := range c.secrets {
		secrets[s.NamespacedName] = true
		r, is := applications[s.release]
		switch {
		case s.leaving || r.leaving || d.now().Sub(s.created) < settling:
		case !s.labelled && is && served[r.kind]:
			unlabelled = append(unlabelled, s.String())
		case s.labelled && !is && !c.templates[s.Namespace]:
			orphans = append(orphans, s.String())
		case !is || !served[r.kind] || !enrolled[s.Namespace]:
		case byName[s.Namespace]:
			if r.isSet && !granted[s.NamespacedName] {
				findings = append(findings, fail(namedaccess.Command(s.Namespace, s.Name), "the account Secret %s is not granted by name", s))
			}
		case !granted[s.NamespacedName]:
			ungranted = append(ungranted, s.String())
		case c.passwords[s.release].madeAfter(s) && !slices.Contains(bypassed, s.release.String()):
			bypassed = append(bypassed, s.release.String())
		}
	}
	for name := range granted {
		if !secrets[name] && byName[name.Namespace] {
			delete(granted, name) // it may be granted before it is declared
		} else if !secrets[name] {
			waiting = append(waiting, strings.TrimSuffix(name.String(), ".account"))
		}
	}
	for _, b := range c.bindings {
		if b.RoleRef.Kind == "Role" && strings.HasPrefix(b.RoleRef.Name, enrolment.GrantPrefix) && !slices.Equal(b.Subjects, []rbacv1.Subject{projector}) {
			shared = append(shared, b.Namespace+"/"+b.Name)
		}
	}
	findings = append(findings, c.judgeNamed(byName)...)
	if len(shared) > 0 {
		findings = append(findings, fail("delete them and find out who created them; the accounts controller recreates its own", "RoleBindings that give subjects other than the projector access to account Secrets: %s", some(shared)))
	}
	if len(ungranted) > 0 {
		findings = append(findings, fail("check the pod and log of the accounts controller, which manages these Roles", "account Secrets that the projector cannot access, so they have no history: %s", some(ungranted)))
	}
	if len(bypassed) > 0 {
		findings = append(findings, fail("change the chart to read the account Secrets (docs/guides/add-a-kind.md); until then use the passwords in <release>-credentials or <release>-auth",
			"applications whose chart still generates its own passwords, so a mint reaches no engine: %s", some(bypassed)))
	}
	if len(unlabelled) > 0 {
		findings = append(findings, fail("restore the label "+accountsecret.Label+"=true (requires the break-glass group)", "account Secrets without their label, which nobody can see or mint: %s", some(unlabelled)))
	}
	if len(orphans) > 0 {
		findings = append(findings, warn("delete them unless their application will be restored (requires the break-glass group)", "account Secrets without an application: %s", some(orphans)))
	}
	if len(waiting) > 0 {
		findings = append(findings, good("%s the existing password until the first mint or a migration: %s",
			counted(len(waiting), "account predates mintlog and keeps", "accounts predate mintlog and keep"), some(waiting)))
	}
	return append(findings, good("the projector can access %s", counted(len(granted)-len(waiting), "account Secret", "account Secrets")))
}

// judgeNamed reports what is left of a whole enrollment in namespaces that are enrolled by name.
func (c *cluster) judgeNamed(byName map[string]bool) (findings []Finding) {
	for _, e := range c.enrolled {
		if e.ByName && e.Grants > 0 {
			findings = append(findings, warn(enrollAgain(e), "%s is enrolled by name, but the projector keeps %d Roles named %s* there", e.Namespace, e.Grants, enrolment.GrantPrefix))
		}
	}
	var unserved []string
	served := c.served()
	for _, r := range c.releases {
		if byName[r.Namespace] && served[r.kind] && !r.isSet && !r.leaving {
			unserved = append(unserved, r.String())
		}
	}
	if len(unserved) > 0 {
		findings = append(findings, warn("enroll the whole namespace, if they need accounts", "HelmReleases that are not served under access by name: %s", some(unserved)))
	}
	return findings
}

// enrollAgain returns the command that repairs an enrollment without widening it.
func enrollAgain(e enrolment.Enrolment) string {
	if !e.ByName {
		return "mintlog enroll " + e.Namespace
	}
	if _, err := namedaccess.SecretNames(namedaccess.Accounts(e.Secrets), accountsecret.Name); err != nil { // the Roles are missing, or were edited
		return "mintlog enroll " + e.Namespace + " --accounts ACCOUNTS, with all of its accounts"
	}
	return namedaccess.Command(e.Namespace, e.Secrets...)
}

// narrowestEnrollment returns the command that serves a namespace's account Secrets: by name, unless a HelmRelease has one.
func (c *cluster) narrowestEnrollment(namespace string) string {
	var names []string
	for _, s := range c.secrets {
		if s.Namespace != namespace || !s.labelled || s.leaving {
			continue
		}
		if slices.ContainsFunc(c.releases, func(r release) bool { return r.NamespacedName == s.release && !r.isSet }) {
			return "mintlog enroll " + namespace
		}
		names = append(names, s.Name)
	}
	slices.Sort(names)
	return namedaccess.Command(namespace, names...)
}

// judgeWidened reports the namespaces whose access by name is overridden, as when a Helm upgrade restores a whole enrollment.
func (c *cluster) judgeWidened() []Finding {
	named := map[string]bool{}
	for _, b := range c.bindings {
		named[b.Namespace] = named[b.Namespace] || b.Name == namedaccess.MintRole
	}
	var widened []string
	for _, e := range c.enrolled {
		if named[e.Namespace] && e.Mint && !e.ByName {
			widened = append(widened, e.Namespace)
		}
	}
	if len(widened) == 0 {
		return nil
	}
	return []Finding{warn("remove them from the chart's enrolledNamespaces and run mintlog enroll NAMESPACE --accounts ACCOUNTS --add; if this is intended, delete their mintlog-named* RoleBindings",
		"enrolled by name, but mintlog can read every Secret in: %s", some(widened))}
}

// granted are the Secrets that somebody may reach by grants, which name each.
func (c *cluster) granted(who rbacv1.Subject) map[types.NamespacedName]bool {
	bound := map[types.NamespacedName]bool{}
	for _, b := range c.bindings {
		if slices.Contains(b.Subjects, who) {
			bound[types.NamespacedName{Namespace: b.Namespace, Name: b.RoleRef.Name}] = true
		}
	}
	granted := map[types.NamespacedName]bool{}
	for _, role := range c.roles {
		for _, rule := range role.Rules {
			for _, name := range rule.ResourceNames {
				if _, _, is := accountsecret.Split(name); is && bound[types.NamespacedName{Namespace: role.Namespace, Name: role.Name}] {
					granted[types.NamespacedName{Namespace: role.Namespace, Name: name}] = true
				}
			}
		}
	}
	return granted
}

// madeAfter reports whether the chart wrote a password for an account when that had its account Secret already.
func (p passwords) madeAfter(s secret) bool {
	return p[s.account].After(s.created) || p[""].After(s.created)
}

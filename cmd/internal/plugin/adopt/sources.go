package adopt

import (
	"fmt"
	"strings"
)

// SourceEdits returns the lines that say what to change in the files from which the objects are deployed. No label shows
// that an object has no such file, so they do not depend on who manages it.
func (p *Plan) SourceEdits() []string {
	const heading = "Your manifests, Helm chart or Kustomize base must have these edits, or the next deploy undoes them:"
	if p.DisableOldLogin && p.External != nil {
		return nil
	}
	if p.DisableOldLogin {
		_, present := p.cluster.rejectPosition()
		hasNoLogin := !present && !p.OldLoginEnabled()
		if hasNoLogin || p.usesNoLogin() {
			return nil
		}
		return []string{heading, fmt.Sprintf("  In cluster/%s, before the rules for clients in spec.postgresql.pg_hba:", p.Cluster), "    - " + p.cluster.rejectRule()}
	}
	lines := []string{heading}
	if p.External == nil {
		lines = append(lines, fmt.Sprintf("  In cluster/%s, under spec.managed.roles:", p.Cluster), "    - "+p.roleEntry(0), "    - "+p.roleEntry(1))
	}
	var readers []string
	for _, c := range p.clients {
		readsLogin := c.reads(p.oldSecret()) || c.reads(p.Secret)
		if c.root == c.object && readsLogin {
			readers = append(readers, describe(c.object))
		}
	}
	if len(readers) == 0 {
		readers = []string{"each client"}
	}
	return append(lines, fmt.Sprintf("  In %s: replace %s with %s", strings.Join(readers, ", ")+p.inTargetNamespace(), p.oldSecret(), p.Secret))
}

// roleEntry returns a login's entry of spec.managed.roles, as YAML. It spells out the CRD's defaults, which Argo CD would
// otherwise report as a difference.
func (p *Plan) roleEntry(i int) string {
	return fmt.Sprintf("{name: %q, ensure: present, login: true, inherit: true, connectionLimit: %d, inRoles: [%q], passwordSecret: {name: %s}}",
		p.Logins[i], p.state.roles[p.cluster.owner].ConnectionLimit, p.cluster.owner, p.accountSecret(i))
}

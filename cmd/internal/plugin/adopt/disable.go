package adopt

import (
	"fmt"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/cmd/internal/gitops"
	"github.com/mintlog/mintlog/internal/annotation"
)

// rejectRule blocks the owner's clients. Unlike NOLOGIN, it leaves background workers alone and is not part of a backup.
func (c cluster) rejectRule() string { return "host all " + identifier(c.owner) + " all reject" }

// internalRule matches the pg_hba rules that apply only within the database's pod, such as the one that pg_cron needs.
var internalRule = regexp.MustCompile(`^\s*(#|local\s|host\w*\s+\S+\s+\S+\s+(127\.0\.0\.1/32|::1/128|localhost|samehost)\s)`)

// rejectPosition returns the index at which rejectRule precedes every rule for clients, and whether it is there.
func (c cluster) rejectPosition() (index int, present bool) {
	for i, rule := range c.Spec.PostgreSQL.HBA {
		if !internalRule.MatchString(rule) {
			return i, rule == c.rejectRule()
		}
	}
	return len(c.Spec.PostgreSQL.HBA), false
}

// OldLoginEnabled reports whether clients can log in as the owner.
func (p *Plan) OldLoginEnabled() bool {
	role := p.state.roles[p.cluster.owner]
	declared, _ := p.cluster.managedRole(p.cluster.owner)
	if _, present := p.cluster.rejectPosition(); present && role.Rejected {
		return false
	}
	return role.Login || declared.Login
}

// usesNoLogin reports whether NOLOGIN must take the place of rejectRule. CloudNativePG would revert it on a declared login.
func (p *Plan) usesNoLogin() bool {
	_, present := p.cluster.rejectPosition()
	declared, _ := p.cluster.managedRole(p.cluster.owner)
	editable := gitops.Manager(p.state.cluster) == "" && p.state.denied.rejectRule == nil
	return !present && !editable && !declared.Login
}

func (p *Plan) subject() string {
	if p.External != nil {
		return "database"
	}
	return "Cluster"
}

func (p *Plan) sessionList() string {
	if p.state.isMySQL() {
		return "SHOW PROCESSLIST"
	}
	return "pg_stat_activity"
}

func (p *Plan) planDisabling() {
	owner, old := p.cluster.owner, p.oldSecret()
	if !holdsLogin(p.state.target) {
		p.obstacle("secret/%s holds no login: adopt the %s first", p.Secret, p.subject())
	}
	for _, c := range p.clients {
		if c.reads(old) {
			p.obstacle("%s references secret/%s", describe(c.object), old)
		} else if c.wasAppliedWith(old) {
			p.obstacle("the next kubectl apply would return %s to secret/%s: write %s in its manifest, and apply that first", describe(c.object), old, p.Secret)
		}
	}
	if !p.OldLoginEnabled() {
		return
	}
	if sessions := p.state.roles[owner].Sessions; sessions > 0 {
		p.obstacle("%s has open sessions (%d): find their clients in %s", owner, sessions, p.sessionList())
	}
	if p.state.target != nil && annotation.Copied(p.state.owner.Annotations) && !annotation.Copied(p.state.target.Annotations) {
		p.obstacle("secret/%s is copied to other namespaces and secret/%s is not, so clients there would lose their login: move them, or remove the annotation that allows the copies", p.cluster.ownerSecret, p.Secret)
	}
	if p.External != nil {
		p.planExternalDisabling()
		return
	}
	if p.usesNoLogin() {
		p.add(Step{action: execute, sql: "ALTER ROLE " + identifier(owner) + " NOLOGIN;"}, "Disable the login %s, with ALTER ROLE NOLOGIN", owner)
		p.note("this run cannot edit cluster/%s, and NOLOGIN also stops background jobs of %s and is restored with a backup: "+
			"prefer to deploy the rule '%s' in spec.postgresql.pg_hba, and then run ALTER ROLE %s LOGIN", p.Cluster, owner, p.cluster.rejectRule(), identifier(owner))
	} else if index, present := p.cluster.rejectPosition(); !present {
		rules, rule := p.cluster.Spec.PostgreSQL.HBA, p.cluster.rejectRule()
		insert := operation{"add", fmt.Sprint("/spec/postgresql/pg_hba/", index), rule}
		if rules == nil {
			insert = operation{"add", "/spec/postgresql/pg_hba", []string{rule}}
		}
		p.patch(p.state.cluster, []operation{insert}, "Reject connections of %s with a pg_hba rule in cluster/%s", owner, p.Cluster)
		p.note("jobs that connect to localhost as %s, as pg_cron does by default, need a rule for 127.0.0.1/32 at the start of pg_hba", owner)
	}
	p.add(Step{action: awaitNoLogin}, "Confirm that %s cannot log in", owner)
}

// wasAppliedWith reports whether the manifest of the last client-side apply references a Secret.
func (c client) wasAppliedWith(secret string) bool {
	var applied object
	if c.root != c.object || applied.UnmarshalJSON([]byte(c.GetAnnotations()[corev1.LastAppliedConfigAnnotation])) != nil {
		return false
	}
	clients, _ := findClients([]*object{&applied}, "") // kubectl could not apply an invalid one either
	return slices.ContainsFunc(clients, func(c client) bool { return c.reads(secret) })
}

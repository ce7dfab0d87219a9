package adopt

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/internal/consumer"
)

func (p *Plan) planRoles() error {
	owner, roles := p.cluster.owner, p.state.roles
	var operations []operation
	var statements, settings []string
	for i, login := range p.Logins {
		secret := p.accountSecret(i)
		declared, index := p.cluster.managedRole(login)
		_, exists := roles[login]
		inherits := slices.Contains(declared.InRoles, owner) && (declared.Inherit == nil || *declared.Inherit)
		suitable := inherits && declared.Login && declared.Ensure != "absent" && declared.PasswordSecret.Name == secret
		sql, names := missingSettings(roles, owner, login)
		actsAsOwner := slices.Contains(roles[login].MemberOf, owner) && !slices.Contains(names, "role")
		hasUnknownClients := roles[login].Sessions > 0 && !holdsLogin(p.state.target)
		reusable := actsAsOwner && !hasUnknownClients // as after the Cluster was reapplied or restored
		switch {
		case index < 0 && (!exists || reusable):
			var role map[string]any
			if err := yaml.Unmarshal([]byte(p.roleEntry(i)), &role); err != nil {
				return err
			}
			if exists {
				p.note("the role %s exists and acts as %s: it is declared again, and gets the password in secret/%s", login, owner, secret)
			}
			operations = append(operations, operation{"add", "/spec/managed/roles/-", role})
		case !suitable:
			p.obstacle("the role %s exists, and is not a login of %s with the password in secret/%s: choose other names with --logins", login, owner, secret)
		}
		statements, settings = append(statements, sql...), append(settings, names...)
	}
	p.checkReplication()
	if len(operations) > 0 {
		if managed := p.cluster.Spec.Managed; managed == nil {
			operations = slices.Insert(operations, 0, operation{"add", "/spec/managed", map[string]any{"roles": []any{}}})
		} else if managed.Roles == nil {
			operations = slices.Insert(operations, 0, operation{"add", "/spec/managed/roles", []any{}})
		}
		p.patch(p.state.cluster, operations, "Add the logins to the managed roles of cluster/%s, as members of %s", p.Cluster, owner)
	}
	if len(p.Steps) > 0 || len(statements) > 0 || !holdsLogin(p.state.target) {
		p.add(Step{action: awaitLogins}, "Wait until PostgreSQL has the logins %s and %s", p.Logins[0], p.Logins[1])
	}
	if len(statements) > 0 {
		slices.Sort(settings)
		p.add(Step{action: execute, sql: strings.Join(statements, "\n")}, "Make the logins act as %s, with ALTER ROLE SET %s", owner, strings.Join(slices.Compact(settings), ", "))
		p.noteSetRole()
	}
	return nil
}

func (p *Plan) noteSetRole() {
	p.note("under SET role, a client cannot see or cancel its other sessions, a migration must name %s and not its own username, "+
		"and a later ALTER ROLE %[1]s SET does not reach the logins", p.cluster.owner)
}

func (p *Plan) checkReplication() {
	if owner := p.cluster.owner; p.state.roles[owner].Replication {
		p.obstacle("the role %s has the REPLICATION attribute, which its members do not inherit", owner)
	}
}

// checkAccessRules names the pg_hba rules of the Cluster and its Poolers that treat the logins differently from the owner.
func (p *Plan) checkAccessRules() {
	owner := p.cluster.owner
	excludes := func(rule string) bool { return rule != p.cluster.rejectRule() && excludesLogins(rule, owner, p.Logins) }
	if slices.ContainsFunc(p.cluster.Spec.PostgreSQL.HBA, excludes) {
		p.obstacle("a pg_hba rule names %s, and would not apply to the new logins: write +%[1]s", owner)
	}
	for _, pooler := range p.state.poolers {
		rules, _, _ := unstructured.NestedStringSlice(pooler.Object, "spec", "pgbouncer", "pg_hba")
		if text(pooler, "spec", "cluster", "name") == p.Cluster && slices.ContainsFunc(rules, excludes) {
			p.obstacle("a pg_hba rule of %s names %s, and would not apply to the new logins: write %[2]s,%s,%s", describe(pooler), owner, p.Logins[0], p.Logins[1])
		}
	}
	if p.state.poolersError != nil {
		p.note("the pg_hba rules of Poolers were not checked: %v", p.state.poolersError)
	}
}

// noteDefaultDatabase names the clients that may rely on the database having the name of their user.
func (p *Plan) noteDefaultDatabase() {
	if p.cluster.database != p.cluster.owner {
		return
	}
	source := p.state.source.Data
	namesDatabase := regexp.MustCompile(`(^|[^/]/|[\d*]:|dbname=)` + regexp.QuoteMeta(p.cluster.database) + `($|[?&:\s])`).MatchString
	inVariable := func(e corev1.EnvVar) bool { return namesDatabase(e.Value) }
	planned := p.plannedKeys()
	holdsLogin := func(key string) bool { return planned[key].HoldsLogin() }
	inKey := func(key string) bool {
		isUsername := planned[key].Username && strings.TrimSpace(string(source[key])) == p.cluster.owner
		return !isUsername && namesDatabase(string(source[key]))
	}
	for _, c := range p.clients {
		for _, container := range c.containers {
			keys := c.containerKeys(container.Name, p.oldSecret())
			if slices.Contains(keys, consumer.AllKeys) {
				keys = slices.Collect(maps.Keys(source))
			}
			named := slices.ContainsFunc(keys, inKey) || slices.ContainsFunc(container.Env, inVariable)
			if c.root == c.object && slices.ContainsFunc(keys, holdsLogin) && !named {
				p.note("the container %s of %s shows no database name, and the default is the username, which changes: make sure that it sets one, such as PGDATABASE=%s",
					container.Name, describe(c.object), p.cluster.database)
			}
		}
	}
}

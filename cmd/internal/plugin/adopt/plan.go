package adopt

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/mintlog/mintlog/cmd/internal/gitops"
	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/store/event"
)

type action int

const (
	grant        action = iota // add the logins to the namespace's enrollment
	create                     // create object
	merge                      // send object as a merge patch
	patch                      // apply operations to object
	awaitLogins                // wait until PostgreSQL has both logins
	execute                    // run sql on the primary
	fillSecret                 // switch, unless the Secret holds a valid login
	awaitRollout               // wait until no pod of object reads the owner's Secret
	awaitNoLogin               // wait until the owner cannot log in
)

// A Step is one change, or one wait.
type Step struct {
	Summary string

	action     action
	object     *object
	operations []operation
	sql        string
	recurs     bool // every plan has it, because only taking it shows whether it is needed
}

// An operation is part of a JSON patch.
type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value"`
}

func replace(path string, old, value any) []operation {
	return []operation{{"test", path, old}, {"replace", path, value}}
}

// A Plan is the work that remains. It may be applied only if it has no Obstacles and nothing is Managed.
type Plan struct {
	Request
	Steps     []Step
	Obstacles []string
	Managed   []string // the changes that Flux, Argo CD or Helm would revert
	Notes     []string

	state    *State
	cluster  cluster
	clients  []client
	keys     keyMap
	uri      *url.URL
	accounts []string // the namespace's new grant, or nil
}

// NewPlan makes no requests.
func NewPlan(r Request, s *State) (p *Plan, err error) {
	p = &Plan{Request: r, state: s}
	if p.cluster, err = readCluster(s.cluster); err != nil {
		return nil, err
	}
	if p.clients, err = findClients(s.objects, s.cluster.GetUID()); err != nil {
		return nil, err
	}
	p.keys, p.uri = mapKeys(s.source, s.target)
	if r.Secret == p.cluster.ownerSecret || isForeign(s.target, s.source, r.credentials()) {
		p.obstacle("secret/%s holds other data: choose a name with --to-secret", r.Secret)
		return p, nil
	}
	if _, exists := s.roles[p.cluster.owner]; !exists {
		p.obstacle("the owner %q is not a role in PostgreSQL", p.cluster.owner)
		return p, nil
	}
	if flag := p.scheduledTarget(); flag != "" && flag != targetFlag+r.Secret { // two Secrets cannot share the logins
		p.obstacle("cronjob/%s rotates another Secret: run again with %s", r.scheduleName(), flag)
		return p, nil
	}
	if !r.Prepare {
		p.checkManagedOwner()
	}
	if r.DisableOldLogin {
		p.planDisabling()
		return p, nil
	}
	if err := p.planGrant(); err != nil {
		return nil, err
	}
	p.planAccountSet()
	p.planRoles()
	p.planSecret()
	if r.Prepare {
		return p, nil
	}
	return p, p.planRotation(p.checkClients())
}

// checkManagedOwner names the clients of a second Secret with the owner's password, which are not moved.
func (p *Plan) checkManagedOwner() {
	declared, _ := p.cluster.managedRole(p.cluster.owner)
	secret := declared.PasswordSecret.Name
	if secret == "" || secret == p.cluster.ownerSecret {
		return
	}
	for _, c := range p.clients {
		if c.reads(secret) {
			p.obstacle("%s references secret/%s, which has the password of %s: run with --prepare, and move it yourself", describe(c.object), secret, p.cluster.owner)
		}
	}
}

// OldLoginEnabled reports whether the owner can log in.
func (p *Plan) OldLoginEnabled() bool { return p.state.roles[p.cluster.owner].Login }

func (p *Plan) obstacle(format string, args ...any) {
	p.Obstacles = append(p.Obstacles, fmt.Sprintf(format, args...))
}

func (p *Plan) add(step Step, format string, args ...any) {
	step.Summary = fmt.Sprintf(format, args...)
	p.Steps = append(p.Steps, step)
}

// willChange records an existing object that a step changes, if a tool would revert that.
func (p *Plan) willChange(o *object) {
	if o == nil {
		return
	}
	if manager := gitops.Manager(o); manager != "" {
		p.Managed = append(p.Managed, fmt.Sprintf("%s manages %s and would revert the change", manager, describe(o)))
	}
}

func (p *Plan) patch(o *object, operations []operation, format string, args ...any) {
	p.willChange(o)
	p.add(Step{action: patch, object: o, operations: operations}, format, args...)
}

func (p *Plan) planGrant() (err error) {
	if !p.state.installation.servesPostgres {
		p.obstacle("the kind Postgres is not installed: set the chart value definitions.postgres=true")
	}
	if p.accounts, err = p.accountsToGrant(p.state.objects); p.accounts == nil {
		return err
	}
	for _, name := range namedaccess.Roles {
		p.willChange(p.state.find("Role", name))
	}
	p.add(Step{action: grant}, "Grant mintlog the accounts %s and %s", p.credentials()[0], p.credentials()[1])
	return nil
}

func (p *Plan) newObject(apiVersion, kind, name, field string, value map[string]any) *object {
	return &object{Object: map[string]any{
		"apiVersion": apiVersion, "kind": kind, "metadata": map[string]any{"namespace": p.Namespace, "name": name}, field: value,
	}}
}

func (p *Plan) planAccountSet() {
	users := map[string]any{p.Logins[0]: map[string]any{}, p.Logins[1]: map[string]any{}}
	set := p.state.find("AccountSet", p.Cluster)
	if set == nil {
		set = p.newObject("mintlog.github.io/v1alpha1", "AccountSet", p.Cluster, "spec", map[string]any{"kind": "Postgres", "users": users})
		p.add(Step{action: create, object: set}, "Create %s", describe(set))
		return
	}
	if kind := text(set, "spec", "kind"); kind != "Postgres" {
		p.obstacle("%s must be of kind Postgres, not %s", describe(set), kind)
	}
	declared, hasUsers, _ := unstructured.NestedMap(set.Object, "spec", "users")
	var operations []operation
	for _, login := range p.Logins {
		if _, found := declared[login]; !found {
			operations = append(operations, operation{"add", "/spec/users/" + login, users[login]})
		}
	}
	if !hasUsers {
		operations = []operation{{"add", "/spec/users", users}}
	}
	if len(operations) > 0 {
		p.patch(set, operations, "Add the logins to %s", describe(set))
	}
}

func (p *Plan) planRoles() {
	owner, roles := p.cluster.owner, p.state.roles
	var operations []operation
	var statements, settings []string
	for i, login := range p.Logins {
		secret := p.credentials()[i] + event.AccountSecretSuffix
		declared, index := p.cluster.managedRole(login)
		_, exists := roles[login]
		inherits := slices.Contains(declared.InRoles, owner) && (declared.Inherit == nil || *declared.Inherit)
		suitable := inherits && declared.Login && declared.Ensure != "absent" && declared.PasswordSecret.Name == secret
		switch {
		case index < 0 && !exists:
			role := map[string]any{"name": login, "login": true, "inRoles": []string{owner}, "passwordSecret": map[string]string{"name": secret}}
			operations = append(operations, operation{"add", "/spec/managed/roles/-", role})
		case !suitable:
			p.obstacle("the role %s exists, and is not a login of %s with the password in secret/%s: choose other names with --logins", login, owner, secret)
		}
		sql, names := missingSettings(roles, owner, login)
		statements, settings = append(statements, sql...), append(settings, names...)
	}
	if roles[owner].Replication {
		p.obstacle("the role %s has the REPLICATION attribute, which its members do not inherit", owner)
	}
	for _, rule := range p.cluster.Spec.PostgreSQL.HBA {
		if excludesLogins(rule, owner, p.Logins) {
			p.obstacle("a pg_hba rule names %s, and would not apply to the new logins: write +%[1]s", owner)
		}
	}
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
	}
}

func (p *Plan) planSecret() {
	target, missing := p.state.target, map[string]any{}
	for _, key := range addressKeys {
		if value, found := p.state.source.Data[key]; found && (target == nil || target.Data[key] == nil) {
			missing[key] = base64.StdEncoding.EncodeToString(value)
		}
	}
	if len(missing) > 0 {
		step := Step{action: merge, object: p.newObject("v1", "Secret", p.Secret, "data", missing)}
		if target == nil {
			step.action = create
		}
		p.add(step, "Copy the database's address to secret/%s", p.Secret)
	}
	if target != nil && (len(missing) > 0 || !holdsLogin(target)) {
		if manager := gitops.Manager(target); manager != "" {
			p.obstacle("%s manages secret/%s and would revert each rotation: choose a name with --to-secret", manager, p.Secret)
		}
	}
	// Before a client moves, here or after --prepare, switch confirms that a password from an earlier run is still valid.
	moves := slices.ContainsFunc(p.clients, func(c client) bool { return c.root == c.object && c.reads(p.cluster.ownerSecret) })
	if !holdsLogin(target) {
		p.add(Step{action: fillSecret}, "Mint a password and write it to secret/%s", p.Secret)
	} else if moves || p.Prepare {
		p.add(Step{action: fillSecret, recurs: p.Prepare}, "Check the password in secret/%s, and replace it if it is not valid", p.Secret)
	}
}

// checkClients returns the workloads and CronJobs that read either Secret, and names what cannot be moved or restarted.
func (p *Plan) checkClients() (workloads []client) {
	old := p.cluster.ownerSecret
	isWorkload := func(o *object) bool {
		return slices.ContainsFunc(workloads, func(w client) bool { return w.object == o })
	}
	for _, c := range p.clients {
		if c.root != c.object || !c.reads(old) && !c.reads(p.Secret) {
			continue
		}
		_, problems := c.repoint(old, p.Secret, p.keys, p.state.target)
		immovable := whyImmovable(c.object)
		switch {
		case c.GetDeletionTimestamp() != nil:
			continue
		case immovable != "" && !c.reads(old):
			if c.GetKind() != "Job" && !c.keepsNoLogin(p.Secret) { // a Job only delays a rotation
				p.obstacle("%s reads secret/%s, and a rotation cannot restart it: %s", describe(c.object), p.Secret, immovable)
			}
			continue
		case immovable != "":
			problems = []string{immovable}
		}
		for _, problem := range problems {
			p.obstacle("cannot move %s: %s", describe(c.object), problem)
		}
		workloads = append(workloads, c)
	}
	for _, c := range p.clients {
		if c.root == c.object || !c.reads(old) || c.GetDeletionTimestamp() != nil {
			continue
		}
		if !isWorkload(c.root) {
			p.obstacle("cannot move %s: it reads secret/%s, but the template of %s does not", describe(c.object), old, describe(c.root))
		} else if c.GetKind() == "Job" {
			p.Notes = append(p.Notes, fmt.Sprintf("%s keeps the old login until it ends", describe(c.object)))
		}
	}
	return workloads
}

// planRotation moves one workload at a time, so that a login that does not work stops at the first, and then schedules.
func (p *Plan) planRotation(workloads []client) error {
	old := p.cluster.ownerSecret
	cronJob := p.state.find("CronJob", p.scheduleName())
	if cronJob != nil && isSet(cronJob, "spec", "suspend") {
		p.Notes = append(p.Notes, describe(cronJob)+" is suspended, so nothing rotates until you resume it")
	}
	var restarted []*object
	for _, w := range workloads {
		operations, _ := w.repoint(old, p.Secret, p.keys, p.state.target)
		if len(operations) > 0 {
			p.patch(w.object, operations, "Point %s at secret/%s%s", describe(w.object), p.Secret, p.describeKeys(w))
		}
		if !isRestartable(w.object) {
			continue
		}
		restarted = append(restarted, w.object)
		unconfirmed := cronJob == nil && pendingRollout(w.object) != ""
		if len(operations) > 0 || unconfirmed || podReading(p.clients, w.object, old) != nil {
			p.add(Step{action: awaitRollout, object: w.object}, "Wait for the rollout of %s", describe(w.object))
		}
		if text(w.object, "spec", "strategy", "type") == "Recreate" {
			p.Notes = append(p.Notes, describe(w.object)+" uses the Recreate strategy, so it is down during each restart")
		}
	}
	objects, err := p.scheduleObjects(restarted)
	for _, want := range objects {
		purpose := ""
		if want.GetKind() == "CronJob" {
			purpose = fmt.Sprintf(", which rotates every %s with the image %s", p.Every, p.state.installation.pod.Containers[0].Image)
		}
		switch have := p.state.find(want.GetKind(), want.GetName()); {
		case have == nil:
			p.add(Step{action: create, object: want}, "Create %s%s", describe(want), purpose)
		case have.GetLabels()[clusterLabel] != p.Cluster:
			p.obstacle("%s exists, and was not created by this command: delete it first", describe(have))
		case !includes(have.Object, want.Object):
			p.willChange(have)
			p.add(Step{action: merge, object: want}, "Update %s%s", describe(want), purpose)
		}
	}
	for _, secret := range p.state.installation.pod.ImagePullSecrets {
		p.Notes = append(p.Notes, fmt.Sprintf("the CronJob needs the image pull Secret %s in %s", secret.Name, p.Namespace))
	}
	return err
}

func (p *Plan) describeKeys(c client) string {
	var used []string
	for _, r := range c.references {
		if r.secret != p.cluster.ownerSecret {
			continue
		}
		if len(r.keys) == 0 {
			used = append(used, "all keys")
		}
		for _, key := range r.keys {
			if replacement := p.keys[key]; replacement != key {
				key += " as " + replacement
			}
			used = append(used, key)
		}
	}
	slices.Sort(used)
	return " (" + strings.Join(slices.Compact(used), ", ") + ")"
}

// planDisabling uses SQL unless the owner is a managed role, because declaring it would reset its other attributes.
func (p *Plan) planDisabling() {
	owner := p.cluster.owner
	if !holdsLogin(p.state.target) {
		p.obstacle("secret/%s holds no login: adopt the Cluster first", p.Secret)
	}
	for _, c := range p.clients {
		if c.reads(p.cluster.ownerSecret) {
			p.obstacle("%s references secret/%s", describe(c.object), p.cluster.ownerSecret)
		}
	}
	declared, index := p.cluster.managedRole(owner)
	if !p.OldLoginEnabled() && !declared.Login {
		return
	}
	if sessions := p.state.roles[owner].Sessions; sessions > 0 {
		p.obstacle("%s has open sessions (%d): find their clients in pg_stat_activity", owner, sessions)
	}
	if declared.Login {
		p.patch(p.state.cluster, replace(fmt.Sprintf("/spec/managed/roles/%d/login", index), true, false), "Set login: false for %s in cluster/%s", owner, p.Cluster)
	} else if index < 0 {
		p.add(Step{action: execute, sql: "ALTER ROLE " + identifier(owner) + " NOLOGIN;"}, "Disable the login %s, with ALTER ROLE NOLOGIN", owner)
	}
	p.add(Step{action: awaitNoLogin}, "Confirm that %s cannot log in", owner)
}

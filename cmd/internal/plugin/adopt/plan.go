package adopt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/mintlog/mintlog/cmd/internal/gitops"
	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/namedaccess"
)

type action int

const (
	grant         action = iota // add the logins to the namespace's enrollment
	create                      // create object
	merge                       // send object as a strategic merge patch
	setAnnotation               // send object, which has only an annotation, as a merge patch
	patch                       // apply operations to object
	awaitLogins                 // wait until the database has both logins
	execute                     // run sql on the primary
	fillSecret                  // switch, unless the Secret holds a valid login
	copyKeys                    // give the Secret the other keys of the owner's
	runTrial                    // run a Job from the CronJob
	awaitRollout                // wait until no pod of object reads the owner's Secret
	administer                  // run the plan's statements as the administrator of an External database
	awaitNewLogin               // wait until the login in the Secret works
	awaitNoLogin                // wait until the owner cannot log in
)

// A Step is one change, or one wait.
type Step struct {
	Summary string

	action     action
	object     *object
	operations []operation
	sql        string
	recurs     bool   // every plan has it, because only taking it shows whether it is needed
	ifOmitted  string // the warning for a step that rotation works without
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

func annotate(o *object, key, value string) Step {
	change := &object{}
	change.SetGroupVersionKind(o.GroupVersionKind())
	change.SetName(o.GetName())
	change.SetAnnotations(map[string]string{key: value})
	return Step{action: setAnnotation, object: change}
}

// A Plan is the work that remains. It may be applied only if it has no Obstacles and nothing is Managed.
type Plan struct {
	Request
	Steps     []Step
	Obstacles []string
	Managed   []string // the changes that Flux, Argo CD or Helm would revert
	Notes     []string
	Warnings  []string // the consequences of omitted steps

	state      *State
	cluster    cluster
	clients    []client // in the namespace of the target Secret
	neighbors  []client // in the namespace of the Cluster. Without a TargetNamespace, they are the clients
	accounts   []string // the namespace's new grant, or nil
	statements []string // for the administrator of an External database
}

// NewPlan makes no requests.
func NewPlan(r Request, s *State) (*Plan, error) {
	p, err := newFullPlan(r, s)
	if err == nil && r.PrintsSQL() {
		p.keepStepsBeforeSQL()
	}
	return p, err
}

func newFullPlan(r Request, s *State) (p *Plan, err error) {
	p = &Plan{Request: r, state: s}
	if p.cluster, err = s.readDatabase(); err != nil {
		return nil, err
	}
	if err := p.findClients(); err != nil {
		return nil, err
	}
	if r.Secret == p.oldSecret() || p.isForeign() {
		p.obstacle("%s holds other data: choose a name with --to-secret", r.Target().Describe())
		return p, nil
	}
	if _, exists := s.roles[p.cluster.owner]; !exists {
		p.obstacle("the owner %q is not a role in PostgreSQL", p.cluster.owner)
		return p, nil
	}
	if scheduled := p.scheduledTarget(); scheduled.Name != "" && scheduled != r.Target() { // two Secrets cannot share the logins
		p.obstacle("cronjob/%s rotates another Secret: run again with %s", r.scheduleName(), strings.Join(targetArguments(scheduled), " "))
		return p, nil
	}
	if rotations, i, _ := p.declared(); i >= 0 && rotations[i].Target(r.Namespace) != r.Target() {
		p.obstacle("the %s annotation of accountset/%s assigns the logins to %s: name that Secret, or remove the annotation", annotation.Rotations, r.Cluster, rotations[i].Target(r.Namespace).Describe())
		return p, nil
	}
	if r.TargetNamespace != "" {
		p.checkTargetNamespace()
	} else if annotation.Copied(s.source.Annotations) {
		p.note("secret/%s is copied to other namespaces, where its clients cannot be seen or moved: mark secret/%s in the same way, run adopt --every again, and move them before you disable the old login. If all clients are in one other namespace, use --target-namespace instead", p.cluster.ownerSecret, r.Secret)
	}
	if !r.Prepare {
		p.checkManagedOwner()
	}
	if r.DisableOldLogin {
		p.planDisabling()
		return p, nil
	}
	planLogins := p.planClusterLogins
	if r.External != nil {
		planLogins = p.planExternalLogins
	}
	if err := planLogins(); err != nil {
		return nil, err
	}
	p.planSecret()
	p.planKeys()
	p.planLoginCheck()
	if r.Prepare {
		return p, nil
	}
	return p, p.planRotation(p.checkClients())
}

func (p *Plan) planClusterLogins() error {
	if err := p.planGrant(); err != nil {
		return err
	}
	p.planAccountSet()
	if err := p.planRoles(); err != nil {
		return err
	}
	p.checkAccessRules()
	p.noteDefaultDatabase()
	return nil
}

// checkManagedOwner names the clients of a second Secret with the owner's password, which are not moved.
func (p *Plan) checkManagedOwner() {
	declared, _ := p.cluster.managedRole(p.cluster.owner)
	secret := declared.PasswordSecret.Name
	if secret == "" || secret == p.cluster.ownerSecret {
		return
	}
	for _, c := range p.neighbors {
		if c.reads(secret) {
			p.obstacle("%s references secret/%s, which has the password of %s: run with --prepare, and move it yourself", describe(c.object), secret, p.cluster.owner)
		}
	}
}

func (p *Plan) note(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

func (p *Plan) obstacle(format string, args ...any) {
	p.Obstacles = append(p.Obstacles, fmt.Sprintf(format, args...))
}

func (p *Plan) add(step Step, format string, args ...any) {
	step.Summary = fmt.Sprintf(format, args...)
	p.Steps = append(p.Steps, step)
}

// addOptional adds a step, or warns if the caller may not take it.
func (p *Plan) addOptional(step Step, denied error, format string, args ...any) {
	if denied != nil {
		p.Warnings = append(p.Warnings, fmt.Sprintf("%s (%v)", step.ifOmitted, denied))
		return
	}
	p.add(step, format, args...)
}

// OmitOptionalSteps replaces the steps with warnings, if the adoption is otherwise finished and no trial has failed.
func (p *Plan) OmitOptionalSteps() {
	if p.trialFailed() || slices.ContainsFunc(p.Steps, func(s Step) bool { return s.ifOmitted == "" }) {
		return
	}
	for _, step := range p.Steps {
		p.Warnings = append(p.Warnings, step.ifOmitted+" (run the command with --yes and without --dry-run)")
	}
	p.Steps = nil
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

// planObject creates or updates an object that the command owns. Its labels say so.
func (p *Plan) planObject(want, have *object, purpose string) {
	switch {
	case have == nil:
		p.add(Step{action: create, object: want}, "Create %s%s", describe(want), purpose)
	case !labels.SelectorFromSet(want.GetLabels()).Matches(labels.Set(have.GetLabels())):
		p.obstacle("%s exists, and was not created by this command: delete it first", describe(have))
	case !includes(have.Object, want.Object):
		p.willChange(have)
		p.add(Step{action: merge, object: want}, "Update %s%s", describe(want), purpose)
	}
}

func (p *Plan) planGrant() (err error) {
	if kind := p.state.kind(); !slices.Contains(p.state.kinds, kind) {
		p.obstacle("the kind %s is not installed: set the chart value definitions.%s=true", kind, strings.ToLower(kind[:1])+kind[1:])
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

func (p *Plan) newAccountSet() *accountset.AccountSet {
	return accountset.New(p.Namespace, p.Cluster, p.state.kind(), p.Logins[:]...)
}

func (p *Plan) planAccountSet() {
	want, existing := p.newAccountSet(), p.state.find("AccountSet", p.Cluster)
	if existing == nil {
		p.add(Step{action: create, object: want.Unstructured()}, "Create accountset/%s", want.Name)
		return
	}
	have := accountset.FromUnstructured(existing).Spec
	if have.Kind != want.Spec.Kind {
		p.obstacle("%s must be of kind %s, not %s", describe(existing), want.Spec.Kind, have.Kind)
	}
	var operations []operation
	for _, login := range p.Logins {
		if _, found := have.Users[login]; !found {
			operations = append(operations, operation{"add", "/spec/users/" + login, want.Spec.Users[login]})
		}
	}
	if have.Users == nil {
		operations = []operation{{"add", "/spec/users", want.Spec.Users}}
	}
	if len(operations) > 0 {
		p.patch(existing, operations, "Add the logins to %s", describe(existing))
	}
}

func (p *Plan) planSecret() {
	target := p.state.target
	if target != nil && consumer.Writer(target) != "" {
		p.obstacle("a controller writes secret/%s and would revert each rotation: choose a name with --to-secret", p.Secret)
	}
	if target != nil && !holdsLogin(target) {
		if manager := gitops.Manager(target); manager != "" {
			p.obstacle("%s manages secret/%s and would revert each rotation: choose a name with --to-secret", manager, p.Secret)
		}
	}
	// Before a client moves, here or after --prepare, switch confirms that a password from an earlier run is still valid.
	moves := slices.ContainsFunc(p.clients, func(c client) bool { return c.root == c.object && c.reads(p.oldSecret()) })
	if !holdsLogin(target) {
		p.add(Step{action: fillSecret}, "Mint a password and write it to %s", p.Target().Describe())
	} else if moves || p.Prepare {
		p.add(Step{action: fillSecret, recurs: p.Prepare}, "Check the password in secret/%s, and replace it if it is not valid", p.Secret)
	}
}

// checkClients returns the workloads and CronJobs that read either Secret, and names what cannot be moved or restarted.
func (p *Plan) checkClients() (workloads []client) {
	old := p.oldSecret()
	isWorkload := func(o *object) bool {
		return slices.ContainsFunc(workloads, func(w client) bool { return w.object == o })
	}
	for _, c := range p.clients {
		if c.root != c.object || !c.reads(old) && !c.reads(p.Secret) {
			continue
		}
		problems := p.checkKeys(c)
		immovable := c.whyImmovable()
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
	old := p.oldSecret()
	cronJob := p.cronJob()
	var restarted []*object
	for _, w := range workloads {
		operations := w.repoint(old, p.Secret)
		if len(operations) > 0 {
			p.patch(w.object, operations, "Point %s at secret/%s", describe(w.object), p.Secret)
		}
		if !isRestartable(w.object) {
			continue
		}
		restarted = append(restarted, w.object)
		unconfirmed := cronJob == nil && w.pendingRollout() != ""
		if len(operations) > 0 || unconfirmed || podReading(p.clients, w.object, old) != nil {
			p.add(Step{action: awaitRollout, object: w.object}, "Wait for the rollout of %s", describe(w.object))
		}
		if text(w.object, "spec", "strategy", "type") == "Recreate" {
			p.Notes = append(p.Notes, describe(w.object)+" uses the Recreate strategy, so it is down during each restart")
		}
	}
	return p.planSchedule(restarted, len(workloads) > 0)
}

func (p *Plan) planSchedule(restarted []*object, hasClients bool) error {
	const kept = "each password stays valid for one more period, in which you must restart them"
	copied := p.state.target != nil && annotation.Copied(p.state.target.Annotations)
	if copied {
		p.note("secret/%s is copied to other namespaces, where its clients cannot be seen: %s", p.Secret, kept)
	} else if !hasClients {
		p.note("no workload in %s reads secret/%s or secret/%s, so the clients cannot be seen, and you must move them yourself: %s", p.clientNamespace(), p.oldSecret(), p.Secret, kept)
	}
	objects, err := p.scheduleObjects(restarted, hasClients)
	if err != nil {
		return err
	}
	for _, want := range objects {
		existing, purpose := p.state.objects, ""
		if want.GetNamespace() != p.Namespace {
			existing, purpose = p.state.targetObjects, p.inTargetNamespace()
		}
		if want.GetKind() == "CronJob" {
			schedule, timeZone := p.timing()
			purpose = fmt.Sprintf(", which runs at %q (%s) and rotates every %s with the image %s", schedule, cmp.Or(timeZone, "local time"), p.Every, p.state.mintServer.Image())
		}
		p.planObject(want, findIn(existing, want.GetKind(), want.GetName()), purpose)
	}
	for _, secret := range p.state.mintServer.Pod.ImagePullSecrets {
		p.Notes = append(p.Notes, fmt.Sprintf("the CronJob needs the image pull Secret %s in %s", secret.Name, p.Namespace))
	}
	p.noteUnseenSessions()
	p.warnOfDoubts()
	err = p.planDeclaration(copied || !hasClients)
	p.planTrial()
	return err
}

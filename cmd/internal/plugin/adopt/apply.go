package adopt

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/internal/switching"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	api "github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/client/rotation"
	"github.com/mintlog/mintlog/mint/enrolment"
)

const fieldManager = "mintlog-adopt"

// Preflight returns an error for each request of the plan that the server would refuse. It changes nothing. Plan has
// already used the permissions to read and to run psql.
func (a *Adopter) Preflight(ctx context.Context, p *Plan) (refusals []error) {
	for _, step := range p.Steps {
		var err error
		switch step.action {
		case grant:
			err = a.grant(ctx, p, true)
		case create, merge, patch:
			err = a.write(ctx, step, metav1.DryRunAll)
			if step.object.GetKind() == "RoleBinding" && apierrors.IsNotFound(err) { // a dry run has not stored the Role
				err = nil
			}
		case administer:
			err = a.tryStatements(ctx, p)
		case awaitLogins:
			err = a.authorizeLogins(ctx, "get", "")
		case fillSecret, copyKeys:
			secret := authorizationv1.ResourceAttributes{Namespace: a.clientNamespace(), Verb: "update", Resource: "secrets", Name: a.Secret}
			err = errors.Join(a.authorizeLogins(ctx, "get", ""), a.authorizeLogins(ctx, "create", v1alpha1.MintSubresource), a.authorize(ctx, secret))
			if err == nil && p.state.target == nil {
				err = a.authorize(ctx, authorizationv1.ResourceAttributes{Namespace: a.clientNamespace(), Verb: "create", Resource: "secrets"})
			}
		}
		if err != nil {
			refusals = append(refusals, fmt.Errorf("%s: %w", step.Summary, err))
		}
	}
	return refusals
}

// ErrForbidden means that the caller lacks a permission.
var ErrForbidden = errors.New("missing permission")

func (a *Adopter) authorize(ctx context.Context, request authorizationv1.ResourceAttributes) error {
	request.Namespace = cmp.Or(request.Namespace, a.Namespace)
	review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &request}}
	review, err := a.typed.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
	if err != nil || review.Status.Allowed {
		return err
	}
	return fmt.Errorf("%w: %s on %s", ErrForbidden, request.Verb, strings.TrimSpace(strings.TrimSuffix(request.Resource+"/"+request.Subresource, "/")+" "+request.Name))
}

// readDenials checks the permissions that a plan can do without.
func (a *Adopter) readDenials(ctx context.Context) (d denials, err error) {
	check := func(verb, kind, name string) error {
		refusal := a.authorize(ctx, authorizationv1.ResourceAttributes{Verb: verb, Group: resources[kind].Group, Resource: resources[kind].Resource, Name: name})
		if !errors.Is(refusal, ErrForbidden) {
			err = cmp.Or(err, refusal)
		}
		return refusal
	}
	d.trial = cmp.Or(check("create", "Job", ""), check("get", "Job", ""), check("get", "CronJob", a.scheduleName()), check("patch", "CronJob", a.scheduleName()))
	d.declaration = check("patch", "AccountSet", a.Cluster)
	d.rejectRule = check("patch", "Cluster", a.Cluster)
	return d, err
}

func (a *Adopter) authorizeLogins(ctx context.Context, verb, subresource string) error {
	for _, name := range a.credentials() {
		request := authorizationv1.ResourceAttributes{Verb: verb, Group: v1alpha1.GroupName, Resource: v1alpha1.CredentialResource, Subresource: subresource, Name: name}
		if err := a.authorize(ctx, request); err != nil {
			return err
		}
	}
	return nil
}

// Apply takes the plan's steps, and returns a new plan as evidence that none remains.
func (a *Adopter) Apply(ctx context.Context, p *Plan) (*Plan, error) {
	for i, step := range p.Steps {
		a.Progress(fmt.Sprintf("[%d/%d] %s", i+1, len(p.Steps), step.Summary))
		if err := a.take(ctx, p, step); err != nil {
			return nil, err
		}
	}
	after, err := a.Plan(ctx)
	if err != nil {
		return nil, err
	}
	return after, after.checkFinished()
}

// checkFinished judges the plan that was made after a run.
func (p *Plan) checkFinished() error {
	if len(p.Obstacles) > 0 {
		return fmt.Errorf("the namespace changed during the run: %s", p.Obstacles[0])
	}
	for _, step := range slices.Backward(p.Steps) {
		followsOthers := step.action == runTrial && len(p.Steps) > 1
		if !step.recurs && !followsOthers {
			return fmt.Errorf("the namespace changed during the run, and this remains: %s", step.Summary)
		}
	}
	return nil
}

func (a *Adopter) reportSwitch(line string) { a.Progress("  " + line) }

func (a *Adopter) take(ctx context.Context, p *Plan, step Step) error {
	switch step.action {
	case grant:
		return a.grant(ctx, p, false)
	case awaitLogins:
		return a.poll(ctx, a.pendingLogins)
	case execute:
		_, err := a.psql(ctx, step.sql)
		return err
	case administer:
		return a.runStatements(ctx, p.statements)
	case awaitNewLogin:
		return a.poll(ctx, a.pendingNewLogin)
	case fillSecret:
		err := rotation.Switch(ctx, a.config, rotation.Options{
			Namespace: a.Namespace, Credentials: a.credentials(), Secret: a.Secret, TargetNamespace: a.TargetNamespace,
			IfOlder: math.MaxInt64, Progress: a.reportSwitch, Hooks: switching.Hooks{DeclaresRotation: true},
		})
		if errors.Is(err, rotation.ErrUnlistedClient) { // a switch has written the Secret, and the CronJob finishes it
			return nil
		}
		return err
	case copyKeys:
		return a.copyKeys(ctx, p)
	case runTrial:
		return a.runTrial(ctx)
	case awaitRollout:
		return a.poll(ctx, func(ctx context.Context) (string, error) { return a.pendingMove(ctx, p, step.object) })
	case awaitNoLogin:
		return a.poll(ctx, func(ctx context.Context) (string, error) {
			roles, err := a.readRoles(ctx)
			if err != nil || roles[p.cluster.owner].Rejected || !roles[p.cluster.owner].Login {
				return "", err
			}
			return p.cluster.owner + " can still log in", nil
		})
	}
	return a.write(ctx, step)
}

func (a *Adopter) poll(ctx context.Context, check func(context.Context) (string, error)) error {
	return api.Poll(ctx, time.Second, func(pending string) { a.Progress("  Waiting: " + pending + ".") }, check)
}

// grant reads the enrollment again, because a grant by name would end an enrollment of the whole namespace.
func (a *Adopter) grant(ctx context.Context, p *Plan, dryRun bool) error {
	objects, err := a.list(ctx, a.Namespace, "Role", "RoleBinding")
	if err != nil {
		return err
	}
	accounts, err := a.accountsToGrant(objects)
	if accounts == nil {
		return err
	}
	enroller := enrolment.Enroller{Client: a.typed, Identities: p.state.identities, DryRun: dryRun}
	logins := a.credentials()
	_, err = enroller.AddAccounts(ctx, a.Namespace, logins[:])
	return err
}

func (a *Adopter) write(ctx context.Context, step Step, dryRun ...string) error {
	o := step.object
	resource := a.dynamic.Resource(resources[o.GetKind()]).Namespace(cmp.Or(o.GetNamespace(), a.Namespace))
	if step.action == create {
		_, err := resource.Create(ctx, o, metav1.CreateOptions{FieldManager: fieldManager, DryRun: dryRun})
		return err
	}
	patchType, content := types.MergePatchType, any(o.Object)
	if step.action == merge { // it keeps what the user has added to the container, such as a CPU limit
		patchType = types.StrategicMergePatchType
	}
	if step.action == patch {
		operations := step.operations
		// A workload's operations test what they replace, and an autoscaler may change its generation at any time.
		if _, isWorkload := podSpecPaths[o.GetKind()]; !isWorkload {
			operations = append([]operation{{"test", "/metadata/generation", o.GetGeneration()}}, operations...)
		}
		patchType, content = types.JSONPatchType, operations
	}
	body, err := json.Marshal(content)
	if err == nil {
		_, err = resource.Patch(ctx, o.GetName(), patchType, body, metav1.PatchOptions{FieldManager: fieldManager, DryRun: dryRun})
	}
	return err
}

// pendingLogins tolerates refusals, because a new grant takes a moment to reach the mint server.
func (a *Adopter) pendingLogins(ctx context.Context) (string, error) {
	credentials, err := api.New(a.config, a.Namespace)
	if err != nil {
		return "", err
	}
	for _, name := range a.credentials() {
		c, err := credentials.Get(ctx, name)
		switch {
		case apierrors.IsNotFound(err), apierrors.IsForbidden(err):
			return fmt.Sprintf("%s is not served yet (see the status of accountset/%s)", name, a.Cluster), nil
		case err != nil:
			return "", err
		case c.Status.Engine != nil && c.Status.Engine.State == v1alpha1.EngineApplied:
		case c.Status.Engine != nil && a.External != nil:
			return name + ": " + c.Status.Engine.Message, nil
		case a.External != nil:
			return fmt.Sprintf("%s has no engine status (see the status of accountset/%s)", name, a.Cluster), nil
		default:
			return "CloudNativePG has not applied the password of " + name, nil
		}
	}
	return "", nil
}

func (a *Adopter) pendingMove(ctx context.Context, p *Plan, workload *object) (string, error) {
	objects, err := a.list(ctx, a.clientNamespace(), workload.GetKind(), "ReplicaSet", "Pod")
	if err != nil {
		return "", err
	}
	clients, err := findClients(objects, p.state.databaseUID())
	if err != nil {
		return "", err
	}
	for _, c := range clients {
		if c.GetUID() != workload.GetUID() {
			continue
		}
		if c.reads(p.oldSecret()) {
			return "", fmt.Errorf("the change to %s was reverted", describe(workload))
		}
		if pending := c.pendingRollout(); pending != "" {
			return describe(workload) + ": " + pending, nil
		}
	}
	if pod := podReading(clients, workload, p.oldSecret()); pod != nil {
		return fmt.Sprintf("%s still reads secret/%s", describe(pod), p.oldSecret()), nil
	}
	return "", nil
}

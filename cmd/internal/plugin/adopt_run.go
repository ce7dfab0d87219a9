package plugin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/cmd/internal/plugin/adopt"
	"github.com/mintlog/mintlog/cmd/printable"
)

const nothingChanged = "Nothing was changed."

// An adoption is one run of the adopt command.
type adoption struct {
	*adoptFlags
	client   *client
	terminal terminal
	adopter  *adopt.Adopter
	plan     *adopt.Plan
}

func (f *adoptFlags) run(ctx context.Context, c *client, t terminal) error {
	a := &adoption{adoptFlags: f, client: c, terminal: t}
	if err := a.newAdopter(); err != nil {
		return err
	}
	defer a.adopter.Close(ctx)
	if err := a.makePlan(ctx); err != nil {
		return err
	}
	a.printPlan()
	if a.request.PrintsSQL() {
		return a.printSQL(ctx)
	}
	closing := a.closingLines()
	switch {
	case len(a.plan.Steps) == 0:
		a.say("Nothing to do. " + a.outcome(a.plan))
		a.say(closing...)
		return nil
	case a.output != "":
		return printManifests(t, a.plan)
	case len(a.plan.Managed) > 0:
		a.say(closing...)
		return a.managedFailure()
	}
	conclusion, err := a.execute(ctx)
	if err != nil {
		return err
	}
	a.say(conclusion)
	a.say(closing...)
	return nil
}

func (a *adoption) say(lines ...string) {
	for _, line := range lines {
		fmt.Fprintln(a.terminal.err, printable.Escape(line))
	}
}

func (a *adoption) newAdopter() (err error) {
	a.request.Namespace = a.client.namespace
	if a.request.TargetNamespace == a.client.namespace {
		a.request.TargetNamespace, a.request.Copy = "", ""
	}
	if a.adopter, err = adopt.New(a.client.config, a.request, func(line string) { a.say(line) }); err != nil {
		return other("", "preparing the connection: %w", err)
	}
	return nil
}

func (a *adoption) makePlan(ctx context.Context) (err error) {
	if a.plan, err = a.adopter.Plan(ctx); err != nil {
		return &failure{err: err, code: a.client.call("").failed(err).code, hint: nothingChanged}
	}
	if len(a.plan.Obstacles) > 0 {
		return &failure{err: errors.New(strings.Join(a.plan.Obstacles, "\n")), code: exitUsage, hint: nothingChanged}
	}
	if a.cannotConfirm() || a.output != "" {
		a.plan.OmitOptionalSteps()
	}
	return nil
}

func (a *adoption) cannotConfirm() bool {
	return !a.yes && !a.terminal.interactive && a.dryRun == "none"
}

func (a *adoption) printPlan() {
	for i, step := range a.plan.Steps {
		a.say(fmt.Sprintf("%2d. %s", i+1, step.Summary))
	}
	for _, note := range a.plan.Notes {
		a.say("Note: " + note + ".")
	}
}

// closingLines are what the user must still do or know after the run.
func (a *adoption) closingLines() []string {
	lines := a.plan.SourceEdits()
	for _, warning := range a.plan.Warnings {
		lines = append(lines, "Warning: "+warning+".")
	}
	return lines
}

func (a *adoption) managedFailure() error {
	advice := "Deploy the roles, run with --prepare, deploy the Secret's name, and run this command again. --dry-run -o yaml prints all objects for Kustomize."
	if a.plan.External != nil {
		advice = "Run with --prepare, deploy the Secret's name, and run this command again. --dry-run -o yaml prints all objects for Kustomize."
	}
	if a.plan.DisableOldLogin {
		advice = "Deploy the rule, and run this command again."
	}
	return &failure{err: errors.New(strings.Join(a.plan.Managed, "\n")), code: exitUsage, hint: nothingChanged + " " + advice}
}

// execute checks the plan with the server, has it confirmed and applies it.
func (a *adoption) execute(ctx context.Context) (conclusion string, err error) {
	if err := a.readAdministrator(ctx); err != nil {
		return "", err
	}
	if err := preflightFailure(a.client, a.adopter.Preflight(ctx, a.plan), a.adopter.Progress); err != nil {
		return "", err
	}
	if a.dryRun == "server" {
		return "Dry run: nothing was changed.", nil
	}
	if err := a.confirm(ctx); err != nil {
		return "", err
	}
	return a.apply(ctx)
}

func (a *adoption) confirm(ctx context.Context) error {
	if a.yes {
		return nil
	}
	if a.cannotConfirm() {
		return usage("cannot confirm without a terminal: pass --yes to apply this plan")
	}
	if err := confirm(ctx, a.terminal, fmt.Sprintf("Apply this plan in %s?", printable.Name(a.client.namespace))); err != nil {
		return err
	}
	if err := checkUnchanged(ctx, a.adopter, a.plan); err != nil {
		return &failure{err: err, code: exitConflict, hint: nothingChanged + " Run the same command again."}
	}
	return nil
}

func (a *adoption) apply(ctx context.Context) (conclusion string, err error) {
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	final, err := a.adopter.Apply(ctx, a.plan)
	if err == nil {
		return "Done. " + a.outcome(final), nil
	}
	const resume = "Run the same command again to resume."
	if unfinished := unfinishedWait(err, a.timeout, resume); unfinished != nil {
		return "", unfinished
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return "", &failure{err: err, code: exitTime, hint: resume}
	}
	return "", &failure{err: err, code: a.client.call("").failed(err).code, hint: resume}
}

// checkUnchanged plans again, because a client may have appeared while the prompt was open.
func checkUnchanged(ctx context.Context, adopter *adopt.Adopter, confirmed *adopt.Plan) error {
	current, err := adopter.Plan(ctx)
	if err != nil {
		return err
	}
	sameSteps := slices.EqualFunc(current.Steps, confirmed.Steps, func(a, b adopt.Step) bool { return a.Summary == b.Summary })
	if !sameSteps || len(current.Obstacles)+len(current.Managed) > 0 {
		return errors.New("the plan has changed since it was printed")
	}
	return nil
}

func printManifests(t terminal, plan *adopt.Plan) error {
	for _, managed := range plan.Managed {
		fmt.Fprintf(t.err, "Note: %s.\n", printable.Escape(managed))
	}
	manifests, err := plan.Manifests()
	if err != nil {
		return other("", "printing the plan: %w", err)
	}
	if manifests == "" {
		return usage("the remaining steps have no manifests: run the command without --dry-run and -o")
	}
	note := "The SQL and the Secret are not in the output: --prepare applies them, and must run before a client moves."
	if plan.DisableOldLogin {
		note = "The patch needs spec.postgresql in the source, even if it is empty. Apply it, then run the command again without --dry-run and -o."
	}
	fmt.Fprintln(t.err, "Dry run: nothing was changed.", note)
	_, err = io.WriteString(t.out, manifests)
	return written(err)
}

func preflightFailure(c *client, refusals []error, say func(string)) error {
	if len(refusals) == 0 {
		return nil
	}
	code := c.call("").failed(refusals[0]).code
	for _, err := range refusals {
		say("Refused: " + strings.ReplaceAll(err.Error(), "\n", "; "))
		if errors.Is(err, adopt.ErrForbidden) || apierrors.IsForbidden(err) {
			code = exitRefused
		}
	}
	return &failure{err: errors.New("the server would refuse the steps above"), code: code, hint: nothingChanged}
}

func (a *adoption) outcome(plan *adopt.Plan) string {
	r := a.request
	switch {
	case r.DisableOldLogin:
		return "The old login is disabled."
	case r.Prepare:
		return fmt.Sprintf("%s holds a login. Move the clients to it, then run the command without --prepare.", r.Target().Describe())
	case !plan.OldLoginEnabled():
		return fmt.Sprintf("The rotation of %s is set to every %s.", r.Target().Describe(), r.Every)
	}
	flags := append(a.external.given(), "--disable-old-login")
	if r.External != nil && a.external.administrator == "" {
		flags = append(flags, "--print-sql")
	}
	return fmt.Sprintf("The rotation of %s is set to every %s. The old login still works; to disable it, run: %s", r.Target().Describe(), r.Every, adoptCommand(a.client, r, flags...))
}

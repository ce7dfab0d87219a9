package rotation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// preflight sends every request of the plan as a dry run, and prints its warnings.
func (s *switcher) preflight(ctx context.Context, seen *observation, plan *planner.Plan) error {
	if err := s.checkKeys(seen, plan); err != nil {
		return err
	}
	if err := s.checkTarget(ctx, seen); err != nil {
		return err
	}
	for _, name := range plan.Restart {
		if err := s.annotateTemplate(ctx, name, "", "dry-run", metav1.DryRunAll); err != nil {
			return err
		}
	}
	for _, name := range []string{plan.Revoke, plan.ThenRevoke} {
		if name == "" {
			continue
		}
		if _, err := s.credentials.Revoke(ctx, name, client.ChangeOptions{DryRun: true}); err != nil {
			return err
		}
	}
	if err := s.checkEngine(ctx, seen, plan); err != nil {
		return err
	}
	if err := s.checkServer(ctx, seen, plan); err != nil {
		return err
	}
	s.warn(plan.Warnings...)
	s.warnOfLimits()
	if !plan.NotDue && !s.DryRun {
		s.underway = true
	}
	if s.run.Ref.IsRemote() && !plan.NotDue {
		s.reportOnce("The target is %s.", s.run.Ref.Describe())
	}
	if !plan.NotDue {
		s.reportOnce("Checked permissions; %s.", plan.Summary)
	}
	return nil
}

func (s *switcher) credential(seen *observation, name string) *v1alpha1.Credential {
	return seen.credentials[slices.Index(s.Credentials[:], name)]
}

// checkEngine requires a way to tell when a new password works, and logs in with the stored one if it can.
func (s *switcher) checkEngine(ctx context.Context, seen *observation, plan *planner.Plan) error {
	mints := plan.Mint != "" || plan.ThenMint != ""
	if !s.can.AwaitLogin {
		switch {
		case !mints, slices.ContainsFunc(seen.credentials[:], reportsStatus):
		case s.Settle <= 0:
			return fmt.Errorf("%w: %w for %s", ErrInvalid, client.ErrEngineUnknown, cmp.Or(plan.Mint, plan.ThenMint))
		case !plan.NotDue:
			s.warn("--settle checks nothing, so clients are locked out if the engine is late or rejects the new password: set --address for a login check")
		}
		return nil
	}
	switch {
	case plan.Stored == "" && plan.Mint != "" && s.can.Try:
		return s.tryBeforeMint(ctx, seen)
	case plan.Stored == "":
		return nil
	case plan.Restore:
		return s.checkStoredLogin(ctx, s.credential(seen, plan.Stored), consumer.Data(seen.rollback.Data).Login().Password)
	}
	return s.checkStoredLogin(ctx, s.credential(seen, plan.Stored), seen.layout.logins[0].Password)
}

// storedLoginTimeout is short, because the password in the Secret should already work.
const storedLoginTimeout = 30 * time.Second

func (s *switcher) checkStoredLogin(ctx context.Context, held *v1alpha1.Credential, stored string) error {
	limited, cancel := context.WithTimeout(ctx, storedLoginTimeout)
	defer cancel()
	login := consumer.Login{Username: held.Spec.Username, Password: stored}
	err := s.engine.AwaitLogin(limited, login, s.waiting)
	if err == nil {
		s.verdicts[login] = accepted
	}
	const failed = "cannot log in as %s with the password in secret/%s: %v"
	switch unfinished, ok := errors.AsType[*client.WaitError](err); {
	case ctx.Err() != nil:
	case ok:
		return fmt.Errorf(failed, held.Name, s.Secret, unfinished.Pending)
	case client.IsTransient(err): // not wrapped, because the run would take it for an outage of the API and retry
		return fmt.Errorf(failed, held.Name, s.Secret, err)
	}
	return err
}

func (s *switcher) checkTarget(ctx context.Context, seen *observation) error {
	if _, err := s.writeTarget(ctx, seen, seen.Target.Record, true, s.data(placeholder, placeholder), metav1.DryRunAll); err != nil || seen.secret.ResourceVersion != "" {
		return err
	}
	// A new Secret is created and then updated. NotFound proves that the update is authorized.
	_, err := s.secrets.Update(ctx, seen.secret, metav1.UpdateOptions{DryRun: []string{metav1.DryRunAll}})
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// describe prints the plan of a dry run.
func (s *switcher) describe(seen *observation, step *planner.Step) {
	plan := step.Plan
	if plan.NotDue {
		s.reportNotDue(seen, step)
		return
	}
	if plan.Restore {
		s.report("Would restore the previous login in secret/%s.", s.Secret)
	}
	if plan.Mint != "" {
		s.report("Would mint %s and write it to secret/%s.", plan.Mint, s.Secret)
		s.report("Would update %s.", describeKeys(seen.layout.keys.Names(consumer.Key.HoldsLogin)))
	}
	if plan.Mint != "" && s.can.Privileges && s.Leaked == "" {
		s.report("Would compare the privileges of both logins before that write.")
	}
	for _, name := range plan.Restart {
		s.report("Would restart %s.", name)
	}
	if plan.Revoke != "" && s.run.WaitsForSessions() {
		s.report("Would wait until %s has no connection.", plan.Revoke)
	}
	if plan.Revoke != "" {
		s.report("Would revoke %s.", plan.Revoke)
	}
	switch {
	case plan.ThenMint != "":
		s.report("Would then switch to a new password of %s, and revoke %s.", plan.ThenMint, plan.ThenRevoke)
	case plan.ThenRevoke != "" && plan.ThenRevoke != plan.Revoke:
		s.report("Would then revoke %s.", plan.ThenRevoke)
	}
	s.report("Dry run: nothing was changed.")
}

func (s *switcher) reportNotDue(seen *observation, step *planner.Step) {
	switch {
	case step.Action == planner.Done:
	case s.DryRun:
		s.report("Would remove the leftover key %s from secret/%s.", rollbackKey, s.Secret)
	default:
		s.report("Removed the leftover key %s from secret/%s.", rollbackKey, s.Secret)
	}
	age := max(0, time.Since(passwordOf(s.credential(seen, step.Plan.Stored)).At))
	s.report("Nothing to do: the password of %s in secret/%s is %s old.", step.Plan.Stored, s.Secret, duration.HumanDuration(age))
}

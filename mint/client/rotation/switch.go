// Package rotation switches the clients of a database between two logins without a failed login. It implements
// "kubectl credentials switch".
//
// All state is on the target Secret, so a run can be killed at any point and the next run resumes it. There is no lease:
// a later run takes the claim and the earlier one stops. That is safe because every run keeps this order:
//
//  1. Read the Secret, then the idle login's newest operation.
//  2. Claim the Secret, conditional on the version that was read.
//  3. Mint, conditional on the operation that was read.
//  4. Write the password, conditional on still holding the claim.
//
// To replace another run's password, a run must read it in step 1. Its step 2 then either precedes the other run's
// step 4 and makes it fail, or follows it and fails itself.
package rotation

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/retry"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
)

// conflictBackoff outlasts the lag of the mint server's cache.
var conflictBackoff = wait.Backoff{Steps: 7, Duration: 50 * time.Millisecond, Factor: 2, Jitter: 0.5}

// A switcher is one run.
type switcher struct {
	Options
	credentials *client.Client
	secrets     corev1client.SecretInterface
	pods        corev1client.PodInterface
	objects     dynamic.Interface

	run      string // identifies this run's claim
	expected *state // the state that this run last saw or wrote before its mint
}

// Switch mints the idle login, writes it to the target Secret, restarts the workloads and revokes the old login. If an
// earlier switch is unfinished, it finishes that one instead. It acts with the identity in config and waits until ctx ends.
func Switch(ctx context.Context, config *rest.Config, options Options) error {
	s, err := newSwitcher(config, options)
	if err != nil {
		return err
	}
	ctx = logr.NewContext(ctx, logr.Discard()) // verbose client-go logging would print the Secret
	var p plan
	var minted v1alpha1.MintStatus
	err = retryOnConflict(func() (err error) {
		switch p, err = s.plan(ctx); {
		case err != nil:
		case p.notDue:
			err = s.removeLeftoverRollback(ctx, p.target)
		case s.DryRun:
		case p.restore != nil:
			err = s.abort(ctx, p)
		case !p.written:
			minted, err = s.claimAndMint(ctx, p)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case p.notDue:
		s.report("Nothing to do: the password of %s in secret/%s is %s old.", p.other.Name, s.Secret, duration.HumanDuration(max(0, time.Since(passwordOf(p.other).At))))
		return nil
	case s.DryRun:
		s.describe(p)
		return nil
	case p.restore != nil && p.state.Active.ID == "":
		s.report("It is neither of the two logins, so nothing was restarted or revoked. Restart the workloads yourself.")
		return nil
	case p.written:
		return s.retire(ctx, p, p.state.Active)
	}
	active := password{Credential: p.next.Name, Username: minted.Username, ID: minted.ID, Revision: minted.Revision, At: minted.At.UTC()}
	if err := s.awaitEngine(ctx, p, active, minted.Password); err != nil {
		return err
	}
	if err := s.publish(ctx, p, active, minted.Password); err != nil {
		return err
	}
	return s.retire(ctx, p, active)
}

// retryOnConflict returns the last error of step. retry.OnError alone would drop a context error.
func retryOnConflict(step func() error) (err error) {
	_ = retry.OnError(conflictBackoff, func(err error) bool { return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) }, func() error {
		err = step()
		return err
	})
	return err
}

func newSwitcher(config *rest.Config, o Options) (*switcher, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	core, err := corev1client.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	s := &switcher{Options: o, secrets: core.Secrets(o.Namespace), pods: core.Pods(o.Namespace), run: rand.Text()}
	if s.objects, err = dynamic.NewForConfig(config); err != nil {
		return nil, err
	}
	s.credentials, err = client.New(config, o.Namespace)
	return s, err
}

func (s *switcher) report(format string, args ...any) {
	if s.Progress != nil {
		s.Progress(fmt.Sprintf(format, args...))
	}
}

func (s *switcher) plan(ctx context.Context) (plan, error) {
	t, err := s.readTarget(ctx)
	if err != nil {
		return plan{}, err
	}
	retrying := s.expected != nil
	if retrying && (t.state.Claim.Run != s.expected.Claim.Run || t.state.Active.ID != s.expected.Active.ID || len(t.state.Restart) != len(s.expected.Restart)) {
		return plan{}, ErrConcurrent
	}
	s.expected = &t.state
	var logins [2]*v1alpha1.Credential
	for i, name := range s.Credentials {
		if logins[i], err = s.readLogin(ctx, name); err != nil {
			return plan{}, err
		}
	}
	p := plan{target: t}
	switch p.consumers, err = s.listConsumers(ctx); {
	case apierrors.IsForbidden(err) && !s.restarts(): // a restart must list pods to wait for the old ones
		p.warn("cannot check which pods use secret/%s without permission to list pods", s.Secret)
	case err != nil:
		return p, err
	}
	p.restart = s.workloads(p.consumers)
	if p, err = s.decide(p, logins[0], logins[1], time.Now()); err == nil {
		err = s.preflight(ctx, &p)
	}
	if errors.Is(err, ErrInUse) {
		// A run that started after the Secret was read may have minted that login.
		if now, failed := s.readTarget(ctx); failed == nil && now.secret.ResourceVersion != t.secret.ResourceVersion {
			return p, ErrConcurrent
		}
	}
	if err != nil {
		return p, err
	}
	for _, warning := range p.warnings {
		s.report("Warning: %s.", warning)
	}
	switch {
	case p.notDue:
	case p.state.Aborted:
		s.report("Checked permissions; aborting the switch to %s.", p.previous.Credential)
	case p.written || p.state.unfinished() || p.state.Claim.Run != "":
		s.report("Checked permissions; resuming the unfinished switch to %s.", p.next.Name)
	default:
		s.report("Checked permissions; %s is idle.", p.next.Name)
	}
	return p, nil
}

func (s *switcher) describe(p plan) {
	if p.restore != nil {
		s.report("Would restore the previous login in secret/%s.", s.Secret)
	}
	if !p.written {
		s.report("Would mint %s and write it to secret/%s.", p.next.Name, s.Secret)
	}
	for _, w := range p.restart {
		s.report("Would restart %s.", w)
	}
	if s.revokes(p) {
		s.report("Would revoke %s.", p.previous.Credential)
	}
	s.report("Dry run: nothing was changed.")
}

func (s *switcher) claimAndMint(ctx context.Context, p plan) (v1alpha1.MintStatus, error) {
	p.state.Claim = claim{Run: s.run, Replaces: passwordOf(p.next)}
	if err := s.writeTarget(ctx, p.target, nil); err != nil {
		return v1alpha1.MintStatus{}, err
	}
	s.expected = &p.state
	s.report("Claimed secret/%s.", s.Secret)
	minted, err := s.credentials.Mint(ctx, p.next.Name, client.ChangeOptions{Preconditions: client.Unchanged(p.next)})
	if err == nil {
		s.report("Minted %s (revision %d).", p.next.Name, minted.Revision)
	}
	return minted, err
}

// appliedOrUnknown is client.Applied for engines that may not report their state.
func appliedOrUnknown(c *v1alpha1.Credential, o v1alpha1.Operation) (string, error) {
	if client.Overwritten(c) {
		return "", fmt.Errorf("%w: the account Secret of %s was overwritten", client.ErrSuperseded, c.Name)
	}
	pending, err := client.Applied(c, o)
	if errors.Is(err, client.ErrEngineUnknown) {
		return "", nil
	}
	return pending, err
}

// await tolerates NotFound for a first revision, whose account Secret may not have reached the server's cache.
func (s *switcher) await(ctx context.Context, p password, until client.Condition) error {
	return client.Poll(ctx, time.Second, nil, func(ctx context.Context) (string, error) {
		_, err := s.credentials.Wait(ctx, p.Credential, until, client.WaitOptions{ID: p.ID})
		if unfinished, ok := errors.AsType[*client.WaitError](err); ok {
			return p.Credential + ": " + unfinished.Pending, nil
		}
		if apierrors.IsNotFound(err) && p.Revision == 1 {
			return err.Error(), nil
		}
		return "", err
	})
}

// awaitEngine waits until the new password works.
func (s *switcher) awaitEngine(ctx context.Context, p plan, active password, plaintext string) error {
	if p.login == nil && s.Settle <= 0 {
		if err := s.await(ctx, active, client.Applied); err != nil {
			return err
		}
		s.report("The engine has applied the new password.")
		return nil
	}
	if err := s.await(ctx, active, appliedOrUnknown); err != nil {
		return err
	}
	if p.login != nil {
		if err := p.login(ctx, plaintext); err != nil {
			return err
		}
		s.report("Logged in with the new password.")
	}
	if s.Settle > 0 {
		select {
		case <-time.After(s.Settle):
			s.report("Waited %s for the engine.", s.Settle)
		case <-ctx.Done():
			return &client.WaitError{Pending: "the settle time has not elapsed", Err: ctx.Err()}
		}
	}
	return s.await(ctx, active, appliedOrUnknown) // the password may have been replaced or rejected since
}

// publish writes the new login to the Secret and releases the claim, in one update.
func (s *switcher) publish(ctx context.Context, p plan, active password, plaintext string) error {
	err := retryOnConflict(func() error {
		t, err := s.readTarget(ctx)
		if err != nil {
			return err
		}
		if t.state.Claim.Run != s.run {
			return ErrConcurrent
		}
		data := s.data(active.Username, plaintext)
		if err := t.addRollback(data, active, p.previous); err != nil {
			return err
		}
		t.state = state{Active: active, Previous: p.previous, Digest: digest(active.ID, []byte(plaintext)), Restart: names(p.restart), Revoke: s.restarts()}
		return s.writeTarget(ctx, t, data)
	})
	if err == nil {
		s.report("Wrote %s to secret/%s.", active.Credential, s.Secret)
	}
	return err
}

package rotation

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/targetref"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// readLogin returns a credential. Reads come from a cache, so a dry run confirms each operation that is new to this run.
// An account without an account Secret has only a name and a username.
func (s *switcher) readLogin(ctx context.Context, i int) (*v1alpha1.Credential, error) {
	name := s.Credentials[i]
	c, err := s.credentials.Get(ctx, name)
	if apierrors.IsNotFound(err) {
		c, err = &v1alpha1.Credential{ObjectMeta: metav1.ObjectMeta{Name: name}}, nil
	}
	if err != nil {
		return nil, err
	}
	if id := passwordOf(c).ID; id != "" && id == s.confirmed[i].ID {
		c.Spec.Username = s.confirmed[i].Username
		return c, nil
	}
	status, err := s.credentials.Mint(ctx, name, client.ChangeOptions{Preconditions: client.Unchanged(c), DryRun: true})
	if err != nil {
		return nil, err
	}
	c.Spec.Username = status.Username
	s.confirmed[i] = passwordOf(c)
	return c, nil
}

// inheritEngine gives a login without an account Secret the fields from which the checks detect the engine. Both logins
// belong to one application.
func inheritEngine(login, partner *v1alpha1.Credential) {
	if login.UID == "" {
		login.Spec.Application, login.Spec.Format = partner.Spec.Application, partner.Spec.Format
	}
}

func passwordOf(c *v1alpha1.Credential) planner.Password {
	p := planner.Password{Credential: c.Name, Username: c.Spec.Username, UID: string(c.UID), Revision: c.Status.Password.Revision}
	if len(c.Status.History) > 0 {
		p.ID, p.At = c.Status.History[0].ID, c.Status.History[0].At.UTC()
	}
	return p
}

func loginOf(c *v1alpha1.Credential) planner.Login {
	origin := c.Status.Password.Origin
	l := planner.Login{
		Password: passwordOf(c), MayBeInUse: client.MayBeInUse(c), Overwritten: client.Overwritten(c),
		Minted: origin == v1alpha1.OriginMinted, Revoked: origin == v1alpha1.OriginRevoked, Declared: targetref.Parse(c.Spec.TargetSecret, c.Namespace),
	}
	neverShown := l.Revoked || origin == v1alpha1.OriginNotIssued
	l.Issued = !neverShown || l.ID == "" || l.Overwritten
	for _, operation := range c.Status.History {
		l.History = append(l.History, operation.ID)
	}
	if reportsStatus(c) && c.Status.Engine.State != v1alpha1.EngineApplied {
		l.Unapplied = fmt.Sprintf("the engine has not applied revision %d: %s", l.Revision, c.Status.Engine.Message)
	}
	return l
}

func reportsStatus(c *v1alpha1.Credential) bool {
	return c.Status.Engine != nil && c.Status.Engine.State != v1alpha1.EngineUnknown
}

func (s *switcher) mint(ctx context.Context, seen *observation, i int) error {
	c := seen.credentials[i]
	minted, err := s.credentials.Mint(ctx, c.Name, client.ChangeOptions{Preconditions: client.Unchanged(c)})
	if err != nil {
		return err
	}
	s.report("Minted %s (revision %d).", c.Name, minted.Revision)
	password := planner.Password{Credential: c.Name, Username: minted.Username, ID: minted.ID, Revision: minted.Revision, At: minted.At.UTC()}
	s.run.Minted, s.plaintext, s.confirmed[i] = password, minted.Password, password
	if err := s.awaitEngine(ctx, password); err != nil {
		return err
	}
	return s.comparePrivileges(ctx, seen, seen.layout.logins[0], s.minted())
}

// minted returns the login that the run has minted and not yet written, or the zero login.
func (s *switcher) minted() consumer.Login {
	if s.run.Minted.ID == "" {
		return consumer.Login{}
	}
	return consumer.Login{Username: s.run.Minted.Username, Password: s.plaintext}
}

func (s *switcher) revoke(ctx context.Context, seen *observation, i int) error {
	c := seen.credentials[i]
	status, err := s.credentials.Revoke(ctx, c.Name, client.ChangeOptions{Preconditions: client.Unchanged(c)})
	if err != nil {
		return fmt.Errorf("revoking %s: %w", c.Name, err)
	}
	s.confirmed[i] = planner.Password{Credential: c.Name, Username: c.Spec.Username, ID: status.ID, Revision: status.Revision}
	reported := false
	err = s.await(ctx, s.confirmed[i], func(revoked *v1alpha1.Credential, _ v1alpha1.Operation) (string, error) {
		reported = reportsStatus(revoked)
		return "", nil
	})
	if err != nil || reported || c.Name != s.Leaked {
		return err
	}
	if !s.canCheckRefusal(seen.Target.Previous) {
		s.warn("the engine does not report whether it has applied the revoke of " + c.Name + ", and the leaked password works until it has")
	}
	return s.settle(ctx)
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
func (s *switcher) await(ctx context.Context, p planner.Password, until client.Condition) error {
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
func (s *switcher) awaitEngine(ctx context.Context, minted planner.Password) error {
	if !s.can.AwaitLogin && s.Settle <= 0 {
		return s.awaitApplied(ctx, minted)
	}
	if err := s.await(ctx, minted, appliedOrUnknown); err != nil {
		return err
	}
	if s.can.AwaitLogin {
		if err := s.engine.AwaitLogin(ctx, s.minted(), s.waiting); err != nil {
			return err
		}
		s.verdicts[s.minted()] = accepted
		s.report("Logged in with the new password.")
	}
	return s.settle(ctx)
}

// awaitApplied relies on the operator alone, and passes on what its report leaves open.
func (s *switcher) awaitApplied(ctx context.Context, minted planner.Password) error {
	var engine *v1alpha1.EngineStatus
	err := s.await(ctx, minted, func(c *v1alpha1.Credential, o v1alpha1.Operation) (string, error) {
		engine = c.Status.Engine
		return client.Applied(c, o)
	})
	if err != nil {
		return err
	}
	s.report("The engine has applied the new password.")
	if engine.Message != "" {
		s.warn(minted.Credential + ": " + engine.Message)
	}
	return nil
}

func (s *switcher) settle(ctx context.Context) error {
	if s.Settle > 0 {
		select {
		case <-time.After(s.Settle):
			s.report("Waited %s for the engine.", s.Settle)
		case <-ctx.Done():
			return &client.WaitError{Pending: "the settle time has not elapsed", Err: ctx.Err()}
		}
	}
	return nil
}

package rotation

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// A passwordKey identifies one password. The refusal of an older one would prove nothing.
type passwordKey struct{ credential, id string }

func keyOf(p planner.Password) passwordKey { return passwordKey{p.Credential, p.ID} }

// A verdict is what the engine has said about a login.
type verdict int

const (
	untried verdict = iota
	accepted
	neverAccepted
)

// rememberPasswords keeps the Secret's passwords for confirmRevoke, because a switch overwrites the old one before it revokes.
func (s *switcher) rememberPasswords(seen *observation) {
	t, saved := &seen.Target, &seen.rollback
	if !t.Modified {
		s.known[keyOf(t.Active)] = consumer.Data(seen.secret.Data).Login().Password
	}
	if overwritten := consumer.Data(saved.Data).Login(); saved.MintID == t.Active.ID && overwritten.Username == t.Previous.Username {
		s.known[keyOf(t.Previous)] = overwritten.Password
	}
	if saved.Revoking != nil && saved.RevokingID == t.Previous.ID {
		s.known[keyOf(t.Previous)] = string(saved.Revoking)
	}
	if t.PreviousWorked {
		s.verdicts[s.knownLogin(t.Previous)] = accepted
	}
}

// knownLogin returns the login of a password. Its Password is empty unless the run has seen it in the Secret.
func (s *switcher) knownLogin(p planner.Password) consumer.Login {
	return consumer.Login{Username: p.Username, Password: s.known[keyOf(p)]}
}

func (s *switcher) canCheckRefusal(old planner.Password) bool {
	return s.can.AwaitRefusal && s.known[keyOf(old)] != ""
}

// tryLogin notes the engine's verdict on a login. It tries each login once, because failed attempts can lock an account.
func (s *switcher) tryLogin(ctx context.Context, login consumer.Login) error {
	if s.verdicts[login] != untried {
		return nil
	}
	works, err := s.engine.Try(ctx, login)
	switch _, undecided := errors.AsType[*client.WaitError](err); {
	case undecided:
	case err != nil:
		return err
	case works:
		s.verdicts[login] = accepted
	default:
		s.verdicts[login] = neverAccepted
	}
	return nil
}

// tryBeforeMint logs in once, so that a missing TLS is found before the mint. It also fails if a Secret that no switch has
// written does not hold the login that its username suggests, because it may be another database's.
func (s *switcher) tryBeforeMint(ctx context.Context, seen *observation) error {
	stored := seen.layout.logins[0]
	held := slices.IndexFunc(seen.Logins[:], func(l planner.Login) bool { return l.Issued && l.Username == stored.Username })
	if held < 0 || stored.Password == "" {
		return s.tryLogin(ctx, consumer.Login{Username: "mintlog-check-" + rand.Text()[:8], Password: rand.Text()})
	}
	if err := s.tryLogin(ctx, stored); err != nil {
		return err
	}
	overridden := s.Idle != "" || s.Leaked != ""
	if s.verdicts[stored] != neverAccepted || seen.Target.Written() || overridden {
		return nil
	}
	if err := s.checkStoredLogin(ctx, seen.credentials[held], stored.Password); err != nil { // the engine may only be late
		return fmt.Errorf("%w; if that Secret belongs to this database, add --idle %s", err, s.Credentials[1-held])
	}
	return nil
}

// tryOldPassword is the last chance to see that the password of an unfinished switch works.
func (s *switcher) tryOldPassword(ctx context.Context, seen *observation) error {
	previous := seen.Target.Previous
	if !seen.Target.Unfinished() || !s.canCheckRefusal(previous) {
		return nil
	}
	return s.tryLogin(ctx, s.knownLogin(previous))
}

// confirmRevoke waits until the engine refuses the old password of c, or warns that nothing has confirmed the revoke.
func (s *switcher) confirmRevoke(ctx context.Context, c *v1alpha1.Credential, old planner.Password) error {
	login := s.knownLogin(old)
	if s.refused == keyOf(old) { // the step is repeated after a conflict, and another failed login could lock the account
		return nil
	}
	if s.canCheckRefusal(old) && s.verdicts[login] != neverAccepted {
		if err := s.engine.AwaitRefusal(ctx, login, s.waiting); err != nil {
			return err
		}
		s.refused = keyOf(old)
	}
	switch {
	case s.refused == keyOf(old) && s.verdicts[login] == accepted:
		s.report("The engine refuses the old password.")
	case !reportsStatus(c):
		s.warn("this run cannot check that the engine refuses the old password of " + c.Name + ", which works until the engine applies the revoke")
	}
	return nil
}

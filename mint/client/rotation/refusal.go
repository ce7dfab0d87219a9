package rotation

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// A passwordKey identifies one password. The refusal of an older one would prove nothing.
type passwordKey struct{ credential, id string }

func keyOf(p planner.Password) passwordKey { return passwordKey{p.Credential, p.ID} }

// rememberPasswords keeps the Secret's passwords for confirmRevoke, because a switch overwrites the old one before it revokes.
func (s *switcher) rememberPasswords(seen *observation) {
	t := &seen.Target
	if !t.Modified {
		s.known[keyOf(t.Active)] = string(seen.secret.Data[corev1.BasicAuthPasswordKey])
	}
	holdsPrevious := t.Rollback != nil && t.Rollback.MintID == t.Active.ID && t.Rollback.Username == t.Previous.Username
	if holdsPrevious {
		s.known[keyOf(t.Previous)] = string(seen.rollback.Data[corev1.BasicAuthPasswordKey])
	}
	if saved := seen.rollback; saved.Revoking != nil && saved.RevokingID == t.Previous.ID {
		s.known[keyOf(t.Previous)] = string(saved.Revoking)
	}
}

func (s *switcher) canCheckRefusal(old planner.Password) bool {
	return s.RefusalCheck != nil && s.known[keyOf(old)] != ""
}

// confirmRevoke waits until the engine refuses the old password of c, or warns that nothing has confirmed the revoke.
func (s *switcher) confirmRevoke(ctx context.Context, c *v1alpha1.Credential, old planner.Password) error {
	if !s.canCheckRefusal(old) {
		if !reportsStatus(c) {
			s.warn("this run cannot check that the engine refuses the old password of " + c.Name + ", which works until the engine applies the revoke")
		}
		return nil
	}
	if s.refused == keyOf(old) { // the step is repeated after a conflict, and another failed login could lock the account
		return nil
	}
	awaitRefusal, err := s.RefusalCheck(c.Spec)
	if err != nil {
		return err
	}
	if err := awaitRefusal(ctx, s.known[keyOf(old)]); err != nil {
		return err
	}
	s.refused = keyOf(old)
	s.report("The engine refuses the old password.")
	return nil
}

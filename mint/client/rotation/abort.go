package rotation

import (
	"context"
	"encoding/json"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// rollbackKey is the key of the target Secret that holds a rollback while a switch is unfinished.
const rollbackKey = ".mintlog-rollback"

// A rollback is what a switch overwrote. Without it, the old password would exist only in running pods.
type rollback struct {
	MintID string            `json:"mintID"`
	Data   map[string][]byte `json:"data"`
	Digest string            `json:"digest,omitempty"`
}

// addRollback saves the values that data is about to replace, unless they are known not to work.
func (t target) addRollback(data map[string][]byte, active, previous password) (err error) {
	if t.modified || len(t.password()) == 0 || t.state.Active.ID != "" && t.state.Active.ID != previous.ID {
		return nil
	}
	saved := rollback{MintID: active.ID, Data: map[string][]byte{}, Digest: t.state.Digest}
	for key := range data {
		saved.Data[key] = t.secret.Data[key]
	}
	data[rollbackKey], err = json.Marshal(saved)
	return err
}

// removeLeftoverRollback removes the rollback of a finished switch. 0.3.0 leaves it when it finishes a later release's switch.
func (s *switcher) removeLeftoverRollback(ctx context.Context, t target) error {
	if _, found := t.secret.Data[rollbackKey]; !found {
		return nil
	}
	if s.DryRun {
		s.report("Would remove the leftover key %s from secret/%s.", rollbackKey, s.Secret)
		return nil
	}
	if err := s.writeTarget(ctx, t, map[string][]byte{rollbackKey: nil}); err != nil {
		return err
	}
	s.report("Removed the leftover key %s from secret/%s.", rollbackKey, s.Secret)
	return nil
}

// decideAbort plans a switch back to the previous password, which needs no mint. The plan's state is the one that
// abort will write.
func (o Options) decideAbort(p plan, a, b *v1alpha1.Credential) (plan, error) {
	failed, previous := p.state.Active, p.state.Previous
	if b.Name == failed.Credential {
		a, b = b, a
	}
	var saved rollback
	switch {
	case !p.state.unfinished() || p.modified || failed.Credential != a.Name:
		return p, invalid("secret/%s holds no unfinished switch between these credentials", o.Secret)
	case json.Unmarshal(p.secret.Data[rollbackKey], &saved) != nil || saved.MintID != failed.ID:
		return p, invalid("secret/%s has no copy of the previous password: fix the new login and resume the switch", o.Secret)
	case previous.Credential != "" && (!previous.isCurrent(b) || !wasIssued(b) || previous.Username != string(saved.Data[corev1.BasicAuthUsernameKey])):
		return p, invalid("the previous password of secret/%s is no longer valid: fix the new login and resume the switch", o.Secret)
	}
	p.next, p.other, p.previous, p.written, p.restore = b, a, failed, true, saved.Data
	p.state = state{Active: previous, Previous: failed, Digest: saved.Digest, Restart: p.state.Restart, Revoke: true, Aborted: true}
	return p, nil
}

// abort restores the Secret. What remains is the end of an ordinary switch, which any later run resumes.
func (s *switcher) abort(ctx context.Context, p plan) error {
	t := p.target
	t.state.Restart = names(p.restart)
	if t.state.Active.ID == "" {
		t.state = state{Previous: p.previous}
	}
	p.restore[rollbackKey] = nil
	if err := s.writeTarget(ctx, t, p.restore); err != nil {
		return err
	}
	s.report("Restored the previous login in secret/%s.", s.Secret)
	return nil
}

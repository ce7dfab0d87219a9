package rotation

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
)

// A plan is what one run will do, decided from one version of the target and the two logins.
type plan struct {
	target
	next     *v1alpha1.Credential // the login to switch to
	other    *v1alpha1.Credential
	previous password  // the password to revoke; zero if the Secret held neither login
	written  bool      // the Secret already holds next, so only the restart and the revoke remain
	notDue   bool      // IfOlder says to do nothing
	login    LoginFunc // optional
}

// readLogin returns a credential, confirmed by a dry run because reads come from a cache. An account without an account
// Secret has only a name and a username.
func (s *switcher) readLogin(ctx context.Context, name string) (*v1alpha1.Credential, error) {
	c, err := s.credentials.Get(ctx, name)
	if apierrors.IsNotFound(err) {
		c, err = &v1alpha1.Credential{ObjectMeta: metav1.ObjectMeta{Name: name}}, nil
	}
	if err != nil {
		return nil, err
	}
	status, err := s.credentials.Mint(ctx, name, client.ChangeOptions{Preconditions: client.Unchanged(c), DryRun: true})
	c.Spec.Username = status.Username
	return c, err
}

// decide chooses the login to mint. It makes no requests.
func (o Options) decide(t target, a, b *v1alpha1.Credential, now time.Time) (plan, error) {
	if b.Spec.Username == t.username() {
		a, b = b, a
	}
	holdsA := a.Spec.Username == t.username()
	p := plan{target: t, next: b, other: a}
	switch {
	case len(t.state.Restart) > 0:
		previous := t.state.Previous
		if t.state.Active.Credential != a.Name || previous.Credential != "" && previous.Credential != b.Name {
			return p, invalid("secret/%s has an unfinished switch to %s: finish it with the same two credentials", o.Secret, t.state.Active.Credential)
		}
		// Pods may still use b. If the password of a was replaced in the meantime, mint a again.
		p.next, p.other, p.previous, p.written = a, b, previous, t.state.Active.isCurrent(a)
	case holdsA && o.isRecent(t, a, now):
		p.notDue = true
	case holdsA && o.Idle == a.Name:
		return p, invalid("%s is not idle: secret/%s holds it", a.Name, o.Secret)
	case holdsA:
		p.previous = passwordOf(a)
	case o.Idle == a.Name, o.Idle == "" && !t.state.Claim.covers(b) && o.isIdle(t, a):
		p.next, p.other = a, b
	}
	switch {
	case p.written || p.notDue || o.isIdle(t, p.next):
		return p, nil
	case holdsA:
		return p, fmt.Errorf("%w: %s has a password that was not issued for secret/%s and may be in use", ErrInUse, p.next.Name, o.Secret)
	}
	return p, fmt.Errorf("%w: both %s and %s may be in use", ErrInUse, a.Name, b.Name)
}

func (o Options) isIdle(t target, c *v1alpha1.Credential) bool {
	return o.Idle == c.Name || !client.MayBeInUse(c) || t.state.Previous.isCurrent(c) || t.state.Claim.covers(c)
}

// isRecent reports whether the Secret holds a valid password that is younger than IfOlder.
func (o Options) isRecent(t target, held *v1alpha1.Credential, now time.Time) bool {
	active := t.state.Active
	if active.ID == "" { // filled by hand
		active = passwordOf(held)
	}
	valid := active.isCurrent(held) && held.Status.Password.Origin == v1alpha1.OriginMinted && len(t.secret.Data[corev1.BasicAuthPasswordKey]) > 0
	return o.IfOlder > 0 && valid && t.state.Claim.Run == "" && now.Sub(active.At) < o.IfOlder
}

// preflight sends every remaining request of the plan as a dry run, and rejects plans that would lock clients out.
func (s *switcher) preflight(ctx context.Context, p *plan) error {
	if err := s.checkTarget(ctx, p.target); err != nil {
		return err
	}
	if err := s.checkWorkloads(ctx, p); err != nil {
		return err
	}
	if s.revokes(*p) {
		if _, err := s.credentials.Revoke(ctx, p.previous.Credential, client.ChangeOptions{DryRun: true}); err != nil {
			return err
		}
	}
	var err error
	switch {
	case p.written:
	case s.LoginCheck != nil:
		p.login, err = s.LoginCheck(p.next.Spec)
	case s.Settle <= 0 && !reportsStatus(p.next) && !reportsStatus(p.other):
		err = fmt.Errorf("%w: %w for %s", ErrInvalid, client.ErrEngineUnknown, p.next.Name)
	}
	return err
}

func (o Options) revokes(p plan) bool { return len(o.Restart) > 0 && p.previous.Credential != "" }

func reportsStatus(c *v1alpha1.Credential) bool {
	return c.Status.Engine != nil && c.Status.Engine.State != v1alpha1.EngineUnknown
}

// minDistinctive is the length from which a password does not occur in other values by coincidence.
const minDistinctive = 16

func (s *switcher) checkTarget(ctx context.Context, t target) error {
	placeholder := s.data("dry-run", "dry-run")
	current := t.secret.Data[corev1.BasicAuthPasswordKey]
	for key, value := range t.secret.Data {
		if placeholder[key] == nil && len(current) >= minDistinctive && bytes.Contains(value, current) {
			return invalid("key %q of secret/%s contains the current password and would become stale: write the URI to it, or remove it", key, s.Secret)
		}
	}
	if err := s.writeTarget(ctx, t, placeholder, metav1.DryRunAll); err != nil || t.secret.ResourceVersion != "" {
		return err
	}
	// A new Secret is created and then updated. NotFound proves that the update is authorized.
	_, err := s.secrets.Update(ctx, t.secret, metav1.UpdateOptions{DryRun: []string{metav1.DryRunAll}})
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// checkWorkloads also requires that Restart includes the workloads of an unfinished switch, unless they were deleted.
func (s *switcher) checkWorkloads(ctx context.Context, p *plan) error {
	for _, name := range p.state.Restart {
		w, err := ParseWorkload(name)
		if err != nil {
			return err
		}
		if slices.Contains(s.Restart, w) {
			continue
		}
		if _, err := s.readWorkload(ctx, w); !apierrors.IsNotFound(err) {
			return invalid("the unfinished switch of secret/%s must also restart %s", s.Secret, w)
		}
	}
	for _, w := range s.Restart {
		if err := s.checkWorkload(ctx, p, w); err != nil {
			return err
		}
	}
	return nil
}

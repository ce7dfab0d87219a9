package rotation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
)

// A plan is what one run will do, decided from one version of the target, the two logins and the pods.
type plan struct {
	target
	consumers []consumer
	next      *v1alpha1.Credential // the login to switch to
	other     *v1alpha1.Credential
	previous  password          // the password to revoke; zero if the Secret held neither login
	restart   []Workload        // Options.Restart and the workloads found for AutoRestart
	restore   map[string][]byte // what an abort writes to the Secret
	written   bool              // next needs no mint, so only the restart and the revoke remain
	notDue    bool              // IfOlder says to run only the checks
	login     LoginFunc         // optional
	warnings  []string
}

func (p *plan) warn(format string, args ...any) {
	p.warnings = append(p.warnings, fmt.Sprintf(format, args...))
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
func (o Options) decide(p plan, a, b *v1alpha1.Credential, now time.Time) (plan, error) {
	if o.Abort && !p.state.Aborted {
		return o.decideAbort(p, a, b)
	}
	if b.Spec.Username == p.username() {
		a, b = b, a
	}
	for _, pair := range [][2]*v1alpha1.Credential{{a, b}, {b, a}} {
		if live, spare := pair[0], pair[1]; p.lost(live) && p.isUnusable(spare) {
			p.next, p.other, p.previous = spare, live, passwordOf(live)
			p.warn("secret/%s was reverted or deleted, and no longer holds %s", o.Secret, live.Name)
			return p, nil
		}
	}
	var cause string
	if p.modified {
		cause = fmt.Sprintf("secret/%s was reverted or edited after %s was written to it", o.Secret, p.state.Active.Credential)
		p.warn("%s", cause)
		cause += ", and "
		if p.state.Active.Username != p.username() || len(p.password()) == 0 {
			p.state = state{} // the record no longer says which login is idle
		}
	}
	holdsA := a.Spec.Username == p.username()
	recent, doubt := o.isRecent(p, a, now)
	p.next, p.other, p.notDue = b, a, holdsA && recent
	switch {
	case p.state.unfinished() || p.notDue && o.missedRestart(p):
		previous := p.state.Previous
		if p.state.Active.Credential != a.Name || previous.Credential != "" && previous.Credential != b.Name {
			return p, invalid("secret/%s has an unfinished switch to %s: finish it with the same two credentials", o.Secret, p.state.Active.Credential)
		}
		// Pods may still use b. If the password of a was replaced in the meantime, mint a again.
		p.next, p.other, p.previous, p.written, p.notDue = a, b, previous, p.state.Active.isCurrent(a) && !p.modified, false
	case holdsA && o.Idle == a.Name:
		return p, invalid("%s is not idle: secret/%s holds it", a.Name, o.Secret)
	case holdsA:
		p.previous = passwordOf(a)
		if doubt != "" {
			p.warn("secret/%s is due regardless of its age, because %s", o.Secret, doubt)
		}
	case o.Idle == a.Name, o.Idle == "" && !p.state.Claim.covers(b) && o.isIdle(p.target, a, b):
		p.next, p.other = a, b
	}
	switch {
	case p.written || o.isIdle(p.target, p.next, p.other):
		return p, nil
	case holdsA && cause == "":
		return p, fmt.Errorf("%w: %s has a password that was not issued for secret/%s and may be in use", ErrInUse, p.next.Name, o.Secret)
	}
	return p, fmt.Errorf("%w: %sboth %s and %s may be in use", ErrInUse, cause, a.Name, b.Name)
}

// lost reports whether the current password of c was written to the Secret, which now holds another login or none. If the
// record was lost too, the pods are the evidence.
func (p plan) lost(c *v1alpha1.Credential) bool {
	if c.Spec.Username == p.username() || !wasIssued(c) || p.state.Claim.covers(c) {
		return false
	}
	return p.state.Active.isCurrent(c) || slices.ContainsFunc(p.consumers, func(pod consumer) bool {
		return pod.mintID != "" && pod.mintID == passwordOf(c).ID || p.username() == "" && pod.Status.Phase == corev1.PodRunning
	})
}

// isUnusable reports whether nobody knows the password of c: it was revoked, never issued, or minted by a run that died.
func (t target) isUnusable(c *v1alpha1.Credential) bool {
	return !client.MayBeInUse(c) || t.state.Claim.covers(c) && !t.state.Claim.Replaces.isCurrent(c)
}

// wasIssued is client.MayBeInUse without its doubts about restored accounts.
func wasIssued(c *v1alpha1.Credential) bool {
	origin := c.Status.Password.Origin
	return origin != v1alpha1.OriginNotIssued && origin != v1alpha1.OriginRevoked || len(c.Status.History) == 0 || client.Overwritten(c)
}

func (o Options) isIdle(t target, c, other *v1alpha1.Credential) bool {
	restoredTogether := t.state.Active.isCurrent(other) && !wasIssued(c)
	return o.Idle == c.Name || !client.MayBeInUse(c) || t.state.Previous.isCurrent(c) || t.state.Claim.covers(c) || restoredTogether
}

// isRecent reports whether the Secret holds a valid password that is younger than IfOlder. If the password is young
// enough but may not be valid, doubt says why.
func (o Options) isRecent(p plan, held *v1alpha1.Credential, now time.Time) (recent bool, doubt string) {
	active, recorded := p.state.Active, p.state.Active.ID != ""
	if !recorded { // filled by hand, unless the pods show that a switch has written it
		active = passwordOf(held)
	}
	if o.IfOlder <= 0 || now.Sub(active.At) >= o.IfOlder {
		return false, ""
	}
	dependsOnWriter := recorded && p.state.Digest == "" && len(p.secret.ManagedFields) > 0
	switch {
	case p.modified || len(p.password()) == 0:
		doubt = "its password was changed or removed"
	case !recorded && slices.ContainsFunc(p.consumers, func(c consumer) bool { return c.mintID != "" }):
		doubt = "it has lost the record of its last switch"
	case dependsOnWriter && p.passwordWriter().Manager != fieldManager:
		doubt = fmt.Sprintf("its password was last written by %q, and the last switch recorded no digest to compare it with", p.passwordWriter().Manager)
	case o.URI != nil && !p.hasLoginInURI(o.URIKey):
		doubt = fmt.Sprintf("its key %q does not hold a URI with the current login", o.URIKey)
	case !active.isCurrent(held) || held.Status.Password.Origin != v1alpha1.OriginMinted:
		doubt = "its password is not a current, minted password of " + held.Name
	case reportsStatus(held) && held.Status.Engine.State != v1alpha1.EngineApplied:
		doubt = "the engine has not applied the password of " + held.Name
	case p.state.Claim.Run != "":
		doubt = "an earlier run did not finish"
	}
	return doubt == "", doubt
}

func (t target) hasLoginInURI(key string) bool {
	uri, err := url.Parse(string(t.secret.Data[key]))
	return err == nil && uri.User.String() == url.UserPassword(t.username(), string(t.password())).String()
}

// missedRestart reports whether the last switch left out a workload that this run restarts.
func (o Options) missedRestart(p plan) bool {
	return slices.ContainsFunc(p.consumers, func(c consumer) bool {
		return c.pinned && c.predates(p.target) && slices.Contains(p.restart, c.owner)
	})
}

// preflight sends every remaining request of the plan as a dry run, and rejects plans that would lock clients out.
func (s *switcher) preflight(ctx context.Context, p *plan) error {
	if err := s.checkTarget(ctx, p.target); err != nil {
		return err
	}
	if err := s.checkWorkloads(ctx, p); err != nil {
		return err
	}
	if err := s.checkConsumers(p); err != nil {
		return err
	}
	if s.revokes(*p) {
		if _, err := s.credentials.Revoke(ctx, p.previous.Credential, client.ChangeOptions{DryRun: true}); err != nil {
			return err
		}
	}
	var err error
	switch {
	case p.restore != nil && p.state.Active.ID == "":
	case p.restore != nil:
		err = s.checkStoredLogin(ctx, p.next, p.restore[corev1.BasicAuthPasswordKey])
	case p.written:
		err = s.checkStoredLogin(ctx, p.next, p.password())
	case s.LoginCheck != nil:
		if p.login, err = s.LoginCheck(p.next.Spec); err == nil && p.notDue {
			err = s.checkStoredLogin(ctx, p.other, p.password())
		}
	case s.Settle <= 0 && !reportsStatus(p.next) && !reportsStatus(p.other):
		err = fmt.Errorf("%w: %w for %s", ErrInvalid, client.ErrEngineUnknown, p.next.Name)
	}
	return err
}

// storedLoginTimeout is short, because the password in the Secret should already work.
const storedLoginTimeout = 30 * time.Second

// checkStoredLogin logs in with the password in the Secret, if a login check is configured.
func (s *switcher) checkStoredLogin(ctx context.Context, held *v1alpha1.Credential, stored []byte) error {
	if s.LoginCheck == nil {
		return nil
	}
	login, err := s.LoginCheck(held.Spec)
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, storedLoginTimeout)
	defer cancel()
	err = login(limited, string(stored))
	if unfinished, ok := errors.AsType[*client.WaitError](err); ok && ctx.Err() == nil {
		return fmt.Errorf("cannot log in as %s with the password in secret/%s: %s", held.Name, s.Secret, unfinished.Pending)
	}
	return err
}

func (o Options) restarts() bool { return len(o.Restart) > 0 || o.AutoRestart }

func (o Options) revokes(p plan) bool { return o.restarts() && p.previous.Credential != "" }

func reportsStatus(c *v1alpha1.Credential) bool {
	return c.Status.Engine != nil && c.Status.Engine.State != v1alpha1.EngineUnknown
}

// minDistinctive is the length from which a password does not occur in other values by coincidence.
const minDistinctive = 16

func (s *switcher) checkTarget(ctx context.Context, t target) error {
	placeholder := s.data("dry-run", "dry-run")
	current := t.password()
	for key, value := range t.secret.Data {
		if placeholder[key] == nil && key != rollbackKey && len(current) >= minDistinctive && bytes.Contains(value, current) {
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

// workloads returns Restart and, for AutoRestart, the workloads of the consumers.
func (o Options) workloads(consumers []consumer) []Workload {
	restart := slices.Clone(o.Restart)
	for _, c := range consumers {
		if o.AutoRestart && c.owner.restartable() && c.DeletionTimestamp == nil && !slices.Contains(restart, c.owner) {
			restart = append(restart, c.owner)
		}
	}
	return restart
}

// checkWorkloads also requires that the plan includes the workloads of an unfinished switch, unless they were deleted.
func (s *switcher) checkWorkloads(ctx context.Context, p *plan) error {
	for _, name := range p.state.Restart {
		w, err := ParseWorkload(name)
		if err != nil {
			return err
		}
		if slices.Contains(p.restart, w) {
			continue
		}
		switch _, err := s.readWorkload(ctx, w); {
		case apierrors.IsNotFound(err):
		case s.AutoRestart:
			p.restart = append(p.restart, w)
		default:
			return invalid("the unfinished switch of secret/%s must also restart %s", s.Secret, w)
		}
	}
	if len(p.state.Restart) == 0 && p.state.Revoke && !s.restarts() {
		return invalid("the unfinished switch of secret/%s must also restart its clients", s.Secret)
	}
	if s.AutoRestart && len(p.consumers) == 0 {
		p.warn("no running pod reads secret/%s", s.Secret)
	}
	for _, w := range p.restart {
		if err := s.checkWorkload(ctx, p, w); err != nil {
			return err
		}
	}
	return nil
}

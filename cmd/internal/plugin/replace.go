package plugin

import (
	"cmp"
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	api "github.com/mintlog/mintlog/mint/client"
)

// seedingTimeout is how long mint waits for the account Secret of an account that may have just been declared.
var seedingTimeout = 10 * time.Second

// A replacement is what a mint may replace.
type replacement struct {
	preconditions *v1alpha1.Preconditions // nil: whatever it is
	inUse         string                  // why somebody has to be asked before
	unused        bool                    // nobody can be using the password
	first         bool                    // no password was issued before
	current       v1alpha1.Credential     // empty unless it was read
}

// replace finds out what the mint replaces, unless the flags leave it open.
func (m *minting) replace(ctx context.Context, c *client, t terminal, a call, given *v1alpha1.Preconditions) (replacement, error) {
	if m.origin == "" && (m.yes || given != nil || a.dryRun) {
		return replacement{preconditions: given}, nil
	}
	current, err := c.credential(ctx, a.credential)
	if m.origin == "" && apierrors.IsForbidden(err) {
		return replacement{inUse: "You lack permission to check whether the current password is in use."}, nil
	}
	if apierrors.IsNotFound(err) && (m.origin == "" || m.origin == v1alpha1.OriginNotIssued) {
		current, err = c.awaitSeeding(ctx, t, a)
	}
	if err != nil {
		return replacement{}, err
	}
	password := current.Status.Password
	r := replacement{preconditions: api.Unchanged(&current), unused: given == nil && !api.MayBeInUse(&current), current: current}
	r.first = password.Origin == v1alpha1.OriginNotIssued && !api.MayBeInUse(&current)
	switch {
	case m.origin != "":
		if given != nil {
			r.preconditions.ID, r.preconditions.Revision = cmp.Or(given.ID, r.preconditions.ID), given.Revision
		}
		return r, m.checkOrigin(a, &current)
	case current.UID == "":
		r.inUse = "The account has no account Secret, so a password that predates mintlog may be in use."
	case !r.unused:
		since := ""
		if password.At != nil {
			since = fmt.Sprintf(", %s ago", age(t.now(), password.At.Time))
		}
		r.inUse = fmt.Sprintf("The current password (%s%s) may be in use.", printable.Name(password.Origin), since)
	}
	return r, nil
}

// awaitSeeding tells apart three accounts that have no credential. An undeclared one is an error. A new one is seeded
// shortly. One that predates mintlog is never seeded, and yields the zero credential.
func (c *client) awaitSeeding(ctx context.Context, t terminal, a call) (current v1alpha1.Credential, err error) {
	a.dryRun = true
	if _, err := c.mint(ctx, a, nil); err != nil {
		return current, err
	}
	deadline := time.Now().Add(seedingTimeout)
	interrupted := api.Poll(ctx, time.Second, t.sayWaiting, func(ctx context.Context) (string, error) {
		if current, err = c.credential(ctx, a.credential); apierrors.IsNotFound(err) && time.Now().Before(deadline) {
			return "the account Secret does not exist yet", nil
		}
		return "", nil
	})
	switch {
	case interrupted != nil:
		return current, other("Nothing was changed.", "interrupted")
	case apierrors.IsNotFound(err):
		return current, nil
	}
	return current, err
}

// checkOrigin enforces --if-origin.
func (m *minting) checkOrigin(a call, current *v1alpha1.Credential) error {
	var f *failure
	a.conditional = true
	switch origin := current.Status.Password.Origin; {
	case current.UID == "":
		f = other("Nothing was changed. To replace that password, use --if-revision 0 instead of --if-origin.",
			"%s has no account Secret, so a password that predates mintlog may be in use", a.credential)
	case origin != m.origin:
		f = other(a.conflict(), "the password of %s is %s, not %s", a.credential, printable.Name(origin), m.origin)
	case origin == v1alpha1.OriginNotIssued && api.Overwritten(current):
		f = other(a.conflict(), "the password of %s was written directly to its account Secret and may be in use", a.credential)
	default:
		return nil
	}
	f.code = exitConflict
	return f
}

func confirmMint(ctx context.Context, t terminal, a call, about string) error {
	const locked = "Clients that use it are locked out once the engine has applied a new one."
	if !t.interactive {
		f := usage("%s %s Cannot confirm without a terminal: pass --yes, or preferably --if-id or --if-revision", about, locked)
		f.hint = "Nothing was changed. See " + a.history()
		return f
	}
	return confirm(ctx, t, fmt.Sprintf("%s %s\nMint a new password for %s in %s?", about, locked, printable.Name(a.credential), printable.Name(a.namespace)))
}

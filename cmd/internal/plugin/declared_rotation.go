package plugin

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/targetref"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	api "github.com/mintlog/mintlog/mint/client"
)

func targetOf(c *v1alpha1.Credential) targetref.Ref {
	return targetref.Parse(c.Spec.TargetSecret, c.Namespace)
}

func hasRotation(c *v1alpha1.Credential) bool {
	return c.Status.Rotation != nil && len(c.Status.Rotation.Credentials) == 2
}

// describeRotation returns the lines about a credential's declared rotation. The mint server cannot read the target Secret,
// so they say which password is newer, and not which one is in use.
func describeRotation(c *v1alpha1.Credential, now time.Time) []string {
	if !hasRotation(c) {
		return nil
	}
	r := c.Status.Rotation
	lines := []string{fmt.Sprintf("Rotation: %s and %s take turns every %s in %s, which holds the password in plaintext.",
		printable.Name(r.Credentials[0]), printable.Name(r.Credentials[1]), printable.Name(r.Every), printable.Escape(targetOf(c).Describe()))}
	if r.RotatedAt != nil {
		by := "a user who is not known yet"
		if len(c.Status.History) > 0 && c.Status.History[0].Attribution == v1alpha1.AttributionNotLogged {
			by = "a user who was not logged"
		}
		if r.RotatedBy != "" {
			by = printable.Actor(v1alpha1.Short(r.RotatedBy), v1alpha1.Short(r.ImpersonatedBy))
		}
		lines = append(lines, fmt.Sprintf("The newer login is %s, minted %s ago by %s.", printable.Name(r.Newer), age(now, r.RotatedAt.Time), by))
	}
	switch {
	case r.DueAt == nil:
		return append(lines, "Neither login has a minted password, so no rotation is known to be due.")
	case r.DueAt.After(now):
		return append(lines, fmt.Sprintf("The next rotation is due in %s, on %s.", duration.HumanDuration(r.DueAt.Sub(now)), r.DueAt.UTC().Format(time.DateOnly)))
	}
	return append(lines, fmt.Sprintf("A rotation has been due for %s, since %s.", age(now, r.DueAt.Time), r.DueAt.UTC().Format(time.DateOnly)))
}

// warnOfRotation says what a mint or a revoke by hand does to a declared rotation, and what to run instead.
func warnOfRotation(t terminal, a call, c *v1alpha1.Credential) {
	target := targetOf(c)
	name, secret := printable.Name(a.credential), printable.Escape(target.Describe())
	switch {
	case api.MayBeInUse(c):
		t.say("Warning: %s rotates in %s. A %s does not update that Secret, and locks out its clients that have this password.", name, secret, a.subresource)
	case a.subresource == v1alpha1.MintSubresource:
		t.say("Warning: %s rotates in %s. A mint does not update that Secret, and stops the next switch.", name, secret)
	default:
		return
	}
	command := a.command(slices.Concat([]string{"switch"}, c.Status.Rotation.Credentials, target.Flags(), []string{"--restart", "auto"})...)
	fmt.Fprintf(t.err, "To rotate without an outage, run this, with --leaked %s if the password has leaked:\n  %s\n", name, command)
}

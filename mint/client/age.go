package client

import (
	"slices"
	"time"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// An Age is what is known about the age of a stored password. The API, the metrics and the plugin all use it; the web UI,
// the dashboard and the alert compare it with a threshold.
type Age struct {
	// State is v1alpha1.AgeKnown, AgeUnknown or AgeNone.
	State string
	// Changed is when the stored password last changed, or zero if that is unknown. A password of unknown age is at
	// least this old.
	Changed time.Time
	// Overwritten is set if the last change was a direct write.
	Overwritten bool
}

// AgeOf returns the age of a credential's password. It also works with the responses of servers before 0.4.0.
func AgeOf(c *v1alpha1.Credential) Age {
	password := c.Status.Password
	if password.At == nil { // the ledger is unreadable
		return Age{State: v1alpha1.AgeUnknown}
	}
	if slices.ContainsFunc(c.Status.Findings, func(f v1alpha1.Finding) bool { return f.Type == string(history.FindingOutOfBand) }) {
		age := Age{State: v1alpha1.AgeUnknown, Overwritten: true}
		// Without writers, the event of this write has not arrived, and the listed writes are earlier ones.
		if writes := c.Status.DirectWrites; len(c.Status.Writers) > 0 && len(writes) > 0 && writes[0].At.After(password.At.Add(-ledger.ClockSkew)) {
			age.Changed = writes[0].At.Time
		}
		return age
	}
	age := Age{State: v1alpha1.AgeUnknown, Changed: password.At.Time}
	switch password.Origin {
	case v1alpha1.OriginMinted:
		age.State = v1alpha1.AgeKnown
	case v1alpha1.OriginNotIssued, v1alpha1.OriginRevoked:
		age.State = v1alpha1.AgeNone
	}
	return age
}

// Overdue reports whether the password is usable and certainly older than the limit.
func (a Age) Overdue(now time.Time, limit time.Duration) bool {
	return a.State != v1alpha1.AgeNone && !a.Changed.IsZero() && now.Sub(a.Changed) > limit
}

// MayBeOverdue reports whether the password is overdue or of unknown age.
func (a Age) MayBeOverdue(now time.Time, limit time.Duration) bool {
	return a.State == v1alpha1.AgeUnknown || a.Overdue(now, limit)
}

package plugin

import (
	"time"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	api "github.com/mintlog/mintlog/mint/client"
)

// A knownAge is status.password.age with the time of the last change, which is zero if it is unknown.
type knownAge struct {
	State   string
	Changed time.Time
}

// ageOf returns what the server reports. For servers before 0.4.0, it follows from the origin.
func ageOf(c *v1alpha1.Credential) knownAge {
	switch password := c.Status.Password; {
	case password.ChangedAt != nil:
		return knownAge{password.Age, password.ChangedAt.Time}
	case password.At == nil, api.Overwritten(c):
		return knownAge{State: v1alpha1.AgeUnknown}
	case password.Origin == v1alpha1.OriginMinted:
		return knownAge{v1alpha1.AgeKnown, password.At.Time}
	case password.Origin == v1alpha1.OriginNotIssued, password.Origin == v1alpha1.OriginRevoked:
		return knownAge{v1alpha1.AgeNone, password.At.Time}
	default:
		return knownAge{v1alpha1.AgeUnknown, password.At.Time}
	}
}

// overdue reports whether the password is usable and certainly older than the limit.
func (a knownAge) overdue(now time.Time, limit time.Duration) bool {
	return a.State != v1alpha1.AgeNone && !a.Changed.IsZero() && now.Sub(a.Changed) > limit
}

// mayBeOverdue reports whether the password is overdue or of unknown age.
func (a knownAge) mayBeOverdue(now time.Time, limit time.Duration) bool {
	return a.State == v1alpha1.AgeUnknown || a.overdue(now, limit)
}

package credential

import (
	"time"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/store/ledger"
)

// A passwordAge is what is known about the age of a stored password. The API and the metrics publish it, and their clients
// compare it with a threshold.
type passwordAge struct {
	// State is v1alpha1.AgeKnown, AgeUnknown or AgeNone.
	State string
	// Changed is when the stored password last changed, or zero if that is unknown. A password of unknown age is at
	// least this old.
	Changed time.Time
	// Overwritten is set if the last change was a direct write.
	Overwritten bool
}

func ageOf(c *v1alpha1.Credential) passwordAge {
	password := c.Status.Password
	if password.At == nil { // the ledger is unreadable
		return passwordAge{State: v1alpha1.AgeUnknown}
	}
	if client.Overwritten(c) {
		age := passwordAge{State: v1alpha1.AgeUnknown, Overwritten: true}
		// Without writers, the event of this write has not arrived, and the listed writes are earlier ones.
		if writes := c.Status.DirectWrites; len(c.Status.Writers) > 0 && len(writes) > 0 && writes[0].At.After(password.At.Add(-ledger.ClockSkew)) {
			age.Changed = writes[0].At.Time
		}
		return age
	}
	age := passwordAge{State: v1alpha1.AgeUnknown, Changed: password.At.Time}
	switch password.Origin {
	case v1alpha1.OriginMinted:
		age.State = v1alpha1.AgeKnown
	case v1alpha1.OriginNotIssued, v1alpha1.OriginRevoked:
		age.State = v1alpha1.AgeNone
	}
	return age
}

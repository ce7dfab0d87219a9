package client

import (
	"slices"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/history"
)

// Unchanged returns preconditions that hold until the password of c changes. A credential without a UID stands for an
// account that has no account Secret.
func Unchanged(c *v1alpha1.Credential) *v1alpha1.Preconditions {
	switch {
	case c.UID == "":
		return &v1alpha1.Preconditions{Revision: new(int64)}
	case len(c.Status.History) > 0:
		return &v1alpha1.Preconditions{ID: new(c.Status.History[0].ID), UID: new(c.UID)}
	default: // the ledger is unreadable
		return &v1alpha1.Preconditions{ResourceVersion: new(c.ResourceVersion), UID: new(c.UID)}
	}
}

// MayBeInUse reports whether a client may know the current password, so that replacing it could lock the client out.
func MayBeInUse(c *v1alpha1.Credential) bool {
	origin := c.Status.Password.Origin
	return origin != v1alpha1.OriginNotIssued && origin != v1alpha1.OriginRevoked ||
		hasFinding(c, history.FindingOutOfBand, history.FindingRestored, history.FindingBrokenLedger)
}

// Overwritten reports whether the current password was written directly to the account Secret, bypassing mintlog.
func Overwritten(c *v1alpha1.Credential) bool { return hasFinding(c, history.FindingOutOfBand) }

func hasFinding(c *v1alpha1.Credential, types ...history.FindingType) bool {
	return slices.ContainsFunc(c.Status.Findings, func(f v1alpha1.Finding) bool {
		return slices.Contains(types, history.FindingType(f.Type))
	})
}

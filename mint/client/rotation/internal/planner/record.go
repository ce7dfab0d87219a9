package planner

import (
	"cmp"
	"slices"
	"time"

	"github.com/mintlog/mintlog/mint/client/rotation/internal/usage"
)

// A Record is the state of a switch, stored as JSON on the target Secret. Earlier releases drop the fields they do not know.
type Record struct {
	Version int `json:"version"`
	Placement
	// Active is the password in the Secret, and Previous the one it replaced.
	Active   Password `json:"active,omitzero"`
	Previous Password `json:"previous,omitzero"`
	// Digest identifies the password that was written for Active. 0.3.0 does not set it.
	Digest string `json:"digest,omitempty"`
	// PreviousDigest is the Digest that Previous had.
	PreviousDigest string `json:"previousDigest,omitempty"`
	// PreviousWorked says that the engine was seen to accept the password that the rollback has for Previous.
	PreviousWorked bool `json:"previousWorked,omitempty"`
	// Committed says that the rollback must no longer be restored, because the revoke may have begun. It stays in the Secret
	// until the end, because tools such as Reloader restart the clients for each change of the data.
	Committed bool `json:"committed,omitempty"`
	// WrittenAt is when Active was written, by kube-apiserver's clock. It is taken from managedFields after that write, and
	// stored with the next one.
	WrittenAt time.Time `json:"writtenAt,omitzero"`
	// PreviousSince is a time before which the Secret did not hold Previous, if one is known.
	PreviousSince time.Time `json:"previousSince,omitzero"`
	// TiesListed says that Ties has every pod that started in the second of WrittenAt and may have preceded the write.
	TiesListed bool     `json:"tiesListed,omitempty"`
	Ties       []string `json:"ties,omitempty"`
	// Restart and Revoke are set from the update of the Secret until Previous is revoked. 0.3.0 sets only Restart.
	Restart []string `json:"restart,omitempty"`
	Revoke  bool     `json:"revoke,omitempty"`
	// Aborted and CatchUp mark unfinished work that minted no password: undoing a switch, or completing its restarts.
	Aborted bool `json:"aborted,omitempty"`
	CatchUp bool `json:"catchUp,omitempty"`
	// RestartID replaces Active.ID on pod templates after an abort, because pods with that ID may have read the failed login.
	RestartID string `json:"restartID,omitempty"`
	// Claim is set from before the mint until the update of the Secret.
	Claim Claim `json:"claim,omitzero"`
	// Usage is what the database has shown of Previous and Active while the switch is unfinished.
	Usage usage.Memory `json:"usage,omitzero"`
}

// A Placement is set if the Secret is not in the namespace of its logins.
type Placement struct {
	LoginNamespace string `json:"loginNamespace,omitempty"`
	Location       string `json:"location,omitempty"` // of the Secret, as a targetref.Ref
}

// Unfinished reports whether restarts or a revoke are outstanding.
func (r *Record) Unfinished() bool { return len(r.Restart) > 0 || r.Revoke }

// Token is the annotation of the pods that were restarted for Active.
func (r *Record) Token() string { return cmp.Or(r.RestartID, r.Active.ID) }

// DigestOf returns the digest of Active or Previous, or "".
func (r *Record) DigestOf(p Password) string {
	switch p.ID {
	case r.Active.ID:
		return r.Digest
	case r.Previous.ID:
		return r.PreviousDigest
	}
	return ""
}

// Written reports whether a switch has written the Secret's login.
func (r *Record) Written() bool { return r.Active.Credential != "" || r.Previous.Credential != "" }

// A Claim entitles one run to mint a login and write it to the Secret.
type Claim struct {
	Run      string   `json:"run"`
	Replaces Password `json:"replaces"`
}

// covers reports whether at most the claimant's own mint has changed l since the claim.
func (c *Claim) covers(l *Login) bool {
	operations := l.Revision - c.Replaces.Revision
	sameAccount := c.Replaces.UID == "" || c.Replaces.UID == l.UID || slices.Contains(l.History, c.Replaces.ID) // a restore changes the UID
	atMostOne := operations == 0 || operations == 1
	return c.Replaces.Credential == l.Credential && sameAccount && atMostOne && !l.Overwritten
}

// A Password identifies one password of a credential without revealing it. Its ID is empty if it predates mintlog.
type Password struct {
	Credential string    `json:"credential"`
	Username   string    `json:"username"`
	UID        string    `json:"uid,omitempty"`
	ID         string    `json:"id,omitempty"`
	Revision   int64     `json:"revision"`
	At         time.Time `json:"at,omitzero"`
}

// isCurrent reports whether l still has this password.
func (p *Password) isCurrent(l *Login) bool {
	return p.Credential == l.Credential && p.ID == l.ID && !l.Overwritten
}

package planner

import (
	"fmt"
	"slices"

	"github.com/mintlog/mintlog/internal/annotation"
)

// This file has the checks for a Secret in another namespace or cluster. Names prove even less there: each namespace can have
// its own orders.blue, and its own orders-db.

// Placement returns what the record of this request's Secret must say about where it and its logins are.
func (r *Request) Placement() Placement {
	if !r.Ref.IsRemote() {
		return Placement{}
	}
	return Placement{LoginNamespace: r.Namespace, Location: r.Ref.String()}
}

// checkPlacement returns a problem if the record was written for the logins of another namespace or cluster, or was copied
// from another Secret.
func (s *situation) checkPlacement() *Problem {
	t, want := &s.Target, s.Placement()
	if !t.Written() && t.Claim.Run == "" {
		return nil
	}
	const remedy = "check --namespace and the target's flags, or remove its " + annotation.Switch + " annotation to give it to these logins"
	switch {
	case t.LoginNamespace == "" && want.LoginNamespace != "":
		return invalid("%s was last switched by logins of its own namespace: %s", s.Ref.Describe(), remedy)
	case t.LoginNamespace != want.LoginNamespace:
		return invalid("%s was last switched by logins of namespace %s, as %s: %s", s.Ref.Describe(), t.LoginNamespace, t.Location, remedy)
	case t.Location != want.Location:
		return invalid("%s has the record of %s, and may be a copy of it: %s", s.Ref.Describe(), t.Location, remedy)
	case s.Ref.IsRemote() && !s.recordHasTheseLogins():
		return invalid("%s was last switched by other logins of the same names, perhaps in another cluster: %s", s.Ref.Describe(), remedy)
	}
	return nil
}

// recordHasTheseLogins reports whether the IDs in the record are those of the run's logins. A restore keeps the history of an
// account, and a long history keeps its UID.
func (s *situation) recordHasTheseLogins() bool {
	t, hasEvidence := &s.Target, false
	for _, p := range []Password{t.Active, t.Previous, t.Claim.Replaces} {
		l := s.login(p.Credential)
		if l == nil || p.ID == "" {
			continue
		}
		sameAccount := p.UID != "" && p.UID == l.UID
		if sameAccount || slices.Contains(l.History, p.ID) {
			return true
		}
		hasEvidence = true
	}
	return !hasEvidence
}

// checkOtherHolders returns a problem if a login has a password that this remote Secret is not known to have held. It may be
// in a Secret whose pods the run cannot see.
func (s *situation) checkOtherHolders(next *Login) *Problem {
	if !s.Ref.IsRemote() || s.Idle != "" || s.Leaked != "" {
		return nil
	}
	t := &s.Target
	for i := range s.Logins {
		l := &s.Logins[i]
		recorded := t.Active.isCurrent(l) || t.Previous.isCurrent(l) || t.Claim.covers(l)
		filledByHand := l == s.held && !t.Written()
		if !l.Issued || recorded || filledByHand || s.wasHeld(l) {
			continue
		}
		return &Problem{Cause: InUse, Idle: next.Credential, Text: fmt.Sprintf(
			"%s has a password that was not issued for %s, and two Secrets cannot share a pair of logins: if no other Secret needs it, add --idle %s",
			l.Credential, s.Ref.Describe(), next.Credential)}
	}
	return nil
}

// warnIfUndeclared says that only a declaration stops a switch of the same logins to another Secret.
func (s *situation) warnIfUndeclared(plan *Plan) {
	if s.Ref.IsRemote() && s.Logins[0].Declared != s.Ref && !s.DeclaresRotation {
		plan.warn("nothing keeps these logins from being switched to another Secret: declare the rotation in the application's %s annotation, with the secret %q",
			annotation.Rotations, s.Ref)
	}
}

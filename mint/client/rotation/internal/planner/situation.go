package planner

import (
	"slices"
	"time"
)

// A situation is an observation as one run sees it. Its methods in this file are the states of the table.
type situation struct {
	Run // a copy, which the step updates
	*Observation

	held, other *Login   // the login whose username is in the Secret, and the second one; nil if it holds neither
	active, old *Login   // the logins of Record.Active and Record.Previous, or nil
	workloads   []string // to restart
	unfinished  bool     // the record has outstanding work, and the Secret still has its username
	movable     bool     // and the password in the Secret is still the valid one
	unasked     *Login   // the step depends on its sessions, which were not observed
	question    Question // about unasked
}

func (s *situation) derive() {
	t := &s.Target
	for i := range s.Logins {
		if s.Logins[i].Username == t.Username {
			s.held, s.other = &s.Logins[i], &s.Logins[1-i]
		}
	}
	s.active, s.old = s.login(t.Active.Credential), s.login(t.Previous.Credential)
	s.unfinished = t.Unfinished() && t.Active.Username == t.Username && t.HasPassword
	s.movable = s.unfinished && s.intact()
	for _, w := range s.Observation.Workloads {
		// The record is not trusted to name a workload, because anyone who can edit the Secret can write it.
		requested := s.auto() && s.connected(&w) || slices.Contains(s.Restart, w.Name)
		if requested && !s.skipped(&w) {
			s.workloads = append(s.workloads, w.Name)
		}
	}
	if !s.began {
		s.expected = s.identity()
	}
}

// skipped reports whether the run goes on without a workload that it cannot roll.
func (s *situation) skipped(w *Workload) bool { return s.Leaked != "" && (w.Paused || w.Manual) }

func (s *situation) identity() identity {
	t := &s.Target
	return identity{username: t.Username, token: t.Token(), claim: t.Claim.Run, modified: t.Modified}
}

func (s *situation) login(credential string) *Login {
	for i := range s.Logins {
		if s.Logins[i].Credential == credential {
			return &s.Logins[i]
		}
	}
	return nil
}

func (s *situation) index(l *Login) int {
	if l == &s.Logins[0] {
		return 0
	}
	return 1
}

func (s *situation) partner(l *Login) *Login { return &s.Logins[1-s.index(l)] }

// intact reports whether the Secret holds what was written for Active, and that is its login's current password.
func (s *situation) intact() bool {
	return s.active != nil && !s.Target.Modified && s.Target.Active.isCurrent(s.active)
}

// doubt returns why the password in the Secret may not work, or "". The Secret must hold one of the logins. If it was
// filled by hand, it is taken at its word.
func (s *situation) doubt() string {
	t := &s.Target
	recorded := t.Active.Credential != ""
	switch {
	case t.Modified || !t.HasPassword:
		return "its password was changed or removed"
	case !recorded && s.anyClient(func(p *Pod) bool { return p.Token != "" }):
		return "it has lost the record of its last switch"
	case t.Doubt != "":
		return t.Doubt
	case recorded && !s.intact(), !s.held.Minted, s.held.Overwritten:
		return "its password is not a current, minted password of " + s.held.Credential
	case s.held.Unapplied != "":
		return "the engine has not applied the password of " + s.held.Credential
	}
	return ""
}

// proven reports whether a switch minted the password in the Secret, and it still works.
func (s *situation) proven() bool {
	return s.held != nil && s.intact() && s.Target.Digest != "" && s.doubt() == ""
}

// unrelated reports whether nothing connects the Secret to the logins or to a client.
func (s *situation) unrelated() bool {
	read := slices.ContainsFunc(s.Pods, func(p Pod) bool { return p.Access != NoAccess })
	return s.held == nil && !s.Target.Written() && !read
}

// young reports whether the password in the Secret is younger than IfOlder.
func (s *situation) young() bool {
	if s.IfOlder <= 0 || s.held == nil {
		return false
	}
	at := s.Target.Active.At
	if s.Target.Active.Credential == "" {
		at = s.held.At
	}
	return s.Now.Sub(at) < s.IfOlder
}

// since returns a time before which the Secret did not hold the current password of l, or zero.
func (s *situation) since(l *Login) time.Time {
	switch t := &s.Target; {
	case t.Previous.isCurrent(l):
		return t.PreviousSince
	case !t.Active.isCurrent(l) || !l.Minted:
		return time.Time{}
	case t.WrittenAt.Before(t.Active.At): // the clocks differ
		return t.WrittenAt
	default:
		return t.Active.At.Truncate(time.Second)
	}
}

func (s *situation) overtaken() bool {
	now := s.identity()
	if s.moving { // the next switch may begin before this run has seen the end of its own
		now.claim = s.expected.claim
	}
	return now != s.expected
}

// pursued returns the login to which this run is switching, if it has got that far.
func (s *situation) pursued() *Login {
	switch {
	case s.holdsPassword():
		return s.login(s.Minted.Credential)
	case s.moving:
		return s.active
	case s.movable && !s.mustAbort():
		return s.active
	}
	return nil
}

func (s *situation) superseded() bool {
	if s.holdsPassword() {
		return !s.Minted.isCurrent(s.pursued())
	}
	return s.moving && s.active != nil && !s.intact()
}

func (s *situation) unapplied() bool {
	l := s.pursued()
	return l != nil && l.Unapplied != ""
}

func (s *situation) holdsPassword() bool { return s.Minted.Credential != "" }

func (s *situation) mustAbort() bool {
	if s.began || s.Target.Aborted {
		return false
	}
	switchingToLeak := s.Leaked != "" && s.Leaked == s.Target.Active.Credential
	return s.Abort || switchingToLeak && s.old != nil && s.abortObstacle() == ""
}

// abortObstacle returns why the previous password cannot be restored, or "".
func (s *situation) abortObstacle() string {
	t := &s.Target
	switch {
	case !s.unfinished || t.Modified || s.active == nil:
		return "holds no unfinished switch between these credentials that has written a login"
	case t.Rollback == nil || t.Rollback.MintID != t.Active.ID:
		return "has no copy of the previous password"
	case s.old == nil:
		return ""
	case !t.Previous.isCurrent(s.old), !s.old.Issued, t.Previous.Username != t.Rollback.Username:
		return "has a previous password that is no longer valid"
	}
	return ""
}

func (s *situation) mismatched() bool { return s.unfinished && s.mismatch() != nil }

func (s *situation) restarting() bool {
	if !s.movable {
		return false
	}
	w, _ := s.laggard()
	return w != nil
}

func (s *situation) oldLoginHeld() bool { return s.movable && s.oldHolder() != nil }

func (s *situation) abortable() bool { return s.revocable() && s.Target.Rollback != nil }

func (s *situation) revocable() bool {
	return s.movable && s.old != nil && s.old.ID == s.Target.Previous.ID && s.whyKeepOld(s.old) == ""
}

func (s *situation) revokeUnapplied() bool {
	return s.movable && s.old != nil && s.old.Revoked && s.old.Unapplied != ""
}

func (s *situation) finishable() bool { return s.movable || s.moving && !s.finished && !s.Restarts() }

func (s *situation) achieved() bool {
	switch {
	case s.Leaked != "":
		return s.revokedLeak && s.proven() && s.other.Credential == s.Leaked && !s.other.Issued && s.other.Unapplied == ""
	case s.Abort:
		return s.moving
	}
	return s.published || s.adopted || s.moving && s.notDue()
}

func (s *situation) behind() bool {
	switch {
	case s.Leaked == "":
		return s.notDue() && s.missedRestart()
	case !s.proven():
		return false
	case s.other.Credential == s.Leaked:
		return true
	}
	return s.Target.Previous.isCurrent(s.other) && s.other.Issued && s.missedRestart()
}

func (s *situation) notDue() bool {
	return !s.unfinished && s.young() && s.doubt() == "" && s.Target.Claim.Run == "" && s.lost() == nil
}

package planner

import "fmt"

// A choice is the login to mint, and the password that clients then leave.
type choice struct {
	next     *Login
	previous Password // zero if the Secret is not known to have held either login
}

// choose picks the login to mint. It does not say that the login is idle.
func (s *situation) choose() choice {
	t := &s.Target
	switch lost := s.lost(); {
	case s.unfinished: // pods may still use the old login, so the new one is minted again
		return choice{s.active, t.Previous}
	case lost != nil:
		return choice{s.partner(lost), lost.Password}
	case s.held == nil:
		return choice{next: s.firstLogin()}
	case s.spent(s.held) && s.anyClient(func(p *Pod) bool { return t.Previous.isCurrent(s.other) && s.mayHold(p, s.other) }):
		return choice{s.held, t.Previous} // only the pods that missed the last switch still work
	}
	return choice{s.other, s.held.Password}
}

// firstLogin picks a login for a Secret that holds neither.
func (s *situation) firstLogin() *Login {
	a, b := &s.Logins[0], &s.Logins[1]
	if named := s.login(s.Idle); named != nil {
		return named
	}
	preferA := !s.Target.Claim.covers(b) && s.idle(a)
	if preferA && (a.Credential != s.Leaked || !s.idle(b)) {
		return a
	}
	return b
}

// lost returns a working login that the Secret held before it was reverted or deleted, if the other one can be minted.
func (s *situation) lost() *Login {
	for i := range s.Logins {
		if l := &s.Logins[i]; s.wasHeld(l) && s.spent(s.partner(l)) {
			return l
		}
	}
	return nil
}

// wasHeld reports whether the record or a pod shows that the current password of l was in the Secret, and it no longer is.
func (s *situation) wasHeld(l *Login) bool {
	t := &s.Target
	if l == s.held || !l.Issued || t.Claim.covers(l) {
		return false
	}
	if t.Written() && !t.Modified {
		return false
	}
	return t.Active.isCurrent(l) || s.anyClient(func(p *Pod) bool { return p.restartedFor(l) })
}

// discarded reports whether the password of l was minted by a run that died before it wrote the Secret.
func (s *situation) discarded(l *Login) bool {
	claim := &s.Target.Claim
	return claim.covers(l) && !claim.Replaces.isCurrent(l)
}

// spent reports whether no client needs the password of l, even if the Secret has its username.
func (s *situation) spent(l *Login) bool {
	confirmed := s.Idle == l.Credential && !(l == s.held && s.intact())
	return !l.MayBeInUse || s.discarded(l) || confirmed && s.Target.Written()
}

// idle reports whether l has no clients other than the pods of this Secret, which checkMint covers.
func (s *situation) idle(l *Login) bool {
	t := &s.Target
	given := s.Idle == l.Credential || s.Leaked == l.Credential && l != s.held
	restoredTogether := t.Active.isCurrent(s.partner(l)) && !l.Issued
	return given || !l.MayBeInUse || t.Previous.isCurrent(l) && l != s.held || t.Claim.covers(l) || restoredTogether
}

// checkIdle returns a problem if the chosen login may have clients that the run cannot see.
func (s *situation) checkIdle(next *Login) *Problem {
	t := &s.Target
	if s.held != nil && s.held != next && s.Idle == s.held.Credential && !s.began {
		return &Problem{Cause: Invalid, Idle: next.Credential,
			Text: fmt.Sprintf("%s is not idle: secret/%s holds it, so the next login is %s", s.Idle, s.Secret, next.Credential)}
	}
	if s.idle(next) {
		return nil
	}
	text := fmt.Sprintf("both %s and %s may be in use", s.Logins[0].Credential, s.Logins[1].Credential)
	switch {
	case t.Modified:
		text = fmt.Sprintf("%s, and %s", s.reverted(), text)
	case s.held != nil:
		text = fmt.Sprintf("%s has a password that was not issued for secret/%s and may be in use", next.Credential, s.Secret)
	}
	if s.held == nil && s.wasHeld(next) {
		next = s.partner(next)
	}
	return &Problem{Cause: InUse, Idle: next.Credential, Text: fmt.Sprintf("%s: if %s has no clients, add --idle %[2]s", text, next.Credential)}
}

func (s *situation) reverted() string {
	return fmt.Sprintf("secret/%s was reverted or edited after %s was written to it", s.Secret, s.Target.Active.Credential)
}

// mismatch returns a problem if the request cannot finish the unfinished work.
func (s *situation) mismatch() *Problem {
	t := &s.Target
	if s.active == nil || t.Previous.Credential != "" && s.old == nil {
		return invalid("secret/%s has an unfinished switch to %s: finish it with the same two credentials", s.Secret, t.Active.Credential)
	}
	missing := ""
	if !s.Restarts() {
		missing = "auto"
	}
	for _, w := range s.Observation.Workloads {
		if !s.auto() && s.connected(&w) && !s.restarted(&Pod{Owner: w.Name}) {
			missing = w.Name
		}
	}
	if missing == "" {
		return nil
	}
	return &Problem{Cause: Invalid, Restart: missing, Text: fmt.Sprintf("the unfinished switch of secret/%s must also restart its clients: add --restart %s", s.Secret, missing)}
}

package planner

import (
	"cmp"
	"fmt"
)

// Sessions is what the database says about the connections of one login. The zero value means that there are none.
type Sessions struct {
	Open    string // describes them
	Unknown string // why the database has not said
	// Hidden means that the engine does not show them to any login whose password the run has. Unknown is set too.
	Hidden bool
	// Awaited is the evidence that is still missing, although there is no connection now.
	Awaited string
}

// A Question says what the sessions of a login must show.
type Question int

const (
	Snapshot     Question = iota // those that are open now
	BeforeMint                   // that the idle login stays unused
	BeforeRevoke                 // that its clients have left it, now that its last pod has ended
)

// vetoes reports whether the connections of l keep the run from ending its password.
func (s *situation) vetoes(l *Login) bool { return s.WaitsForSessions() && l.Issued }

// sessions returns the connections of l. If they were not observed, the step becomes a request for them.
func (s *situation) sessions(l *Login, question Question) Sessions {
	if l.Sessions == nil {
		s.unasked, s.question = l, question
		return Sessions{}
	}
	return *l.Sessions
}

// Describe returns a clause about the connections of a credential, or "" if there are none.
func (s Sessions) Describe(credential string) string {
	switch {
	case s.Unknown != "":
		return fmt.Sprintf("cannot list the connections of %s: %s", credential, s.Unknown)
	case s.Open != "":
		return credential + " has " + s.Open
	}
	return ""
}

func (s *situation) oldLoginConnected() bool {
	return s.revocable() && s.vetoes(s.old) && s.sessions(s.old, BeforeRevoke) != Sessions{}
}

func (s *situation) awaitSessions() Step {
	sessions := s.sessions(s.old, BeforeRevoke)
	reason := cmp.Or(sessions.Describe(s.old.Credential), sessions.Awaited)
	switch {
	case sessions.Hidden && s.Strict:
		reason += "; check them yourself, and run once with --idle " + s.old.Credential
	case sessions.Hidden:
		reason += "; check them yourself, and run once without --wait-for-sessions"
	}
	return s.resume(waitFor(reason, &Problem{Disconnect: s.old.Credential}))
}

// checkIdleSessions returns a problem if the database shows that the login to be minted is in use, or fails to say.
func (s *situation) checkIdleSessions(plan *Plan, l *Login) *Problem {
	if !s.vetoes(l) || s.discarded(l) {
		return nil
	}
	question := Snapshot
	if s.Strict && !plan.NotDue && s.Idle != l.Credential {
		question = BeforeMint
	}
	sessions := s.sessions(l, question)
	text := sessions.Describe(l.Credential)
	switch {
	case text == "":
	case plan.NotDue, sessions.Hidden:
		plan.warn("%s", text)
	case sessions.Open != "":
		return &Problem{Cause: Invalid, Disconnect: l.Credential, Text: text + ", and a switch would end its password: move those clients first"}
	case s.Idle == l.Credential:
		plan.warn("%s", text)
	default:
		return &Problem{Cause: InUse, Idle: l.Credential, Text: text + "; if it has no clients, add --idle " + l.Credential}
	}
	return nil
}

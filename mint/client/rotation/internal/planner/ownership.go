package planner

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/mintlog/mintlog/internal/annotation"
)

func (s *situation) misdirected() bool { return !s.began && s.checkOwnership() != nil }

func (s *situation) refuseOwnership() Step { return refuse(s.checkOwnership()) }

// checkOwnership returns a problem unless the Secret and the two logins belong only to each other. Usernames prove nothing,
// because many databases have the same ones.
func (s *situation) checkOwnership() *Problem {
	t := &s.Target
	if problem := s.checkPlacement(); problem != nil {
		return problem
	}
	holder := cmp.Or(t.Active.Credential, t.Claim.Replaces.Credential)
	switch {
	case holder != "" && s.login(holder) == nil:
		return invalid("secret/%s belongs to %s: check --to-secret, or remove its %s annotation to give it to other logins", s.Secret, holder, annotation.Switch)
	case s.Abort:
		return nil
	case t.Controller != "":
		return invalid("secret/%s is written by %s, which would put a revoked password back: choose another Secret", s.Secret, t.Controller)
	case s.Leaked != "" && s.intact() && !s.Ref.IsRemote(): // planLeak warns instead
		return nil
	}
	if evidence := s.otherTarget(); evidence != "" {
		return invalid("%s, and two Secrets cannot share a pair of logins: check --to-secret and the target's flags, which name %s", evidence, s.Ref.Describe())
	}
	return nil
}

// otherTarget returns the evidence that the logins serve another Secret, or "".
func (s *situation) otherTarget() string {
	for i := range s.Logins {
		l := &s.Logins[i]
		if l.Declared.Name != "" && l.Declared != s.Ref {
			return fmt.Sprintf("the application's %s annotation assigns %s to %s", annotation.Rotations, l.Credential, l.Declared.Describe())
		}
		for j := range s.Pods {
			for secret, token := range s.Pods[j].OtherTokens {
				if annotation.RestartedFor(token, l.ID) {
					return fmt.Sprintf("%s has %s from secret/%s", &s.Pods[j], l.Credential, secret)
				}
			}
		}
	}
	return ""
}

func (s *situation) hasPod(w *Workload, match func(*Pod) bool) bool {
	for i := range s.Pods {
		if p := &s.Pods[i]; p.Owner == w.Name && match(p) {
			return true
		}
	}
	return false
}

// connected reports whether a workload's template or one of its pods reads the login. A webhook may inject the reference.
func (s *situation) connected(w *Workload) bool {
	return w.Reads || s.readsThroughAPI(w) || s.hasPod(w, func(p *Pod) bool { return p.Access != NoAccess })
}

// bypasses reports whether a workload runs pods whose login, if they have one, comes from elsewhere.
func (s *situation) bypasses(w *Workload) bool {
	return !w.Reads && !s.readsThroughAPI(w) && s.hasPod(w, func(p *Pod) bool { return p.Access == NoAccess })
}

// checkReaders returns a problem if --strict-pods is set and a restart would not give a listed workload the new login.
func (s *situation) checkReaders() *Problem {
	if !s.StrictPods || s.mustRevoke() {
		return nil
	}
	for i := range s.Observation.Workloads {
		if w := &s.Observation.Workloads[i]; slices.Contains(s.Restart, w.Name) && (s.bypasses(w) || !s.connected(w)) {
			return &Problem{Cause: Invalid, Fix: w.Name, Text: fmt.Sprintf("%s does not read the login from secret/%s, so its password does not rotate: "+
				"set that name in its source and deploy it again, or remove it from --restart; if it reads the Secret through the API, annotate its pods with %s=%[2]s",
				w.Name, s.Secret, annotation.ReadsLogin)}
		}
	}
	return nil
}

// mustRevoke reports whether the user has rejected the password that clients leave.
func (s *situation) mustRevoke() bool { return s.Leaked != "" || s.Abort || s.Target.Aborted }

// whyKeepOld returns why the restarts do not show that the old login has no clients left, or "".
func (s *situation) whyKeepOld(old *Login) string {
	if s.mustRevoke() {
		return ""
	}
	if s.Target.Copied {
		return "secret/" + s.Secret + " is copied to other namespaces, where its clients cannot be seen"
	}
	if p := s.departed(old); p != nil {
		return s.describeDeparted(p, old)
	}
	anyReader := s.auto()
	for i := range s.Observation.Workloads {
		w := &s.Observation.Workloads[i]
		if s.bypasses(w) {
			return w.Name + " does not read secret/" + s.Secret
		}
		anyReader = anyReader || s.connected(w)
	}
	if !anyReader {
		return "no listed workload reads secret/" + s.Secret
	}
	return ""
}

// planRevoke announces the revoke of l, or why there is none.
func (s *situation) planRevoke(plan *Plan, l *Login) *Problem {
	if reason := s.whyKeepOld(l); reason != "" {
		plan.warn("%s is not revoked, because %s", l.Credential, reason)
	} else {
		plan.Revoke = l.Credential
	}
	if s.Abort { // it waits for pods instead
		return nil
	}
	return s.checkRevoke(plan, l)
}

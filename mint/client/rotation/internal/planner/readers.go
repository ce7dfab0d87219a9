package planner

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
)

// eachClient visits the template of each workload that the run restarts, and each other pod that reads the login.
func (s *situation) eachClient(visit func(owner string, use Containers)) {
	var replaced []string // the workloads whose next pods follow their templates
	for _, w := range s.Observation.Workloads {
		reads := w.Reads || s.readsThroughAPI(&w)
		if reads && slices.Contains(s.workloads, w.Name) {
			visit(w.Name, w.Containers)
			replaced = append(replaced, w.Name)
		}
	}
	for i := range s.Pods {
		if p := &s.Pods[i]; p.Access != NoAccess && !p.Terminating && !slices.Contains(replaced, p.Owner) {
			visit(cmp.Or(p.Owner, p.String()), p.Containers)
		}
	}
}

// checkContainers returns a problem if a container would get a new password without the new username, or a proxy would
// refuse it.
func (s *situation) checkContainers(plan *Plan, usernameChanges bool) *Problem {
	var problem *Problem
	s.eachClient(func(owner string, use Containers) {
		for _, failure := range s.failuresOf(owner, use) {
			if usernameChanges && s.Leaked == "" {
				problem = cmp.Or(problem, &Problem{Cause: Invalid, Fix: owner, Text: failure})
			} else {
				plan.warn("%s", failure)
			}
		}
		if len(use.Unread) > 0 {
			plan.warn("%s may get a fixed username from %s, which this run may not read", owner, strings.Join(use.Unread, " or "))
		}
	})
	return problem
}

// failuresOf describes why a client could not log in after a change of the username.
func (s *situation) failuresOf(owner string, use Containers) (failures []string) {
	for _, half := range use.OnlyPassword {
		failures = append(failures, fmt.Sprintf("the container %s of %s reads the password but not the username from secret/%s, and a switch changes both: %s",
			half.Container, owner, s.Secret, half.Remedy))
	}
	if use.ProxyKey != "" {
		failures = append(failures, consumer.ProxyDoubt(s.Secret, use.ProxyKey).String())
	}
	return failures
}

// staleKeys returns a clause about the keys that still hold the old login, or "".
func (s *situation) staleKeys() string {
	if len(s.Target.StaleKeys) == 0 {
		return ""
	}
	return fmt.Sprintf("secret/%s still holds %s in the key %s", s.Secret, s.old.Credential, strings.Join(s.Target.StaleKeys, " and "))
}

// checkTargetForRevoke returns a problem if a key or a template has changed since the Secret was written, so that a client
// would need the old login.
func (s *situation) checkTargetForRevoke() *Problem {
	if !s.revocable() || s.Leaked != "" {
		return nil
	}
	if stale := s.staleKeys(); stale != "" && s.old.Issued {
		return invalid("%s, so that login is kept: write the current login into the key, restart the pods that read it, and run the command again; %s", stale, consumer.DeclareUnrelated)
	}
	return s.checkContainers(&Plan{}, !s.Target.Aborted)
}

func (s *situation) oldLoginNeeded() bool { return s.checkTargetForRevoke() != nil }

func (s *situation) keepOldLogin() Step { return refuse(s.checkTargetForRevoke()) }

// readsThroughAPI reports whether a workload is taken at the user's word: --restart names it, and it shows no other source of
// a login. --strict assumes nothing.
func (s *situation) readsThroughAPI(w *Workload) bool {
	if s.Strict || w.Reads || w.OtherLogin || !slices.Contains(s.Restart, w.Name) {
		return false
	}
	return !s.hasPod(w, func(p *Pod) bool { return p.OtherLogin || p.Access != NoAccess })
}

// hasLeft reports whether a pod does not read the Secret, and nothing says that it needs no login.
func (s *situation) hasLeft(p *Pod) bool {
	return p.Access == NoAccess && !p.Declared && !p.Terminating && !s.restarted(p)
}

// departed returns a pod that was restarted for the current password of l and now shows another source of a login, or nil.
// It may read a copy.
func (s *situation) departed(l *Login) *Pod {
	if l == nil || !l.Issued {
		return nil
	}
	for i := range s.Pods {
		if p := &s.Pods[i]; s.hasLeft(p) && p.OtherLogin && p.restartedFor(l) {
			return p
		}
	}
	return nil
}

func (s *situation) describeDeparted(p *Pod, l *Login) string {
	return fmt.Sprintf("%s was restarted for %s and does not reference secret/%s", p, l.Credential, s.Secret)
}

// checkDeparted returns a problem if minting l may lock out a pod that has left the Secret.
func (s *situation) checkDeparted(plan *Plan, l *Login) *Problem {
	p := s.departed(l)
	if p == nil || s.Idle == l.Credential {
		return nil
	}
	if plan.NotDue || s.Leaked != "" {
		plan.warn("%s", s.describeDeparted(p, l))
		return nil
	}
	return &Problem{Cause: InUse, Idle: l.Credential, Text: fmt.Sprintf("%s: if it no longer uses that login, add --idle %s, or annotate its pod template with %s=%s",
		s.describeDeparted(p, l), l.Credential, annotation.KeepsNoLogin, s.Secret)}
}

package planner

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/annotation"
)

func (s *situation) findClient(match func(*Pod) bool) *Pod {
	for i := range s.Pods {
		if p := &s.Pods[i]; p.Access != NoAccess && !p.Unscheduled && match(p) {
			return p
		}
	}
	return nil
}

func (s *situation) anyClient(match func(*Pod) bool) bool { return s.findClient(match) != nil }

func (s *situation) restarted(p *Pod) bool { return slices.Contains(s.workloads, p.Owner) }

// protected reports whether a pod that may hold a login keeps the run from replacing it. Other pods get a warning.
func (s *situation) protected(p *Pod) bool {
	switch {
	case s.restarted(p):
		return true
	case p.Declared, s.Leaked != "":
		return false
	}
	return p.Access == Pinned || s.StrictPods || len(s.Deleted) > 0 // its workload may have been renamed or mistyped
}

// An order says whether a pod started before the Secret received its password.
type order int

const (
	after order = iota
	tied        // in the same second, and nothing else tells
	before
)

func (s *situation) order(p *Pod) order {
	t := &s.Target
	written, listed := t.PasswordAt, false
	if t.Written() && !t.Modified {
		if p.AfterWrite || p.Token != "" && p.Token == t.Token() {
			return after
		}
		written, listed = t.WrittenAt, t.TiesListed
	}
	switch {
	case written.IsZero(), p.Started.Before(written):
		return before
	case p.Started.After(written), listed && !slices.Contains(t.Ties, p.Name):
		return after
	}
	return tied
}

// readBefore reports whether the pod last read the Secret before a time.
func (p *Pod) readBefore(t time.Time) bool { return !p.LastRead.IsZero() && p.LastRead.Before(t) }

// mayHold reports whether a pod may have the current password of l. Nobody holds a password that does not work.
func (s *situation) mayHold(p *Pod, l *Login) bool {
	if !l.Issued || s.discarded(l) || p.readBefore(s.since(l)) {
		return false
	}
	return l == s.held || s.order(p) != after
}

// oldHolder returns a pod that the revoke of an unfinished switch must wait for.
func (s *situation) oldHolder() *Pod {
	if !s.revocable() {
		return nil
	}
	return s.findClient(func(p *Pod) bool { return s.protected(p) && s.mayHold(p, s.old) })
}

// missedRestart reports whether the last switch left out a workload that this run restarts.
func (s *situation) missedRestart() bool {
	return s.intact() && s.anyClient(func(p *Pod) bool { return s.restarted(p) && s.order(p) != after })
}

// laggard returns the workload to restart or to wait for, and the reason to wait. Workloads take turns, so that a bad
// login stops at the first.
func (s *situation) laggard() (lagging *Workload, reason string) {
	for i := range s.Observation.Workloads {
		w := &s.Observation.Workloads[i]
		if !slices.Contains(s.workloads, w.Name) {
			continue
		}
		if w.Token != s.Target.Token() && !s.hasPatched(w.Name) {
			return w, ""
		}
		switch pending, yields := s.rollout(w); {
		case pending == "":
		case !yields:
			return w, pending
		case lagging == nil:
			lagging, reason = w, pending
		}
	}
	return lagging, reason
}

func (s *situation) hasPatched(workload string) bool {
	return strings.Contains(s.patched, workload+",")
}

// rolledBack reports whether something removed this run's restart from a workload that still needs it.
func (s *situation) rolledBack(w *Workload) bool {
	predatesWrite := func(p *Pod) bool { return !p.Terminating && !p.Unscheduled && s.order(p) != after }
	return w.Token != s.Target.Token() && s.hasPod(w, predatesWrite)
}

// rollout returns why the run must wait for a restarted workload, or "". The workload yields its turn if it only lacks room
// for its new pods, or if it would keep the others on a leaked login.
func (s *situation) rollout(w *Workload) (pending string, yields bool) {
	leaked := s.Leaked != ""
	if s.rolledBack(w) {
		return "its restart was rolled back", leaked
	}
	oldPod, keptPod, unscheduled := "", "", false
	for _, p := range s.Pods {
		switch {
		case p.Owner != w.Name:
		case p.Unscheduled:
			unscheduled = true
		case s.keptRestoredLogin(&p):
			keptPod = p.Name
		case p.Token != w.Token:
			oldPod = p.Name
		}
	}
	stuckAbort := keptPod != "" && (unscheduled || w.Failed) // what stopped the switch must not stop its abort
	if oldPod == "" && (leaked || stuckAbort) {
		return "", true
	}
	if oldPod = cmp.Or(oldPod, keptPod); oldPod != "" {
		return cmp.Or(w.Rollout, "an old pod is still running"), leaked
	}
	return w.Rollout, unscheduled
}

// keptRestoredLogin reports whether a pod never left the login that an abort has put back.
func (s *situation) keptRestoredLogin(p *Pod) bool {
	return s.Target.Aborted && p.restartedFor(s.active) && p.readBefore(s.Target.PreviousSince)
}

// checkMint returns a problem if minting l would lock a pod out.
func (s *situation) checkMint(plan *Plan, l *Login) *Problem {
	var problem *Problem
	s.findClient(func(p *Pod) bool {
		switch {
		case !s.mayHold(p, l) || s.vouchedFor(p, l):
		case s.protected(p) && !plan.NotDue: // otherwise there is still time to restart it
			problem = s.stillUses(p, l)
		case s.protected(p):
			plan.warn("%s", s.stillUses(p, l).Text)
		default:
			s.warnUnprotected(plan, p, l)
		}
		return problem != nil
	})
	return problem
}

// vouchedFor reports whether --idle settles that a pod does not hold l. It does not override evidence.
func (s *situation) vouchedFor(p *Pod, l *Login) bool {
	if s.Idle != l.Credential {
		return false
	}
	evidence := s.Target.Previous.isCurrent(l) || p.restartedFor(l)
	return !evidence || !s.restartHelps(l) || s.order(p) == tied
}

// restartHelps reports whether a pod that restarts now gets a login other than l.
func (s *situation) restartHelps(l *Login) bool { return s.Target.HasPassword && l != s.held }

func (s *situation) stillUses(p *Pod, l *Login) *Problem {
	if !s.restartHelps(l) {
		return &Problem{Cause: InUse, Idle: l.Credential, Text: fmt.Sprintf("%s may still use %s: to replace that password anyway, add --idle %[2]s", p, l.Credential)}
	}
	format := "%s predates the last switch and may still use %s: restart it first"
	if s.order(p) == tied {
		format = "%s started in the second of the last switch and may still use %s: restart it first, or confirm with --idle %[2]s"
	}
	return &Problem{Cause: PodInUse, Pod: p.Name, Text: fmt.Sprintf(format, p, l.Credential)}
}

// checkRevoke returns a problem if revoking l would lock out a pod that the run does not restart.
func (s *situation) checkRevoke(plan *Plan, l *Login) *Problem {
	var problem *Problem
	s.findClient(func(p *Pod) bool {
		switch {
		case s.restarted(p) || !s.mayHold(p, l):
		case !s.protected(p):
			s.warnUnprotected(plan, p, l)
		case p.Terminating: // the revoke waits for it
		case strings.HasPrefix(p.Owner, "job/"):
			plan.warn("%s delays the revoke of %s until it ends", p, l.Credential)
		default:
			problem = s.wouldLose(p, l)
		}
		return problem != nil
	})
	return problem
}

func (s *situation) wouldLose(p *Pod, l *Login) *Problem {
	problem, remedy := &Problem{Cause: Invalid, Pod: p.Name}, "it cannot be restarted, so wait until it ends"
	if p.Restartable {
		problem, remedy = &Problem{Cause: Invalid, Restart: p.Owner}, "add it to the workloads to restart"
	}
	problem.Text = fmt.Sprintf("%s reads secret/%s and would lose its login when %s is revoked: %s; if it keeps no login, annotate it with %s=%[2]s",
		p, s.Secret, l.Credential, remedy, annotation.KeepsNoLogin)
	return problem
}

// checkLockedOut reports pods whose password has stopped working. Only a run that has nothing else to do fails for them.
func (s *situation) checkLockedOut(plan *Plan) *Problem {
	if !s.intact() || s.old == nil || s.Target.Previous.isCurrent(s.old) && s.old.Issued {
		return nil
	}
	var problem *Problem
	s.findClient(func(p *Pod) bool {
		if s.restarted(p) || p.Terminating || p.Declared || s.order(p) != before {
			return false
		}
		if s.Target.RestartID != "" && !p.readBefore(s.since(s.active)) { // it may have kept the restored login
			return false
		}
		text := fmt.Sprintf("%s predates the last switch, and its password no longer works: restart it", p)
		switch {
		case p.Access == Mounted && !s.StrictPods:
			s.warnUnprotected(plan, p, s.old)
		case plan.NotDue:
			problem = &Problem{Cause: Invalid, Pod: p.Name, Text: text}
		default:
			plan.warn("%s", text)
		}
		return problem != nil
	})
	return problem
}

// warnOfLeftPods names the pods that may lose l because the run neither restarts them nor waits for them.
func (s *situation) warnOfLeftPods(plan *Plan, l *Login) {
	if p := s.departed(l); p != nil {
		plan.warn("%s", s.describeDeparted(p, l))
	}
	s.findClient(func(p *Pod) bool {
		if !s.protected(p) && s.mayHold(p, l) {
			s.warnUnprotected(plan, p, l)
		}
		return false
	})
}

func (s *situation) warnUnprotected(plan *Plan, p *Pod, l *Login) {
	switch {
	case p.Declared:
	case s.Leaked != "":
		plan.warn("%s cannot be restarted, and loses its login if it holds %s", p, l.Credential)
	default:
		plan.warn("%s mounts secret/%s and is locked out unless it reloads the files", p, s.Secret)
	}
}

// checkWorkloads returns a problem if a restart cannot replace every pod, and warns of workloads that may delay it.
func (s *situation) checkWorkloads(plan *Plan) *Problem {
	plan.Restart = s.workloads
	if problem := s.checkReaders(); problem != nil {
		return problem
	}
	s.warnOfMissingClients(plan)
	undoing := plan.Restore || s.Target.Aborted
	for _, w := range s.Observation.Workloads {
		switch {
		case s.skipped(&w):
			plan.warn("%s is paused or is not replaced by a rolling update: restart its pods yourself", w.Name)
		case !slices.Contains(s.workloads, w.Name): // only the record names it
			continue
		case w.Paused && undoing:
			plan.warn("%s is paused, and the abort waits until you resume it", w.Name)
		case w.Paused:
			return &Problem{Cause: Invalid, Fix: w.Name, Text: w.Name + " is paused: resume it"}
		case w.Manual:
			return &Problem{Cause: Invalid, Fix: w.Name, Text: w.Name + " must use the RollingUpdate strategy without a partition"}
		case s.readsThroughAPI(&w):
			plan.warn("%s does not reference secret/%s, and is assumed to read it through the API", w.Name, s.Secret)
		case !w.Reads:
			plan.warn("%s does not read the login from secret/%s, so a restart may not change its password", w.Name, s.Secret)
		}
		if w.Interrupted {
			plan.warn("%s stops its last old pod before it starts a new one, so it is down during the restart", w.Name)
		}
		if w.Rollout != "" {
			plan.warn("%s is not healthy and may delay the switch: %s", w.Name, w.Rollout)
		}
	}
	return nil
}

func (s *situation) warnOfMissingClients(plan *Plan) {
	for _, name := range s.Deleted {
		plan.warn("%s does not exist, and is skipped", name)
	}
	if s.anyClient(func(*Pod) bool { return true }) {
		return
	}
	if s.auto() {
		plan.warn("no running pod reads the login from secret/%s", s.Secret)
	}
	for i := range s.Pods {
		if p := &s.Pods[i]; p.Access == NoAccess && len(p.OtherKeys) > 0 {
			plan.warn("%s reads only keys that a switch does not write: %s", p, strings.Join(p.OtherKeys, ", "))
		}
	}
}

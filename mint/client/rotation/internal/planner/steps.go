package planner

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

func invalid(format string, args ...any) *Problem {
	return &Problem{Cause: Invalid, Text: fmt.Sprintf(format, args...)}
}

func refuse(p *Problem) Step { return Step{Action: Stop, Problem: p} }

func waitFor(reason string, remedy *Problem) Step {
	return Step{Action: Wait, Report: []string{reason}, Problem: remedy}
}

func (p *Plan) warn(format string, args ...any) {
	if warning := fmt.Sprintf(format, args...); !slices.Contains(p.Warnings, warning) {
		p.Warnings = append(p.Warnings, warning)
	}
}

func (s *situation) stop() Step { return refuse(&Problem{Cause: Concurrent}) }

func (s *situation) giveUp() Step {
	return refuse(&Problem{Cause: Superseded, Text: s.pursued().Credential + " was minted, revoked or overwritten during the switch"})
}

func (s *situation) awaitEngine() Step {
	step := waitFor(s.pursued().Credential+": "+s.pursued().Unapplied, nil)
	if s.movable && !s.holdsPassword() {
		return s.resume(step)
	}
	return step
}

func (s *situation) refuseMismatch() Step { return refuse(s.mismatch()) }

// rotate begins a switch.
func (s *situation) rotate() Step {
	if s.Leaked != "" && s.unrelated() { // the revoke would lock out the clients of the intended Secret
		return refuse(invalid("secret/%s holds neither login, and no pod reads it: check the Secret's name, or revoke %s directly", s.Secret, s.Leaked))
	}
	c, plan := s.choose(), &Plan{}
	if problem := s.planSwitch(plan, c); problem != nil {
		return refuse(problem)
	}
	if sessions := c.next.Sessions; sessions != nil && sessions.Awaited != "" && !s.isStoppedByDoubt() {
		return waitFor(sessions.Awaited, &Problem{Disconnect: c.next.Credential})
	}
	record := s.Target.Record
	record.Claim = Claim{Run: s.ID, Replaces: c.next.Password}
	s.previous, s.expected.claim, s.moving = c.previous, s.ID, false
	return Step{Action: Mint, Record: record, Rollback: s.unfinished && s.Target.Rollback != nil, Login: s.index(c.next), Plan: plan}
}

// planSwitch runs the checks of a switch and announces it.
func (s *situation) planSwitch(plan *Plan, c choice) *Problem {
	t := &s.Target
	plan.Mint, plan.Summary = c.next.Credential, c.next.Credential+" is idle"
	if s.unfinished || t.Claim.Run != "" {
		plan.Summary = "resuming the unfinished switch to " + plan.Mint
	}
	if s.Leaked != "" {
		s.planLeak(plan, plan.Mint == s.Leaked)
	}
	switch lost := s.lost(); {
	case plan.NotDue:
	case lost != nil:
		plan.warn("secret/%s was reverted or deleted, and no longer holds %s", s.Secret, lost.Credential)
	case t.Modified:
		plan.warn("%s", s.reverted())
	case s.young() && !s.unfinished:
		plan.warn("secret/%s is due regardless of its age, because %s", s.Secret, cmp.Or(s.doubt(), "an earlier run did not finish"))
	}
	if s.held != nil && s.held.Unapplied != "" { // the cause may last, and the wait names it only when it times out
		plan.warn("%s: %s", s.held.Credential, s.held.Unapplied)
	}
	if problem := cmp.Or(s.checkIdle(c.next), s.checkOtherHolders(c.next)); problem != nil {
		return problem
	}
	s.warnIfUndeclared(plan)
	usernameChanges := t.HasPassword && t.Username != c.next.Username
	problem := cmp.Or(s.checkWorkloads(plan), s.checkContainers(plan, usernameChanges), s.checkMint(plan, c.next), s.checkDeparted(plan, c.next))
	if old := s.login(c.previous.Credential); old != nil && old.ID == c.previous.ID && s.Restarts() {
		problem = cmp.Or(problem, s.planRevoke(plan, old))
	}
	if problem = cmp.Or(problem, s.checkLockedOut(plan)); problem != nil {
		return problem
	}
	return s.checkIdleSessions(plan, c.next)
}

// check ends a run that is not due. 0.3.0 leaves the rollback behind when it finishes a later release's switch.
func (s *situation) check() Step {
	plan := &Plan{NotDue: true, Stored: s.held.Credential}
	if problem := s.planSwitch(plan, s.choose()); problem != nil {
		return refuse(problem)
	}
	if s.Target.Rollback != nil {
		return Step{Action: Write, Record: s.Target.Record, Plan: plan}
	}
	return Step{Action: Done, Plan: plan}
}

func (s *situation) publish() Step {
	t := &s.Target
	record := Record{Active: s.Minted, Previous: s.previous, Restart: s.workloads, Revoke: s.Restarts()}
	if old := s.login(s.previous.Credential); old != nil && s.previous.isCurrent(old) {
		record.PreviousSince = s.since(old)
	}
	overwritesValidLogin := t.HasPassword && !t.Modified && (t.Active.Credential == "" || t.Active.ID == s.previous.ID)
	s.expected = identity{username: s.Minted.Username, token: record.Token()}
	s.Minted, s.previous, s.patched = Password{}, Password{}, ""
	s.moving, s.published, s.finished = true, true, false
	return Step{Action: Publish, Record: record, Rollback: record.Revoke && overwritesValidLogin,
		Report: []string{"Wrote " + record.Active.Credential + " to secret/" + s.Secret + "."}}
}

// restore begins an abort. What remains is the end of an ordinary switch, which any later run resumes. No pod may delay it.
func (s *situation) restore() Step {
	t := &s.Target
	failed, previous, saved := t.Active, t.Previous, t.Rollback
	if obstacle := s.abortObstacle(); obstacle != "" {
		return refuse(invalid("secret/%s %s: run the command without --abort", s.Secret, obstacle))
	}
	if s.mismatched() {
		return s.refuseMismatch()
	}
	plan := &Plan{Summary: "aborting the switch to " + failed.Credential, Restore: true, Stored: previous.Credential}
	step := Step{Action: Restore, Record: Record{Previous: failed}, Plan: plan, Report: []string{"Restored the previous login in secret/" + s.Secret + "."}}
	if s.old == nil {
		step.Report = append(step.Report, "It is neither of the two logins, so nothing was restarted or revoked. Restart the workloads yourself.")
	} else {
		if problem := s.checkWorkloads(plan); problem != nil {
			return refuse(problem)
		}
		if failed.ID == s.active.ID {
			plan.Revoke = failed.Credential
		}
		step.Record = Record{Active: previous, Previous: failed, Digest: saved.Digest, PreviousSince: s.since(s.active),
			Restart: s.workloads, Revoke: true, Aborted: true, RestartID: previous.ID + "-undo-" + failed.ID}
		s.planFollowUp(plan, &step.Record)
	}
	if s.Leaked != "" {
		s.warnOfLeftPods(plan, s.active)
		plan.warn("secret/%s also held the password of %s: if the Secret itself has leaked, run again with --leaked %[2]s", s.Secret, previous.Credential)
	}
	s.expected, s.moving = identity{username: saved.Username, token: step.Record.Token()}, true
	return step
}

// catchUp reopens a finished switch, so that a later run resumes it too.
func (s *situation) catchUp() Step {
	record := s.Target.Record
	if s.other.Credential == s.Leaked && !record.Previous.isCurrent(s.other) {
		record.Previous, record.PreviousSince = s.other.Password, time.Time{}
	}
	record.Restart, record.Revoke, record.CatchUp, record.Claim = s.workloads, true, true, Claim{}
	plan := &Plan{Summary: "moving the remaining clients to " + record.Active.Credential}
	if problem := s.planMove(plan, &record); problem != nil {
		return refuse(problem)
	}
	s.moving, s.patched = true, ""
	return Step{Action: Write, Record: record, Plan: plan}
}

// planMove runs the checks of moving the clients to the password in the Secret, and announces that.
func (s *situation) planMove(plan *Plan, record *Record) *Problem {
	plan.Stored = record.Active.Credential
	s.planFollowUp(plan, record)
	usernameChanges := record.Previous.Credential != "" && !record.Aborted
	if problem := cmp.Or(s.checkWorkloads(plan), s.checkContainers(plan, usernameChanges)); problem != nil {
		return problem
	}
	if record.Previous.Credential == "" || record.Previous.ID != s.other.ID {
		return nil
	}
	return s.planRevoke(plan, s.other)
}

// planFollowUp announces what remains of the request once the record's work is finished.
func (s *situation) planFollowUp(plan *Plan, record *Record) {
	mintedNothing := record.Aborted || record.CatchUp
	switch {
	case s.Leaked != "":
		s.planLeak(plan, record.Active.Credential == s.Leaked || record.Digest == "")
	case s.Abort:
	case s.IfOlder > 0 && !s.young(), s.IfOlder <= 0 && mintedNothing:
		plan.ThenMint, plan.ThenRevoke = s.other.Credential, s.held.Credential
	}
}

func (s *situation) planLeak(plan *Plan, switchesAgain bool) {
	plan.ThenRevoke = s.Leaked
	if evidence := s.otherTarget(); evidence != "" {
		plan.warn("%s, whose clients may lose their login", evidence)
	}
	if s.Target.Copied {
		plan.warn("secret/%s is copied to other namespaces, where its clients cannot be seen: restart them yourself", s.Secret)
	}
	if switchesAgain {
		plan.ThenMint = s.partner(s.login(s.Leaked)).Credential
	}
}

// resume makes step the first one of work that an earlier run began, unless this run is already at it.
func (s *situation) resume(step Step) Step {
	if s.moving {
		return step
	}
	t := &s.Target
	step.Plan = &Plan{Summary: "resuming the unfinished switch to " + t.Active.Credential}
	if t.Aborted {
		step.Plan.Summary = "aborting the switch to " + t.Previous.Credential
	}
	if problem := cmp.Or(s.mismatch(), s.planMove(step.Plan, &t.Record)); problem != nil {
		return refuse(problem)
	}
	s.moving, s.adopted = true, step.Plan.ThenMint == "" && !t.Aborted && !t.CatchUp
	return step
}

func (s *situation) restart() Step {
	w, reason := s.laggard()
	undoing := s.Target.Aborted // the condition of a failed rollout is outdated while it is being undone
	switch {
	case reason == "":
		s.patched += w.Name + ","
		return s.resume(Step{Action: Restart, Workload: w.Name, Record: s.Target.Record})
	case s.rolledBack(w):
		return refuse(&Problem{Text: "the restart of " + w.Name + " was rolled back: replace its pods yourself, and run the command again"})
	case w.Failed && !undoing && s.moving:
		return refuse(&Problem{Fix: w.Name, Text: "the rollout of " + w.Name + " exceeded its progress deadline" + s.blocker(w) + ": fix it and run the command again, or abort the switch"})
	case w.Paused:
		reason = "it is paused"
	default:
		reason += s.blocker(w)
	}
	return s.resume(waitFor(w.Name+": "+reason, &Problem{Fix: w.Name}))
}

func (s *situation) awaitHolder() Step {
	p := s.oldHolder()
	return s.resume(waitFor(p.String()+" still holds "+s.old.Credential+p.onNode(), &Problem{Pod: p.Name}))
}

func (s *situation) commit() Step { return s.resume(Step{Action: Write, Record: s.Target.Record}) }

func (s *situation) revoke() Step {
	s.revokedLeak = s.old.Credential == s.Leaked
	var late Plan // pods may have started since the checks
	s.warnOfLeftPods(&late, s.old)
	if stale := s.staleKeys(); stale != "" {
		late.warn("%s, whose clients cannot log in", stale)
	}
	return s.resume(Step{Action: Revoke, Login: s.index(s.old), Warnings: late.Warnings})
}

func (s *situation) awaitRevoke() Step {
	return s.resume(waitFor(s.old.Credential+": "+s.old.Unapplied, nil))
}

func (s *situation) finish() Step {
	if problem := s.checkReaders(); problem != nil { // a deploy has changed a template since the checks
		return refuse(problem)
	}
	record := s.Target.Record
	record.Restart, record.Revoke, record.Aborted, record.CatchUp = nil, false, false, false
	record.TiesListed, record.Ties = !s.PodsUnknown, nil
	s.findClient(func(p *Pod) bool {
		if s.order(p) == tied {
			record.Ties = append(record.Ties, p.Name)
		}
		return false
	})
	step := Step{Action: Write, Record: record}
	keptBecause := s.whyKeepOld(s.old)
	for _, name := range s.workloads {
		line := "Restarted " + name + "; none of its pods has the old login."
		references := slices.ContainsFunc(s.Observation.Workloads, func(w Workload) bool { return w.Name == name && !s.readsThroughAPI(&w) })
		switch {
		case keptBecause != "", s.old == nil, !references, len(s.Target.StaleKeys) > 0:
			line = "Restarted " + name + "."
		case s.Target.CatchUp && !s.hasPatched(name):
			line = "No pod of " + name + " has the old login."
		}
		step.Report = append(step.Report, line)
	}
	switch {
	case s.old == nil:
		step.Report = append(step.Report, "Nothing to revoke: secret/"+s.Secret+" is not known to have held the other login.")
	case !s.Restarts() && s.old.Revoked:
		step.Report = append(step.Report, "Nothing to revoke: "+s.old.Credential+" is revoked already.")
	case !s.Restarts():
		step.Report = append(step.Report, "Did not revoke "+s.old.Credential+", because no workload was restarted. Its password works until the next switch.")
	case !s.old.Revoked && keptBecause != "":
		step.Report = append(step.Report, "Did not revoke "+s.old.Credential+", because "+keptBecause+". Its password works until the next switch.")
	case !s.old.Revoked:
		step.Report = append(step.Report, "Did not revoke "+s.old.Credential+", because its password has changed since the switch began.")
	default:
		step.Revoked = s.old.Credential
		step.Report = append(step.Report, "Revoked "+s.old.Credential+".", "Its open sessions stay connected. If the password has leaked, terminate them.")
	}
	s.finished = true
	return s.resume(step)
}

func (s *situation) done() Step {
	step := Step{Action: Done}
	if s.Leaked == "" && !s.Abort && !s.published {
		step.Report = []string{"This run only finished earlier work, and minted no password."}
	}
	return step
}

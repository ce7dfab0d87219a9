package planner

import (
	"fmt"
	"slices"
)

// This file simulates the command: it sends one request at a time, and checks the invariants at each.

// The requests of a run. It reads everything, confirms that the Secret is unchanged, and takes the planner's step.
const (
	readSecret = iota
	readBlue
	readGreen
	readPods
	readWorkloads
	confirmSecret
	takeStep
	sendMint
)

type process struct {
	run     Run // its Request is nil if no process runs
	next    int8
	seen    cluster
	stale   bool // the Secret has changed since it was read
	minting int8

	// What the invariants need to know.
	disturbed           bool // somebody else changed the Secret or a login since this observation began
	editedAt            int8 // the serial of the last pod before an edit of the Secret during this observation, plus 1
	healthy             bool // nothing was due or wrong when it started, and nothing else has happened
	owesMint, owesStart [2]bool
	owesRevoke          [2]int8 // the announced revision, plus 1
	owesNewPassword     bool
	leakedRevision      int8
}

func (p *process) running() bool { return p.run.Request != nil }

// An outcome is the result of one request.
type outcome struct {
	exited    bool
	problem   *Problem // nil for exit code 0
	violation string
}

func (w *world) launch(slot int, request *Request) {
	var id string
	for _, id = range []string{"run1", "run2", "run3", "run4"} { // any ID that is not in use
		other := &w.runs[1-slot]
		if id != w.secret.record.Claim.Run && id != other.run.ID && id != other.run.expected.claim {
			break
		}
	}
	r := w.secret.record
	p := process{run: Run{Request: request, ID: id}}
	p.healthy = request.IfOlder > 0 && !w.runs[1-slot].running() && w.healthy() && !r.Unfinished() && r.Claim.Run == "" && w.settled()
	ordinaryUnfinished := r.Unfinished() && !r.Aborted && !r.CatchUp || w.runs[1-slot].running()
	p.owesNewPassword = request.IfOlder == 0 && !request.Abort && request.Leaked == "" && !ordinaryUnfinished
	if l := slices.Index(credentials[:], request.Leaked); l >= 0 {
		p.leakedRevision, w.everHeld[l] = w.accounts[l].revision, true // a later run may finish this one
	}
	w.runs[slot], w.runs[1-slot].healthy = p, false
}

// healthy reports whether the Secret's password works, and every pod that has read one has a working one.
func (w *world) healthy() bool {
	for _, p := range w.pods {
		if p.holds.present && !w.works(p.holds) {
			return false
		}
	}
	return w.works(w.secret.value)
}

// settled reports whether a switch wrote the Secret, and everything has followed it.
func (w *world) settled() bool {
	s := &w.secret
	for _, p := range w.pods {
		if p.kind != noPod && p.kind != pendingPod && p.token != s.record.Token() && p.started <= s.writtenAt {
			return false
		}
	}
	return s.record.Digest != "" && s.written == s.value && !w.accounts[s.value.login].unapplied && s.rollback == nil
}

// disturb tells the runs other than slot that the Secret or a login has changed.
func (w *world) disturb(slot int, secretChanged bool) {
	for i := range w.runs {
		if p := &w.runs[i]; i != slot && p.running() {
			p.disturbed, p.healthy, p.stale = true, false, p.stale || secretChanged
			p.owesNewPassword = p.owesNewPassword && p.run.began
		}
	}
}

var (
	scratch Observation
	plan    = Run.Next
)

// request sends the next request of a run.
func (w *world) request(slot int) outcome {
	p := &w.runs[slot]
	switch p.next {
	case readSecret:
		p.seen, p.stale, p.disturbed, p.editedAt = cluster{secret: w.secret}, false, false, 0
	case readBlue, readGreen:
		p.seen.accounts[p.next-readBlue] = w.accounts[p.next-readBlue]
	case readPods:
		p.seen.pods, p.seen.outsider, p.seen.blind = w.pods, w.outsider, w.blind
	case readWorkloads:
		p.seen.templates = w.templates
	case confirmSecret:
		if p.stale {
			p.observeAgain()
			return outcome{}
		}
	case takeStep:
		p.seen.observe(p.run.Request, &scratch)
		step := plan(p.run, &scratch)
		for ; step.Action == Ask; step = plan(p.run, &scratch) {
			scratch.Logins[step.Login].Sessions = p.seen.sessions(step.Login)
		}
		return w.take(slot, step)
	case sendMint:
		return w.mint(slot)
	}
	p.next++
	return outcome{}
}

func (p *process) observeAgain() {
	p.next, p.seen, p.stale, p.disturbed, p.editedAt, p.minting = readSecret, cluster{}, false, false, 0, 0
}

func (w *world) exit(slot int, problem *Problem, violation string) outcome {
	w.runs[slot] = process{}
	return outcome{exited: true, problem: problem, violation: violation}
}

func (w *world) take(slot int, step Step) (result outcome) {
	p := &w.runs[slot]
	if p.healthy && step.Action != Done && step.Action != Stop {
		return outcome{violation: "5: a healthy run that is not due writes"}
	}
	conflict := false
	switch step.Action {
	case Stop:
		return w.exit(slot, step.Problem, w.checkBlock(p, step.Problem))
	case Done:
		w.succeeded = w.succeeded || p.run.moving && !p.disturbed && w.secret.record.Active.Credential != ""
		return w.exit(slot, nil, w.checkSuccess(p))
	case Wait:
		if !w.progress() && p.seen.pods == w.pods && p.seen.accounts == w.accounts && p.seen.templates == w.templates && !p.stale {
			if step.Problem == nil {
				return w.exit(slot, &Problem{}, "")
			}
			return w.exit(slot, step.Problem, w.checkBlock(p, step.Problem))
		}
	case Restart:
		i := slices.Index(workloadNames[:], step.Workload)
		if conflict = w.templates[i] != p.seen.templates[i]; !conflict {
			w.templates[i] = step.Record.Token()
			result.violation = w.checkRestart(p, int8(i))
		}
	case Revoke:
		if conflict = w.accounts[step.Login].revision != p.seen.accounts[step.Login].revision; !conflict {
			if result.violation = w.checkLoss(p, step.Login); !w.everHeld[step.Login] {
				result.violation = "3: it revokes a login that the Secret never held"
			}
			w.change(step.Login, false)
			w.disturb(slot, false)
		}
	default:
		if conflict = p.stale; !conflict {
			w.write(slot, &step)
		}
	}
	if !conflict {
		p.run = step.Then
		w.announce(p, step.Plan)
		if step.Action == Restart && !p.disturbed {
			w.promised = p.owesRevoke
		}
	}
	if step.Action == Mint && !conflict {
		p.next, p.minting = sendMint, int8(step.Login)
		if p.run.Idle == credentials[step.Login] { // the claim carries this confirmation to later runs
			w.vouched[step.Login] = p.seen.accounts[step.Login].revision + 1
		}
		return result
	}
	p.observeAgain()
	return result
}

func (w *world) write(slot int, step *Step) {
	p, s, record := &w.runs[slot], &w.secret, step.Record
	switch step.Action {
	case Publish:
		minted := record.Active
		record.Digest = minted.ID
		s.rollback, s.saved = nil, secretValue{}
		if step.Rollback {
			s.rollback, s.saved = internRollback(Rollback{MintID: minted.ID, Username: s.value.username(), Digest: s.record.Digest}), s.value
		}
		w.older = s.value
		w.setValue(secretValue{true, int8(slices.Index(credentials[:], minted.Credential)), int8(minted.Revision)})
		s.written, s.editedLast, w.handFilled = s.value, false, false
		p.owesMint[s.value.login], p.owesNewPassword = false, false
	case Restore:
		w.setValue(s.saved)
		w.promised = [2]int8{}
		s.written, s.editedLast, w.handFilled = s.value, false, record.Digest == ""
	}
	if !step.Rollback {
		s.rollback, s.saved = nil, secretValue{}
	}
	s.record = intern(record)
	w.disturb(slot, true)
}

func (w *world) mint(slot int) (result outcome) {
	p := &w.runs[slot]
	if l := int(p.minting); w.accounts[l].revision == p.seen.accounts[l].revision {
		result.violation = w.checkLoss(p, l)
		w.change(l, true)
		w.disturb(slot, false)
		p.run.Minted = w.password(l)
	}
	p.observeAgain()
	return result
}

func (w *world) announce(p *process, announced *Plan) {
	if announced == nil || announced.NotDue {
		return
	}
	p.owesMint = [2]bool{}
	for l, name := range credentials {
		p.owesMint[l] = announced.ThenMint == name || announced.Mint == name && announced.ThenMint == ""
		if announced.Revoke == name {
			p.owesRevoke[l] = p.seen.accounts[l].revision + 1
		}
	}
	for i, name := range workloadNames {
		p.owesStart[i] = slices.Contains(announced.Restart, name)
	}
}

func (p *process) restarts(workload int8) bool {
	return workload != noWorkload && (p.run.auto() || slices.Contains(p.run.Restart, workloadNames[workload]))
}

// checkLoss is invariant 1, for a run that replaces the password of a login.
func (w *world) checkLoss(p *process, l int) string {
	connected := w.outsider == p.seen.outsider && int(w.outsider.login) == l && w.works(w.outsider)
	overridden := p.run.Leaked != "" || p.seen.blind && p.run.Idle == credentials[l]
	if connected && p.run.WaitForSessions && !overridden {
		return "1: it takes a working login from a connected client"
	}
	if w.vouched[l] == w.accounts[l].revision+1 {
		return ""
	}
	for slot, pod := range w.pods {
		if !pod.holds.present || int(pod.holds.login) != l || !w.works(pod.holds) {
			continue
		}
		restarted := p.restarts(pod.workload) && !(slot == terminatingPod && p.run.auto() && w.pods[currentPod].kind == noPod)
		switch {
		case !restarted && p.run.Leaked != "": // the user asked for it
		case !restarted && podKinds[pod.kind].access == Mounted && !p.run.StrictPods: // the warning of 0.4.0
		case p.editedAt > 0 && pod.serial >= p.editedAt: // it read an edit that came after the run's last read
		default:
			return fmt.Sprintf("1: it takes a working login from a pod (%s)", podKinds[pod.kind].name)
		}
	}
	return ""
}

// checkRestart is invariant 1, for a run that restarts a workload.
func (w *world) checkRestart(p *process, workload int8) string {
	for _, pod := range w.pods {
		if pod.workload == workload && w.works(pod.holds) && !w.works(w.secret.value) && !p.disturbed && !w.handFilled {
			return "1: it restarts a working pod with a password that does not work"
		}
	}
	return ""
}

// checkSuccess is invariant 2.
func (w *world) checkSuccess(p *process) string {
	if p.disturbed { // no command can speak for what happened after its last read
		return ""
	}
	value, leaked := w.secret.value, slices.Index(credentials[:], p.run.Leaked)
	trusted := w.handFilled && leaked < 0
	switch {
	case !trusted && (!w.works(value) || w.accounts[value.login].unapplied):
		return "2: exit code 0, but the Secret's password does not work"
	case leaked >= 0 && (w.accounts[leaked].usable || w.accounts[leaked].unapplied || w.accounts[leaked].revision == p.leakedRevision):
		return "2: exit code 0, but the leaked login is not revoked"
	case p.owesNewPassword:
		return "2: exit code 0 without the new password that was asked for"
	case p.owesMint != [2]bool{}:
		return "2: exit code 0 without the announced mint"
	case w.owesRevoke(p.owesRevoke):
		return "2: exit code 0 without the announced revoke"
	case p.run.Restarts() && w.owesRevoke(w.promised):
		return "2: exit code 0 without the revoke that an interrupted run announced"
	}
	for _, pod := range w.pods {
		if pod.kind != noPod && pod.kind != pendingPod && pod.workload != noWorkload && p.owesStart[pod.workload] && pod.holds.present && pod.holds != value {
			return "2: exit code 0 without the announced restart"
		}
	}
	return ""
}

func (w *world) owesRevoke(announced [2]int8) bool {
	for l, a := range w.accounts {
		if announced[l] == a.revision+1 && a.usable || announced[l] == a.revision && a.revoked && a.unapplied {
			return true
		}
	}
	return false
}

// checkBlock is the second half of invariant 4: a pod delays work only for a login that works.
func (w *world) checkBlock(p *process, problem *Problem) string {
	if l := slices.Index(credentials[:], problem.Disconnect); l >= 0 && (!p.seen.accounts[l].usable || p.run.Leaked != "") {
		return "4: a connection delays a leak, or a password that no longer works"
	}
	blamesPod := problem.Pod != "" || problem.Restart != "" && !p.seen.secret.record.Unfinished()
	for _, pod := range p.seen.pods {
		if pod.kind != noPod && podNames[pod.serial] == problem.Pod && pod.harmless && !p.disturbed && !p.run.Restarts() {
			return "4: a pod that started after the last switch blocks the next one"
		}
	}
	onlyReports := p.run.IfOlder > 0 && !p.run.began
	if blamesPod && !onlyReports && !p.seen.accounts[0].usable && !p.seen.accounts[1].usable {
		return "4: a login that no longer works blocks the run"
	}
	return ""
}

// Package planner decides each step of a switch from what the run has observed. It makes no requests and sees no password.
//
// All state is on the target Secret, so a run can be killed at any point and the next run resumes it. There is no lease:
// a later run takes the claim and the earlier one stops. That is safe because every run keeps this order:
//
//  1. Read the Secret, then the idle login's newest operation.
//  2. Claim the Secret, conditional on the version that was read.
//  3. Mint, conditional on the operation that was read.
//  4. Write the password, conditional on still holding the claim.
//
// To replace another run's password, a run must read it in step 1. Its step 2 then either precedes the other run's
// step 4 and makes it fail, or follows it and fails itself. Likewise, a revoke follows the conditional write that
// invalidates the rollback, so it cannot overlap an abort.
//
// TestModel explores this package against a simulated cluster. Extend that model with every new state.
package planner

import (
	"time"

	"github.com/mintlog/mintlog/internal/targetref"
)

// A row maps an observed state to the next step. The first row that applies decides.
type row struct {
	state, step string // as printed in docs/explanation/switch.md
	applies     func(*situation) bool
	next        func(*situation) Step
}

var table = []row{
	{"The Secret belongs to other logins or to a controller, or the logins serve another Secret", "Refuse", (*situation).misdirected, (*situation).refuseOwnership},
	{"Another run or an edit changed the Secret", "Stop with exit code 5", (*situation).overtaken, (*situation).stop},
	{"The password that this run minted or moves clients to was replaced", "Stop", (*situation).superseded, (*situation).giveUp},
	{"The engine has not applied that password", "Wait", (*situation).unapplied, (*situation).awaitEngine},
	{"This run has minted a password", "Write it to the Secret", (*situation).holdsPassword, (*situation).publish},
	{"`--abort` was given, or `--leaked` names the new login of a switch that can be aborted", "Restore the previous password", (*situation).mustAbort, (*situation).restore},
	{"Unfinished work needs other arguments", "Refuse", (*situation).mismatched, (*situation).refuseMismatch},
	{"Moving clients, and a key holds the old login or a container reads only the password", "Refuse, and keep the old login", (*situation).oldLoginNeeded, (*situation).keepOldLogin},
	{"Moving clients, and a workload is not restarted", "Restart it, or wait for its rollout", (*situation).restarting, (*situation).restart},
	{"Moving clients, and a pod may hold the old login", "Wait", (*situation).oldLoginHeld, (*situation).awaitHolder},
	{"Moving clients with `--strict`, and the database has not shown that they have left the old login", "Wait", (*situation).oldLoginConnected, (*situation).awaitSessions},
	{"Moving clients, and an abort is still possible", "Record that it no longer is", (*situation).abortable, (*situation).commit},
	{"Moving clients, the old password is unchanged, and nothing suggests unseen clients", "Revoke it", (*situation).revocable, (*situation).revoke},
	{"Moving clients, and the engine has not applied the revoke", "Wait", (*situation).revokeUnapplied, (*situation).awaitRevoke},
	{"Moving clients, or this run wrote the Secret without `--restart`", "Record the end of the switch", (*situation).finishable, (*situation).finish},
	{"This run has done what was asked", "Exit with code 0", (*situation).achieved, (*situation).done},
	{"The Secret is valid, and a leaked login or a missed restart remains", "Start moving clients", (*situation).behind, (*situation).catchUp},
	{"The password is valid and younger than `--if-older`", "Run the checks, and exit", (*situation).notDue, (*situation).check},
	{"Otherwise", "Claim the Secret and mint the idle login", func(*situation) bool { return true }, (*situation).rotate},
}

// A Request is what the user asked for.
type Request struct {
	Secret      string
	Ref         targetref.Ref // of Secret
	Namespace   string        // of the logins
	Restart     []string      // KIND/NAME
	AutoRestart bool
	StrictPods  bool
	Abort       bool
	Idle        string
	Leaked      string
	IfOlder     time.Duration

	Strict           bool // a doubt stops the run
	WaitForSessions  bool
	DeclaresRotation bool // the caller does that after the run
}

// WaitsForSessions reports whether the database's connections can delay the end of a password.
func (r *Request) WaitsForSessions() bool { return r.WaitForSessions && r.Leaked == "" }

func (r *Request) auto() bool { return r.AutoRestart || r.Leaked != "" }

// Restarts reports whether the run restarts workloads, and so revokes the old login.
func (r *Request) Restarts() bool { return len(r.Restart) > 0 || r.auto() }

// A Run is the memory of one command. Callers set the first two fields, and Minted after each mint.
type Run struct {
	*Request
	ID     string
	Minted Password // not yet written to the Secret

	expected    identity
	previous    Password // what Minted replaces in the Secret
	began       bool     // it has taken a step, so expected is set
	moving      bool     // it has written Active, or has begun to move clients to it
	patched     string   // the workloads that it has restarted for Active, each followed by a comma
	published   bool     // it has written a new password
	adopted     bool     // it has resumed a switch that satisfies the request
	finished    bool     // it has completed a switch, an abort or a catch-up
	revokedLeak bool
}

// An identity is the part of the Secret that only another switch or an edit changes.
type identity struct {
	username, token, claim string
	modified               bool
}

// An Action is the kind of a step.
type Action int

const (
	Stop    Action = iota // fail with Problem
	Done                  // exit with code 0
	Wait                  // observe again
	Write                 // store Record
	Mint                  // store Record, which has the claim, then mint Login
	Publish               // store Record, the minted password and, if Rollback is set, a copy of the old data
	Restore               // store Record and the data of the rollback
	Restart               // put Record's token on the pod template of Workload
	Revoke                // revoke Login
	Ask                   // add the sessions of Login to the observation, and call Next again
)

// A Step is what to do next. Every write is conditional on the observed version of its object.
type Step struct {
	Action   Action
	Record   Record
	Rollback bool     // the Secret has a rollback after this write
	Login    int      // an index of Observation.Logins
	Question Question // for Ask
	Workload string
	Revoked  string   // the credential that Report calls revoked, which the engine should confirm first
	Report   []string // to print after the step; for Wait, the reason
	Warnings []string // to print before the step, unless a plan has printed them
	Problem  *Problem // for Stop; for Wait, what the reason names
	Plan     *Plan    // set on the first step of a piece of work, whose permissions must be checked first
	// Then is the run's memory once the step has succeeded. For Mint, that is once the claim is stored.
	Then Run
}

// A Plan announces a piece of work.
type Plan struct {
	Summary string
	NotDue  bool // the rest is only checked
	Restore bool
	Mint    string
	Stored  string // the login whose password in the Secret, or in the rollback, must work
	Restart []string
	Revoke  string
	// ThenMint is the login that further work of this run leaves in the Secret, and ThenRevoke the one that it revokes.
	ThenMint, ThenRevoke string
	Warnings             []string
}

// A Cause classifies a problem.
type Cause int

const (
	Failed     Cause = iota
	Invalid          // the request does not suit the objects
	InUse            // no login is known to be idle
	PodInUse         // a pod may hold the login to be minted
	Concurrent       // the Secret changed
	Superseded       // the password changed
)

// A Problem says why a run cannot go on. Its other fields are the remedy that Text names; with none, run the command again.
type Problem struct {
	Cause Cause
	Text  string

	Idle    string // add --idle with this login
	Restart string // add this workload to --restart
	Pod     string // restart this pod, or let it end
	Fix     string // repair or resume this workload

	Disconnect string // move the clients that are connected as this login
}

// Next returns the step for an observation.
func (r Run) Next(o *Observation) Step {
	s := situation{Run: r, Observation: o}
	s.derive()
	for i := 0; ; i++ {
		if table[i].applies(&s) {
			step := s.weighDoubts(table[i].next(&s))
			if s.unasked != nil {
				return Step{Action: Ask, Login: s.index(s.unasked), Question: s.question, Then: r}
			}
			s.began = true
			step.Then = s.Run
			return step
		}
	}
}

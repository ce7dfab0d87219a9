package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
)

// doubts returns everything that may make the switch go wrong.
func (s *situation) doubts() []consumer.Doubt {
	doubts := slices.Clone(s.Target.Doubts)
	if s.PodsUnknown {
		doubts = append(doubts, consumer.Doubt{
			Cause:  "cannot check which pods use secret/" + s.Secret + " without permission to list pods",
			Remedy: "grant that permission",
		})
	}
	s.eachClient(func(_ string, use Containers) { doubts = append(doubts, use.Doubts...) })
	for i := range s.Pods {
		if p := &s.Pods[i]; s.hasLeft(p) && !p.OtherLogin && s.wasRestartedForWorkingLogin(p) {
			doubts = append(doubts, consumer.Doubt{
				Cause:  fmt.Sprintf("%s was restarted for a working password, and no longer references secret/%s", p, s.Secret),
				Remedy: fmt.Sprintf("if it does not log in, annotate its pod template with %s=%s", annotation.KeepsNoLogin, s.Secret),
			})
		}
	}
	return doubts
}

func (s *situation) wasRestartedForWorkingLogin(p *Pod) bool {
	return slices.ContainsFunc(s.Logins[:], func(l Login) bool { return l.Issued && p.restartedFor(&l) })
}

// endangers reports whether a doubt concerns a step. Once the old login is revoked, a doubt can save nothing.
func (s *situation) endangers(step *Step) bool {
	switch step.Action {
	case Stop:
		return false
	case Publish, Restart, Revoke:
		return true
	}
	onlyFinishes := s.movable && !s.revocable() && !s.restarting()
	if onlyFinishes {
		return false
	}
	commits := step.Action == Write && step.Record.Revoke
	return step.Plan != nil || commits
}

// isStoppedByDoubt is the one place where the two policies differ about a doubt. No doubt keeps clients on a password that
// the user has rejected.
func (s *situation) isStoppedByDoubt() bool {
	return s.Strict && !s.mustRevoke() && len(s.doubts()) > 0
}

// weighDoubts replaces a step that a doubt endangers by a refusal, or adds warnings to it.
func (s *situation) weighDoubts(step Step) Step {
	if !s.endangers(&step) {
		return step
	}
	var texts []string
	for _, doubt := range s.doubts() {
		if !slices.Contains(texts, doubt.String()) {
			texts = append(texts, doubt.String())
		}
	}
	switch {
	case s.isStoppedByDoubt():
		return refuse(invalid("--strict has %s:\n  - %s", countDoubts(len(texts)), strings.Join(texts, "\n  - ")))
	case step.Plan != nil:
		step.Plan.Warnings = append(step.Plan.Warnings, texts...)
	default:
		step.Warnings = append(step.Warnings, texts...)
	}
	return step
}

func countDoubts(n int) string {
	if n == 1 {
		return "a doubt"
	}
	return fmt.Sprint(n, " doubts")
}

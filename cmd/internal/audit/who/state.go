package who

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
)

// suggest returns a line with a command of the kubectl plugin for the search's credential.
func (s *Search) suggest(verb, namespace string) string {
	return "\n  " + cli.Suggest(s.Flags, "kubectl", "credentials", verb, s.Credential, "-n", namespace)
}

// currentState describes the credential's current password, and what to do about it.
func (s *Search) currentState(ctx context.Context, namespace string) string {
	if s.view == nil && s.managers[namespace] == audit.ManagedByCozystack {
		return s.cozystackState(namespace)
	}
	if s.view == nil {
		return "Now: not checked. To see the current state:" + s.suggest("history", namespace)
	}
	a, err := s.view.Get(ctx, namespace, s.Credential)
	switch {
	case a == nil && s.managers[namespace] == audit.ManagedByCozystack:
		return s.cozystackState(namespace)
	case errors.Is(err, audit.ErrNotEnrolled):
		return "Now: unknown, because mintlog does not serve the namespace " + printable.Word(namespace) + "."
	case err != nil:
		return "Now: unknown, because the credential cannot be read: " + cli.ErrorText(err)
	case a == nil:
		return fmt.Sprintf("Now: there is no %s in %s.", printable.Word(s.Credential), printable.Word(namespace))
	}
	request := s.newest[namespace]
	if request != nil && request.Signature != attribution.Signed {
		request = nil
	}
	state, usable := stateOf(a, request, s.coverage, s.Now)
	switch {
	case !usable:
		state += " Mint a new one:" + s.suggest("mint", namespace)
	case request != nil && request.Effect == attribution.EffectUndone:
		state += " A restore brought it back. Revoke it, or mint a new one:" + s.suggest("revoke", namespace)
	}
	return "Now: " + state
}

func (s *Search) cozystackState(namespace string) string {
	command := cli.Suggest(s.Flags, "kubectl", "get", cozystack.Credentials, s.Credential, "-n", namespace)
	return "Now: not checked, because Cozystack manages this account. To see its state:\n  " + command
}

// stateOf describes the origin of the current password, and reports whether it can stay in use. request is the
// newest signed one that set a password, or nil.
func stateOf(a *audit.Account, request *Row, covered audit.Coverage, now time.Time) (state string, usable bool) {
	if a.HasOutOfBandFinding {
		state = "the current password was not set by mintlog."
		if n := len(a.Writers); n > 1 {
			state += fmt.Sprintf(" %d users wrote the Secret, and all are candidates.", n)
		}
		return state, false
	}
	if len(a.Entries) == 0 {
		return "the origin of the password is unknown, because the ledger cannot be read.", false
	}
	newest := a.Entries[0]
	unnamed := newest.Unattributed || newest.Pending
	logged := request != nil && request.Entry != nil && request.Entry.ID == newest.ID && request.Effect == attribution.EffectDone
	switch {
	case newest.Skewed:
		return "the audit log has the request for the current password, but at another time than the ledger. " +
			"Compare the clocks of the kube-apiservers and the mint servers; if they agree, mint a new password.", true
	case newest.Unattributed && !logged && newest.InGap:
		return "the user who made the last change is not known yet, because " + whyNotKnown(newest, covered) + ". Run mintlog gaps.", true
	case unnamed && newest.Disputed:
		return "the audit log and the ledger disagree on who requested the current password.", false
	case unnamed && logged:
		return "the history does not name a user for the last " + strings.ToLower(string(newest.Operation)) + " yet. If that persists, run mintlog doctor.", true
	case newest.Unattributed:
		return "the audit log has no request for the current password.", false
	case newest.Pending:
		return "the audit event for the current password has not arrived yet.", true
	case a.NotIssued:
		return "no password has been issued.", false
	case a.Revoked && a.Waiting != "":
		return "revoked, but the application has not applied that: " + printable.Escape(a.Waiting), true
	case a.Revoked:
		return "the password is revoked.", false
	case a.Migrated:
		return "the migrated password is current.", true
	}
	state = "the password of " + cli.When(newest.At, now)
	if a.Waiting != "" {
		return state + " has not reached the application: " + printable.Escape(a.Waiting), true
	}
	return state + " is current.", true
}

// whyNotKnown describes the loss for which the mint server has excused an entry.
func whyNotKnown(entry audit.Entry, covered audit.Coverage) string {
	if span, isMissing := covered.LossAround(entry.At); isMissing {
		return "that time is not covered: " + printable.Escape(span.Detail)
	}
	return "the audit log of that time has not arrived in full"
}

package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/crosscheck"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/history"
)

// State describes the credential's current password, and what to do about it.
func (s *whoArchive) State(ctx context.Context, namespace string, request *crosscheck.Row) string {
	if s.mintlog.Cluster == nil {
		return ""
	}
	c, err := s.mintlog.Credential(ctx, namespace, s.Credential)
	switch {
	case err != nil:
		return "unknown, because the credential cannot be read: " + cli.ErrorText(err)
	case c == nil:
		return fmt.Sprintf("there is no %s in %s.", printable.Word(s.Credential), printable.Word(namespace))
	}
	if request != nil && request.Signature != attribution.Signed {
		request = nil
	}
	switch state, usable := stateOf(c, request, s.Now); {
	case !usable:
		return state + " Mint a new one:" + s.Suggest("mint", namespace)
	case request != nil && request.Effect == attribution.EffectUndone:
		return state + " A restore brought it back. Revoke it, or mint a new one:" + s.Suggest("revoke", namespace)
	default:
		return state
	}
}

// stateOf describes the origin of the current password, and reports whether it can stay in use. request is the
// newest signed one that set a password, or nil.
func stateOf(c *v1alpha1.Credential, request *crosscheck.Row, now time.Time) (state string, usable bool) {
	if slices.ContainsFunc(c.Status.Findings, func(f v1alpha1.Finding) bool { return f.Type == string(history.FindingOutOfBand) }) {
		state = "the current password was not set by mintlog."
		if n := len(c.Status.Writers); n > 1 {
			state += fmt.Sprintf(" %d users wrote the Secret, and all are candidates.", n)
		}
		return state, false
	}
	if len(c.Status.History) == 0 {
		return "the origin of the password is unknown, because the ledger cannot be read.", false
	}
	newest := c.Status.History[0]
	unnamed := newest.Attribution == v1alpha1.AttributionUnattributed || newest.Attribution == v1alpha1.AttributionPending
	switch {
	case hasFinding(c, history.FindingSkewed, newest.Revision):
		return "the audit log has the request for the current password, but at another time than the ledger. " +
			"Compare the clocks of the kube-apiservers and the mint servers; if they agree, mint a new password.", true
	case unnamed && (hasFinding(c, history.FindingMismatch, newest.Revision) || hasFinding(c, history.FindingConflict, newest.Revision)):
		return "the audit log and the ledger disagree on who requested the current password.", false
	case unnamed && request != nil && request.Entry != nil && request.Entry.ID == newest.ID && request.Effect == attribution.EffectDone:
		return "the history does not name a user for the last " + strings.ToLower(newest.Operation) + " yet. If that persists, run mintlog doctor.", true
	case unnamed && hasFinding(c, history.FindingGap, newest.Revision):
		return "the request for the current password may be in a gap, so its user is unknown.", false
	case newest.Attribution == v1alpha1.AttributionUnattributed:
		return "the audit log has no request for the current password.", false
	case newest.Attribution == v1alpha1.AttributionPending:
		return "the audit event for the current password has not arrived yet.", true
	case c.Status.Password.Origin == v1alpha1.OriginNotIssued:
		return "no password has been issued.", false
	case c.Status.Password.Origin == v1alpha1.OriginRevoked && c.Status.Password.Waiting != "":
		return "revoked, but the application has not applied that: " + printable.Escape(c.Status.Password.Waiting), true
	case c.Status.Password.Origin == v1alpha1.OriginRevoked:
		return "the password is revoked.", false
	case c.Status.Password.Origin == v1alpha1.OriginMigrated:
		return "the migrated password is current.", true
	}
	state = "the password of " + cli.When(newest.At.Time, now)
	if waiting := c.Status.Password.Waiting; waiting != "" {
		return state + " has not reached the application: " + printable.Escape(waiting), true
	}
	return state + " is current.", true
}

package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/cmd/internal/suggest"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// accountLookup returns a function that reads each account from the credentials API at most once. It stops asking after
// a failure, so that an unavailable API costs one timeout.
func (s *search) accountLookup(ctx context.Context) func(*event.Event) *attribution.Account {
	accounts := map[[2]string]*attribution.Account{}
	forbidden := map[string]bool{}
	available := s.mintlog.cluster != nil
	return func(e *event.Event) *attribution.Account {
		namespace, name := e.Account()
		name = cmp.Or(name, s.credential) // a deletecollection has no name
		key := [2]string{namespace, name}
		if account, cached := accounts[key]; cached || !available || forbidden[namespace] {
			return account
		}
		if len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(name)) > 0 {
			return nil // clients choose the names in their requests
		}
		c, err := s.mintlog.credential(ctx, namespace, name)
		switch {
		case apierrors.IsForbidden(err):
			forbidden[namespace] = true
			s.warn("Cannot read the credentials of some namespaces, so restores are not shown for them.")
		case err != nil && ctx.Err() == nil:
			available = false
			s.warn("Cannot read credentials, so restores are not shown: %s", shown(err))
		}
		accounts[key] = accountOf(c)
		return accounts[key]
	}
}

// accountOf converts a credential. It returns nil for one that is gone or being deleted.
func accountOf(c *v1alpha1.Credential) *attribution.Account {
	if c == nil || c.DeletionTimestamp != nil {
		return nil
	}
	account := &attribution.Account{UID: string(c.UID), Created: c.CreationTimestamp.Time}
	for _, o := range c.Status.History {
		account.Operations = append(account.Operations, attribution.Operation{
			Operation: ledger.Operation(o.Operation), At: o.At.Time, By: o.By, ImpersonatedBy: o.ImpersonatedBy,
			ResponseUnknown: o.Response == v1alpha1.ResponseUnknown,
			Skewed: slices.ContainsFunc(c.Status.Findings, func(f v1alpha1.Finding) bool {
				return f.Type == string(history.FindingSkewed) && f.Revision == o.Revision
			}),
		})
	}
	return account
}

// currentState describes the credential's current password, and what to do about it.
func (s *search) currentState(ctx context.Context, namespace string) string {
	command := func(verb string) string {
		return "\n  " + suggest.Command(s.flags, "kubectl", "credentials", verb, s.credential, "-n", namespace)
	}
	if s.mintlog.cluster == nil {
		return "Now: not checked. To see the current state:" + command("history")
	}
	c, err := s.mintlog.credential(ctx, namespace, s.credential)
	switch {
	case err != nil:
		return "Now: unknown, because the credential cannot be read: " + shown(err)
	case c == nil:
		return fmt.Sprintf("Now: there is no %s in %s.", printable.Word(s.credential), printable.Word(namespace))
	}
	switch state, usable := stateOf(c, s.now); {
	case !usable:
		return "Now: " + state + " Mint a new one:" + command("mint")
	case s.undone[namespace]:
		return "Now: " + state + " A restore brought it back. Revoke it, or mint a new one:" + command("revoke")
	default:
		return "Now: " + state
	}
}

// stateOf describes the origin of the current password, and reports whether it can stay in use.
func stateOf(c *v1alpha1.Credential, now time.Time) (state string, usable bool) {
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
	switch {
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
	state = "the password of " + when(newest.At.Time, now)
	if waiting := c.Status.Password.Waiting; waiting != "" {
		return state + " has not reached the application: " + printable.Escape(waiting), true
	}
	return state + " is current.", true
}

package live

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

type view struct{ mintlog *connect.Installation }

func (v view) Get(ctx context.Context, namespace, name string) (*audit.Account, error) {
	c, err := v.mintlog.Credential(ctx, namespace, name)
	if err != nil || c == nil {
		return nil, markForbidden(err)
	}
	return accountOf(c), nil
}

func (v view) List(ctx context.Context, namespace, name string) (accounts []*audit.Account, omitted []string, err error) {
	items, omitted, err := v.mintlog.Credentials(ctx, namespace, name)
	for i := range items {
		accounts = append(accounts, accountOf(&items[i]))
	}
	return accounts, omitted, markForbidden(err)
}

// CheckServed goes by the AccountSets: a login without an account Secret or a grant is not a Credential, but may still work.
func (v view) CheckServed(ctx context.Context, namespace string) error {
	sets, err := accountset.List(ctx, v.mintlog.Client.Discovery().RESTClient().Get(), namespace)
	if err != nil {
		return fmt.Errorf("cannot list AccountSets: %w", err)
	}
	var unready []string
	for _, set := range sets {
		if _, notReady := set.NotReady(); notReady {
			unready = append(unready, set.Namespace+"/"+set.Name)
		}
	}
	return cli.Unless(unready == nil, "these AccountSets are not ready: "+strings.Join(unready, ", "))
}

func (view) CanExist(namespace, name string) bool {
	return len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(name)) == 0
}

// accountOf is the one conversion of a Credential for a question.
func accountOf(c *v1alpha1.Credential) *audit.Account {
	status, password := &c.Status, &c.Status.Password
	engineBehind := status.Engine != nil && slices.Contains([]string{v1alpha1.EnginePending, v1alpha1.EngineFailed}, status.Engine.State)
	a := &audit.Account{
		Namespace: c.Namespace, Name: c.Name, UID: string(c.UID), Created: c.CreationTimestamp.Time, Deleting: c.DeletionTimestamp != nil,
		Plaintext:  c.Spec.Format == "plaintext",
		NotIssued:  password.Origin == v1alpha1.OriginNotIssued,
		Revoked:    password.Origin == v1alpha1.OriginRevoked,
		Migrated:   password.Origin == v1alpha1.OriginMigrated,
		Conflict:   hasFinding(c, history.FindingConflict, password.Revision),
		OutOfBand:  hasFinding(c, history.FindingOutOfBand, password.Revision),
		NotApplied: password.Waiting != "" || engineBehind, Waiting: password.Waiting,

		HasOutOfBandFinding: slices.ContainsFunc(status.Findings, func(f v1alpha1.Finding) bool { return f.Type == string(history.FindingOutOfBand) }),
	}
	a.EngineSilent = status.Engine == nil || status.Engine.State == v1alpha1.EngineUnknown
	a.Hashed = !a.Plaintext && slices.Contains(format.Names(), c.Spec.Format)
	for _, o := range status.History {
		a.ID, a.Partial = cmp.Or(a.ID, o.ID), o.Revision > 1 || len(status.DirectWrites) > 0
		a.Entries = append(a.Entries, entryOf(c, o))
	}
	for _, w := range status.Writers {
		a.Writers = append(a.Writers, attribution.Actor{User: cmp.Or(w.ImpersonatedBy, w.By), ActingAs: w.By})
	}
	if len(status.Writers) > 0 && len(status.DirectWrites) > 0 {
		a.WrittenAt = status.DirectWrites[0].At.Time
	}
	return a
}

func entryOf(c *v1alpha1.Credential, o v1alpha1.Operation) audit.Entry {
	return audit.Entry{
		Entry: coverage.Entry{
			Operation: ledger.Operation(o.Operation), Revision: o.Revision, At: o.At.Time, By: o.By, ImpersonatedBy: o.ImpersonatedBy,
			Succeeded: o.Response == v1alpha1.ResponseSuccess, Skewed: hasFinding(c, history.FindingSkewed, o.Revision), ID: o.ID, JoinKey: o.JoinKey,
		},
		Pending:      o.Attribution == v1alpha1.AttributionPending,
		Unattributed: o.Attribution == v1alpha1.AttributionUnattributed,
		Disputed:     hasFinding(c, history.FindingMismatch, o.Revision) || hasFinding(c, history.FindingConflict, o.Revision),
		Mismatch:     hasFinding(c, history.FindingMismatch, o.Revision),
		NotLogged:    o.Attribution == v1alpha1.AttributionNotLogged,
		InGap:        hasFinding(c, history.FindingGap, o.Revision),
	}
}

func hasFinding(c *v1alpha1.Credential, kind history.FindingType, revision int64) bool {
	return slices.ContainsFunc(c.Status.Findings, func(f v1alpha1.Finding) bool { return f.Type == string(kind) && f.Revision == revision })
}

package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/cmd/internal/audit/who"
	"github.com/mintlog/mintlog/cmd/internal/crosscheck"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// An accountReader reads each account from the credentials API at most once. It stops asking after a failure, so that an
// unavailable API costs one timeout.
type accountReader struct {
	search    *whoArchive
	read      map[[2]string]*v1alpha1.Credential // nil value: there is none
	listed    []*crosscheck.History
	done      bool // everything has been read, or nothing more can be
	forbidden map[string]bool
}

func (s *whoArchive) ReadAccounts(ctx context.Context, list bool) who.Accounts {
	r := &accountReader{search: s, read: map[[2]string]*v1alpha1.Credential{}, forbidden: map[string]bool{}, done: s.mintlog.Cluster == nil}
	if list && !r.done {
		r.list(ctx)
	}
	return who.Accounts{Listed: r.listed, History: r.historyLookup(ctx), State: r.stateLookup(ctx)}
}

func (r *accountReader) list(ctx context.Context) {
	s := r.search
	if s.Namespace != "" && s.Credential != "" {
		if c := r.get(ctx, s.Namespace, s.Credential); c != nil {
			r.listed = append(r.listed, historyOf(c))
		}
		return
	}
	items, omitted, err := s.mintlog.Credentials(ctx, s.Namespace, s.Credential)
	if r.done = !apierrors.IsForbidden(err); err == nil && len(omitted) > 0 {
		err = errors.New(strings.Join(omitted, "; "))
	}
	if err != nil && ctx.Err() == nil {
		s.NotChecked("cannot list all credentials, so changes that only a history has may be missing", err)
	}
	for i := range items {
		c := &items[i]
		r.listed, r.read[[2]string{c.Namespace, c.Name}] = append(r.listed, historyOf(c)), c
	}
}

func (r *accountReader) get(ctx context.Context, namespace, name string) *v1alpha1.Credential {
	key := [2]string{namespace, name}
	if c, cached := r.read[key]; cached || r.done || r.forbidden[namespace] {
		return c
	}
	if len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(name)) > 0 {
		return nil // clients choose the names in their requests
	}
	c, err := r.search.mintlog.Credential(ctx, namespace, name)
	switch {
	case apierrors.IsForbidden(err):
		r.forbidden[namespace] = true
		r.search.NotChecked("cannot read the credentials of some namespaces, so their histories and restores are unknown", errors.New("forbidden"))
	case err != nil && ctx.Err() == nil:
		r.done = true
		r.search.NotChecked("cannot read credentials, so histories and restores are unknown", err)
	}
	r.read[key] = c
	return c
}

func (r *accountReader) historyLookup(ctx context.Context) func(namespace, name string) *crosscheck.History {
	return func(namespace, name string) *crosscheck.History { return historyOf(r.get(ctx, namespace, name)) }
}

func (r *accountReader) stateLookup(ctx context.Context) func(*event.Event) *attribution.Account {
	return func(e *event.Event) *attribution.Account {
		namespace, name := e.Account()
		return accountOf(r.get(ctx, namespace, cmp.Or(name, r.search.Credential))) // a deletecollection has no name
	}
}

func hasFinding(c *v1alpha1.Credential, kind history.FindingType, revision int64) bool {
	return slices.ContainsFunc(c.Status.Findings, func(f v1alpha1.Finding) bool { return f.Type == string(kind) && f.Revision == revision })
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
			ResponseUnknown: o.Response == v1alpha1.ResponseUnknown, Skewed: hasFinding(c, history.FindingSkewed, o.Revision),
		})
	}
	return account
}

func historyOf(c *v1alpha1.Credential) *crosscheck.History {
	if c == nil {
		return nil
	}
	h := &crosscheck.History{Namespace: c.Namespace, Credential: c.Name, UID: string(c.UID), Created: c.CreationTimestamp.Time}
	for _, o := range c.Status.History {
		h.Entries = append(h.Entries, crosscheck.Entry{ID: o.ID, Entry: coverage.Entry{
			Operation: ledger.Operation(o.Operation), Revision: o.Revision, At: o.At.Time, By: o.By, ImpersonatedBy: o.ImpersonatedBy,
			Succeeded: o.Response == v1alpha1.ResponseSuccess, Skewed: hasFinding(c, history.FindingSkewed, o.Revision),
		}})
	}
	return h
}

package who

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/audit"
)

// accounts are what the credentials API shows. The zero value means that it is not asked.
type accounts struct {
	listed []*audit.Account
	lookup func(namespace, name string) *audit.Account
}

// readAccounts starts a new reading of the accounts. With list, it reads all that the flags select at once. It must come
// before the query, so that the archive has had time to receive what the histories have.
func (s *Search) readAccounts(ctx context.Context, list bool) {
	if s.cluster == nil || s.files != nil || s.KMS || s.Denied {
		return
	}
	r := &accountReader{search: s, read: map[[2]string]*audit.Account{}, forbidden: map[string]bool{}, done: s.view == nil}
	s.accounts = accounts{lookup: func(namespace, name string) *audit.Account { return r.get(ctx, namespace, name) }}
	if list && !r.done {
		s.accounts.listed = r.list(ctx)
	}
}

// An accountReader reads each account from the credentials API at most once. It stops asking after a failure, so that an
// unavailable API costs one timeout.
type accountReader struct {
	search    *Search
	read      map[[2]string]*audit.Account // nil value: there is none
	done      bool                         // everything has been read, or nothing more can be
	forbidden map[string]bool
}

func (r *accountReader) list(ctx context.Context) []*audit.Account {
	s := r.search
	if s.Namespace != "" && s.Credential != "" {
		if a := r.get(ctx, s.Namespace, s.Credential); a != nil {
			return []*audit.Account{a}
		}
		return nil
	}
	listed, omitted, err := s.view.List(ctx, s.Namespace, s.Credential)
	if errors.Is(err, audit.ErrNotEnrolled) { // it has no histories
		err = nil
	}
	r.done = !audit.IsForbidden(err)
	if err == nil && len(omitted) > 0 {
		err = errors.New(strings.Join(omitted, "; "))
	}
	if audit.IsForbidden(err) {
		s.lacksPermission("list credentials in " + cmp.Or(s.Namespace, "all namespaces"))
	} else if err != nil && ctx.Err() == nil {
		s.notChecked("cannot list all credentials, so changes that only a history has may be missing", err)
	}
	for _, a := range listed {
		r.read[[2]string{a.Namespace, a.Name}] = a
	}
	return listed
}

func (r *accountReader) get(ctx context.Context, namespace, name string) *audit.Account {
	key := [2]string{namespace, name}
	if a, cached := r.read[key]; cached || r.done || r.forbidden[namespace] {
		return a
	}
	if !r.search.view.CanExist(namespace, name) {
		return nil // clients choose the names in their requests
	}
	a, err := r.search.view.Get(ctx, namespace, name)
	switch {
	case errors.Is(err, audit.ErrNotEnrolled):
		r.forbidden[namespace] = true
	case audit.IsForbidden(err):
		r.forbidden[namespace] = true
		r.search.lacksPermission("get the credentials of some namespaces")
	case err != nil && ctx.Err() == nil:
		r.done = true
		r.search.notChecked("cannot read credentials, so histories and restores are unknown", err)
	}
	r.read[key] = a
	return a
}

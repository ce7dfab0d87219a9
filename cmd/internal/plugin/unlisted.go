package plugin

import (
	"cmp"
	"context"
	"errors"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/mint/accountsecret"
)

// mayMatch reports whether a selector can select the set's credentials, by the labels that follow from the set.
func mayMatch(set accountset.AccountSet, selector labels.Selector) bool {
	known := labels.Set{accountsecret.NameLabel: set.Name, accountsecret.KindLabel: set.Spec.Kind}
	requirements, _ := selector.Requirements()
	return !slices.ContainsFunc(requirements, func(r labels.Requirement) bool { return known.Has(r.Key()) && !r.Matches(known) })
}

// warnOfUnlistedLogins reports the AccountSets that may have a login without an account Secret, and returns the number of
// warnings. Such a login is not a Credential, although its password may work.
func (c *client) warnOfUnlistedLogins(ctx context.Context, t terminal, pages []page, selector labels.Selector) (warnings int) {
	var unreadable error
	for _, p := range pages {
		sets, err := c.accountSets(ctx, p.namespace)
		unreadable = cmp.Or(unreadable, err)
		for _, set := range sets {
			if reason, notReady := set.NotReady(); notReady && mayMatch(set, selector) {
				warnings++
				t.say("Warning: the AccountSet %s/%s may have logins that are not listed: %s",
					printable.Name(set.Namespace), printable.Name(set.Name), printable.Escape(reason))
			}
		}
	}
	if unreadable != nil {
		warnings++
		t.say("Warning: logins without an account Secret were not checked: %s", printable.Escape(unreadable.Error()))
	}
	return warnings
}

func (c *client) accountSets(ctx context.Context, namespace string) ([]accountset.AccountSet, error) {
	sets, err := accountset.List(ctx, c.rest.Get().MaxRetries(readRetries), namespace)
	if apierrors.IsForbidden(err) {
		return nil, errors.New("you may not list AccountSets")
	}
	if err != nil {
		return nil, c.call("").failed(err)
	}
	return sets, nil
}

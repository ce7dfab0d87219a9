package plugin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/accountsecret"
)

type accountSet struct {
	Metadata metav1.ObjectMeta
	Spec     struct{ Kind string }
	Status   struct{ Conditions []metav1.Condition }
}

// mayMatch reports whether a selector can select the set's credentials, by the labels that follow from the set.
func (s *accountSet) mayMatch(selector labels.Selector) bool {
	known := labels.Set{accountsecret.NameLabel: s.Metadata.Name, accountsecret.KindLabel: s.Spec.Kind}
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
			ready := meta.FindStatusCondition(set.Status.Conditions, "Ready")
			if ready == nil {
				ready = &metav1.Condition{Message: "it has no status yet"}
			}
			if ready.Status != metav1.ConditionTrue && set.mayMatch(selector) {
				warnings++
				t.say("Warning: the AccountSet %s/%s may have logins that are not listed: %s",
					printable.Name(set.Metadata.Namespace), printable.Name(set.Metadata.Name), printable.Escape(ready.Message))
			}
		}
	}
	if unreadable != nil {
		warnings++
		t.say("Warning: logins without an account Secret were not checked: %s", printable.Escape(unreadable.Error()))
	}
	return warnings
}

func (c *client) accountSets(ctx context.Context, namespace string) ([]accountSet, error) {
	request := c.rest.Get().AbsPath("/apis/mintlog.github.io/v1alpha1").NamespaceIfScoped(namespace, namespace != "").
		Resource("accountsets").SetHeader("Accept", runtime.ContentTypeJSON).MaxRetries(readRetries)
	body, err := c.answer(ctx, request, c.call(""))
	var list struct{ Items []accountSet }
	switch {
	case apierrors.IsNotFound(err): // the CRD is not installed
		return nil, nil
	case apierrors.IsForbidden(err):
		return nil, errors.New("you may not list AccountSets")
	case err != nil:
		return nil, err
	case json.Unmarshal(body, &list) != nil:
		return nil, errors.New("the server's response is not a list of AccountSets")
	}
	return list.Items, nil
}

package plugin

import (
	"context"
	"encoding/json"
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

// unreadyAccountSets reports and counts the AccountSets that may have a login without an account Secret. Such a login is not
// a Credential, although its password may work.
func (c *client) unreadyAccountSets(ctx context.Context, t terminal, pages []page, selector labels.Selector) (unready int, err error) {
	forbidden := false
	for _, p := range pages {
		request := c.rest.Get().AbsPath("/apis/mintlog.github.io/v1alpha1").NamespaceIfScoped(p.namespace, p.namespace != "").
			Resource("accountsets").SetHeader("Accept", runtime.ContentTypeJSON).MaxRetries(readRetries)
		body, err := c.answer(ctx, request, c.call(""))
		var list struct{ Items []accountSet }
		switch {
		case apierrors.IsNotFound(err): // the CRD is not installed
		case apierrors.IsForbidden(err):
			forbidden = true
		case err != nil:
			return 0, err
		case json.Unmarshal(body, &list) != nil:
			return 0, other("", "the server's response is not a list of AccountSets")
		}
		for _, set := range list.Items {
			ready := meta.FindStatusCondition(set.Status.Conditions, "Ready")
			if ready == nil {
				ready = &metav1.Condition{Message: "it has no status yet"}
			}
			if ready.Status != metav1.ConditionTrue && set.mayMatch(selector) {
				unready++
				t.say("Warning: the AccountSet %s/%s may have logins that are not listed: %s",
					printable.Name(set.Metadata.Namespace), printable.Name(set.Metadata.Name), printable.Escape(ready.Message))
			}
		}
	}
	if forbidden {
		t.say("Warning: logins without an account Secret were not checked, because you may not list AccountSets.")
	}
	return unready, nil
}

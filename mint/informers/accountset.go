package informers

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"

	"github.com/mintlog/mintlog/internal/accountset"
)

// AccountSetResource declares accounts without Flux or Cozystack.
var AccountSetResource = accountset.Resource

// An AccountSet holds what only an application declared by an AccountSet has.
type AccountSet struct {
	Generation int64
	Users      map[string]any
	Status     AccountSetStatus
}

// AccountSetStatus is the status subresource of an AccountSet.
type AccountSetStatus struct {
	ObservedGeneration int64              `json:"observedGeneration"`
	Accounts           int                `json:"accounts"`
	Conditions         []metav1.Condition `json:"conditions"`
}

// ReadAccountSet reads an AccountSet as an application whose values are {users: spec.users}.
func ReadAccountSet(u *unstructured.Unstructured) *Release {
	r, set := readMetadata(u), accountset.FromUnstructured(u)
	r.Application, r.Kind = set.Name, set.Spec.Kind
	status := AccountSetStatus{ObservedGeneration: set.Status.ObservedGeneration, Accounts: set.Status.Accounts, Conditions: set.Status.Conditions}
	r.AccountSet = &AccountSet{Generation: set.Generation, Users: set.Spec.Users, Status: status}
	if set.Spec.Users != nil {
		r.Values = map[string]any{"users": set.Spec.Users}
	}
	return r
}

// CheckKind returns why the application cannot use a served definition, or nil if it can.
func (r *Release) CheckKind(d *Definition) error {
	switch name := strings.ToLower(r.Kind); {
	case r.AccountSet == nil:
		return nil
	case d.Block.ValuesPath != "":
		return errors.New("an AccountSet cannot use a kind with valuesPath, which delivers passwords through a HelmRelease")
	case d.Name != name: // admission checked the verb "use" on this name
		return fmt.Errorf("the ApplicationDefinition of kind %s must be named %q for an AccountSet to use it", r.Kind, name)
	}
	return nil
}

// AccountSets returns an uncached client for the AccountSets of a namespace.
func (c *Cluster) AccountSets(namespace string) dynamic.ResourceInterface {
	return c.objects.Resource(AccountSetResource).Namespace(namespace)
}

// AccountSet returns an AccountSet from the cache, even if its namespace is not enrolled or a HelmRelease has its name.
func (c *Cluster) AccountSet(namespace, name string) (*Release, bool) {
	r := c.accountSets.get(namespace, name)
	return r, r != nil
}

// Displaced returns the HelmRelease or AccountSet that is not served because the given application has its name.
func (c *Cluster) Displaced(by *Release) (*Release, bool) {
	if by.AccountSet == nil {
		return c.AccountSet(by.Namespace, by.Name)
	}
	n := c.namespace(by.Namespace)
	if n == nil {
		return nil, false
	}
	r := n.releases.get(by.Namespace, by.Name)
	return r, r != nil
}

// application returns the HelmRelease or AccountSet of a name, or nil. If both exist, the owner of the oldest account
// Secret keeps the name; without Secrets, the older object does.
func (n *namespace) application(name string) *Release {
	release, set := n.releases.get(n.name, name), n.cluster.accountSets.get(n.name, name)
	if release == nil || set == nil {
		return cmp.Or(release, set)
	}
	var oldest *corev1.Secret
	for _, s := range n.secrets.list(n.name) {
		if (release.Identity().Owns(s) || set.Identity().Owns(s)) &&
			(oldest == nil || cmp.Or(s.CreationTimestamp.Compare(oldest.CreationTimestamp.Time), cmp.Compare(s.Name, oldest.Name)) < 0) {
			oldest = s
		}
	}
	if oldest != nil && set.Identity().Owns(oldest) || oldest == nil && set.CreationTimestamp.Before(release.CreationTimestamp) {
		return set
	}
	return release
}

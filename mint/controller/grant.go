package controller

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/mint/informers"
)

const (
	// firstSeenAnnotation holds the first sight of the kind's block under which the logins in enrolment.FoundAnnotation
	// were recorded.
	firstSeenAnnotation = "credentials.cozystack.io/first-sight"
	// valuesAnnotation holds the JSON of a valuesRecord, if there is something to remember.
	valuesAnnotation = "credentials.cozystack.io/values"
	// noSecret is what no Secret can be called.
	noSecret = "_"
)

// A grant lets the projector read and patch an application's account Secrets by name. Its Role also bears the
// application's record.
type grant struct {
	role    *rbacv1.Role        // nil if there is none
	binding *rbacv1.RoleBinding // nil if there is none
	foreign bool                // the Role is not mintlog's, or somebody may have bound it who could not bind mintlog's
}

// grantOf is an application's grant. It takes back that of an earlier application of its name first.
func (c *Controller) grantOf(ctx context.Context, release *informers.Release, role *rbacv1.Role, binding *rbacv1.RoleBinding) (grant, error) {
	g := grant{role: role, binding: binding}
	switch {
	case role == nil, guarded(role, release) && release.Identity().Owns(role):
		return g, nil
	case guarded(role, release) && ofEarlierApplication(role, release):
		return g, errors.Join(c.removeGrant(ctx, g), errNotYet)
	}
	g.foreign = true
	return g, nil
}

// rulesFor are the rules of a grant for these Secrets. A rule without names would grant every Secret, and a Role without
// rules could be bound by anybody, before it gains some: where there are no Secrets it names one that cannot exist.
func rulesFor(names []string) []rbacv1.PolicyRule {
	if len(names) == 0 {
		names = []string{noSecret}
	}
	return []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: names, Verbs: []string{"get", "patch"}}}
}

// guarded reports whether a Role grants at least what the application's grant does at its least: then nobody could write
// or bind it who does not hold that himself. Of one that grants less, or something else, anybody may be waiting for more.
func guarded(role *rbacv1.Role, release *informers.Release) bool {
	other := func(name string) bool {
		of, _, ok := accountsecret.Split(name)
		return name != noSecret && (!ok || of != release.Name)
	}
	return slices.ContainsFunc(role.Rules, func(r rbacv1.PolicyRule) bool {
		return slices.Contains(r.APIGroups, "") && slices.Contains(r.Resources, "secrets") &&
			slices.Contains(r.Verbs, "get") && slices.Contains(r.Verbs, "patch") && !slices.ContainsFunc(r.ResourceNames, other)
	})
}

// record reads what the Role remembers. A record that cannot be read is none: then all accounts of an older application
// are found, and what was put into its values counts as never put there.
func (g grant) record() record {
	var r record
	if g.role == nil || g.foreign || json.Unmarshal([]byte(g.role.Annotations[enrolment.FoundAnnotation]), &r.found) != nil {
		return record{}
	}
	r.firstSeen, _ = time.Parse(time.RFC3339, g.role.Annotations[firstSeenAnnotation])
	if json.Unmarshal([]byte(g.role.Annotations[valuesAnnotation]), &r.values) != nil {
		r.values = valuesRecord{}
	}
	return r
}

// applicationGone takes back the grant of an application that is gone. Garbage collection would take Role and binding in
// either order, and neither if the application was deleted alone (--cascade=orphan): what stays would be read by the
// projector for ever.
func (c *Controller) applicationGone(ctx context.Context, name types.NamespacedName, role *rbacv1.Role, binding *rbacv1.RoleBinding) error {
	g := grant{role: role, binding: binding}
	if role != nil && role.Annotations[enrolment.FoundAnnotation] == "" {
		return nil // it is not mintlog's
	}
	if role == nil && (binding == nil || binding.Labels[enrolment.GrantLabel] != "true") {
		return nil
	}
	owner := c.Cluster.HelmReleases(name.Namespace)
	if role != nil && slices.ContainsFunc(role.OwnerReferences, func(o metav1.OwnerReference) bool { return o.Kind == accountsecret.AccountSetKind }) {
		owner = c.Cluster.AccountSets(name.Namespace)
	}
	_, err := owner.Get(ctx, name.Name, metav1.GetOptions{})
	switch {
	case err == nil:
		return nil // it is there still, and has lost the labels of an application
	case !apierrors.IsNotFound(err):
		return fmt.Errorf("check whether the application was deleted: %w", quiet(err))
	}
	return c.removeGrant(ctx, g)
}

// removeGrant takes a grant back, binding first: a binding without its Role comes alive with the next Role of its name.
func (c *Controller) removeGrant(ctx context.Context, g grant) error {
	if err := c.unbind(ctx, g.binding); err != nil || g.role == nil {
		return err
	}
	err := c.Client.RbacV1().Roles(g.role.Namespace).Delete(ctx, g.role.Name, metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(string(g.role.UID))})
	return c.removed("role", err)
}

func (c *Controller) unbind(ctx context.Context, binding *rbacv1.RoleBinding) error {
	if binding == nil {
		return nil
	}
	err := c.Client.RbacV1().RoleBindings(binding.Namespace).Delete(ctx, binding.Name, metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(string(binding.UID))})
	return c.removed("rolebinding", err)
}

func (c *Controller) removed(object string, err error) error {
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("delete the grant: %w", raced(err))
	}
	c.metrics.wrote(object, "delete")
	return nil
}

// writeGrant brings Role and RoleBinding in step with the record and the Secrets' names. Without accounts there is no
// binding. Where accounts are to be seeded the Role is written though nothing in it changes: if the record was read from a
// cache that is behind, that is refused.
func (c *Controller) writeGrant(ctx context.Context, release *informers.Release, g grant, p *plan) error {
	names := p.secretNames()
	if len(names) == 0 {
		if err := c.unbind(ctx, g.binding); err != nil {
			return err
		}
	}
	role, err := roleFor(release, g.role, p.record, names)
	if err != nil {
		return err
	}
	roles := c.Client.RbacV1().Roles(release.Namespace)
	switch {
	case g.role == nil:
		_, err = roles.Create(ctx, role, metav1.CreateOptions{})
	case len(p.seed) > 0 || !equality.Semantic.DeepEqual(g.role, role):
		_, err = roles.Update(ctx, role, metav1.UpdateOptions{})
	default:
		return c.bind(ctx, release, g.binding, names)
	}
	if err != nil {
		return fmt.Errorf("write the grant's Role: %w", raced(err))
	}
	c.metrics.wrote("role", "write")
	return c.bind(ctx, release, g.binding, names)
}

// roleFor is the Role as it should be, upon what it is.
func roleFor(release *informers.Release, is *rbacv1.Role, r record, names []string) (*rbacv1.Role, error) {
	next := &rbacv1.Role{ObjectMeta: metav1.ObjectMeta{Namespace: release.Namespace, Name: enrolment.GrantPrefix + release.Name}}
	if is != nil {
		next = is.DeepCopy()
	}
	found, err := json.Marshal(append([]string{}, r.found...))
	if err != nil {
		return nil, err
	}
	values, err := json.Marshal(r.values)
	if err != nil {
		return nil, err
	}
	metav1.SetMetaDataLabel(&next.ObjectMeta, enrolment.GrantLabel, "true")
	metav1.SetMetaDataAnnotation(&next.ObjectMeta, enrolment.FoundAnnotation, string(found))
	metav1.SetMetaDataAnnotation(&next.ObjectMeta, firstSeenAnnotation, r.firstSeen.UTC().Format(time.RFC3339))
	delete(next.Annotations, valuesAnnotation)
	if !r.values.isZero() {
		next.Annotations[valuesAnnotation] = string(values)
	}
	if !release.Identity().Owns(next) {
		next.OwnerReferences = append(next.OwnerReferences, release.Identity().Owner())
	}
	next.Rules = rulesFor(names)
	return next, nil
}

// withoutGrant adds to the problems that the grant cannot be written, if trying again alone is of no use.
func (p *plan) withoutGrant(release *informers.Release, err error) error {
	if !apierrors.IsInvalid(err) && !apierrors.IsRequestEntityTooLargeError(err) {
		return err
	}
	p.problems = append(p.problems, grantRefused(enrolment.GrantPrefix+release.Name, quiet(err)))
	return reportedError{err}
}

// bind gives the Role to the projector and to nobody else.
func (c *Controller) bind(ctx context.Context, release *informers.Release, is *rbacv1.RoleBinding, names []string) error {
	if len(names) == 0 {
		return nil
	}
	name := enrolment.GrantPrefix + release.Name
	next := &rbacv1.RoleBinding{ObjectMeta: metav1.ObjectMeta{Namespace: release.Namespace, Name: name}}
	if is != nil {
		next = is.DeepCopy()
	}
	metav1.SetMetaDataLabel(&next.ObjectMeta, enrolment.GrantLabel, "true")
	next.OwnerReferences = []metav1.OwnerReference{release.Identity().Owner()}
	next.RoleRef = rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: name}
	next.Subjects = []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: c.Projector, Namespace: c.Namespace}}
	bindings := c.Client.RbacV1().RoleBindings(release.Namespace)
	var err error
	switch {
	case is == nil:
		_, err = bindings.Create(ctx, next, metav1.CreateOptions{})
	case is.RoleRef != next.RoleRef: // which cannot be changed
		return errors.Join(c.unbind(ctx, is), errNotYet)
	case equality.Semantic.DeepEqual(is, next):
		return nil
	default:
		_, err = bindings.Update(ctx, next, metav1.UpdateOptions{})
	}
	if err != nil {
		return fmt.Errorf("write the grant's RoleBinding: %w", raced(err))
	}
	c.metrics.wrote("rolebinding", "write")
	return nil
}

// raced tells that a write came too late for another's.
func raced(err error) error {
	if apierrors.IsAlreadyExists(err) || apierrors.IsConflict(err) {
		return fmt.Errorf("it was modified concurrently: %w", errNotYet)
	}
	return err
}

package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/cmd/internal/gitops"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/enrolment"
)

// rebindExisting binds every existing enrollment to the installed ServiceAccounts. It changes no Role, so no enrollment
// widens or narrows.
func (f *enrolFlags) rebindExisting(c *cobra.Command, keepFormer bool) error {
	ctx := c.Context()
	e, err := f.open(ctx)
	if err != nil {
		return err
	}
	if err := f.kubernetes.CheckGivenIdentities(ctx, e, c.ErrOrStderr()); err != nil {
		return err
	}
	bindings, err := e.Client.RbacV1().RoleBindings(metav1.NamespaceAll).List(ctx, metav1.ListOptions{})
	if err != nil {
		return fmt.Errorf("list the RoleBindings of all namespaces: %w", err)
	}
	var failures []error
	found := false
	for _, binding := range bindings.Items {
		subjects, enrolls := reboundSubjects(&binding, e.Identities, keepFormer)
		if !enrolls {
			continue
		}
		found = true
		done, err := setSubjects(ctx, e, &binding, subjects)
		if err != nil {
			failures = append(failures, fmt.Errorf("update the RoleBinding %s in %s: %w", binding.Name, binding.Namespace, err))
			continue
		}
		fmt.Fprintf(c.OutOrStdout(), "%s: rolebinding %s %s%s\n", binding.Namespace, printable.Escape(binding.Name), done, f.note())
		if manager := gitops.Manager(&binding); manager != "" && done == "updated" {
			fmt.Fprintf(c.ErrOrStderr(), "warning: %s manages the rolebinding %s in %s and will restore it: change its subjects in its source too\n",
				manager, printable.Escape(binding.Name), binding.Namespace)
		}
	}
	if !found {
		fmt.Fprintln(c.ErrOrStderr(), "no namespace is enrolled")
	}
	return errors.Join(failures...)
}

// reboundSubjects returns the subjects that a binding needs. A binding enrolls its namespace if it gives one of mintlog's
// roles to a ServiceAccount in mintlog's namespace. Subjects from elsewhere are left alone.
func reboundSubjects(binding *rbacv1.RoleBinding, ids enrolment.Identities, keepFormer bool) (subjects []rbacv1.Subject, enrolls bool) {
	isOwn := func(s rbacv1.Subject) bool {
		return s.Kind == rbacv1.ServiceAccountKind && s.Namespace == ids.Namespace
	}
	wanted := subjectsByRole(ids)[binding.RoleRef]
	if len(wanted) == 0 || !slices.ContainsFunc(binding.Subjects, isOwn) {
		return nil, false
	}
	subjects = slices.DeleteFunc(slices.Clone(binding.Subjects), func(s rbacv1.Subject) bool {
		isFormer := isOwn(s) && !slices.Contains(wanted, s)
		return isFormer && !keepFormer
	})
	for _, s := range wanted {
		if !slices.Contains(subjects, s) {
			subjects = append(subjects, s)
		}
	}
	return subjects, true
}

func subjectsByRole(ids enrolment.Identities) map[rbacv1.RoleRef][]rbacv1.Subject {
	subject := func(name string) rbacv1.Subject {
		return rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: ids.Namespace, Name: name}
	}
	byRole := map[rbacv1.RoleRef][]rbacv1.Subject{
		{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: enrolment.MintRole}:     {subject(ids.Mint)},
		{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: enrolment.AccountsRole}: {subject(ids.Accounts)},
	}
	_, named := namedaccess.Objects("", nil, subject(ids.Mint), subject(ids.Accounts), subject(ids.Projector))
	for _, binding := range named {
		byRole[binding.RoleRef] = binding.Subjects
	}
	return byRole
}

func setSubjects(ctx context.Context, e *enrolment.Enroller, binding *rbacv1.RoleBinding, subjects []rbacv1.Subject) (done string, err error) {
	if slices.Equal(binding.Subjects, subjects) {
		return "unchanged", nil
	}
	var options metav1.UpdateOptions
	if e.DryRun {
		options.DryRun = []string{metav1.DryRunAll}
	}
	binding.Subjects = subjects
	_, err = e.Client.RbacV1().RoleBindings(binding.Namespace).Update(ctx, binding, options)
	return "updated", err
}

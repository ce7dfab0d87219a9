package enrolment

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/accountsecret"
)

// EnrollAccounts grants access to exactly the Secrets of these accounts, each given as <accountset>.<user>. If the namespace
// is enrolled as a whole, that access is removed once the new one is in effect.
func (e *Enroller) EnrollAccounts(ctx context.Context, namespace string, accounts []string) ([]Change, error) {
	return e.enrollNamed(ctx, namespace, func() ([]string, error) { return namedaccess.SecretNames(accounts, accountsecret.Name) })
}

// AddAccounts is like EnrollAccounts, but keeps the accounts that are granted by name, even by a concurrent call.
func (e *Enroller) AddAccounts(ctx context.Context, namespace string, accounts []string) ([]Change, error) {
	return e.enrollNamed(ctx, namespace, func() ([]string, error) {
		granted, err := namedaccess.Enrolled(ctx, e.Client.RbacV1().Roles(namespace))
		if err != nil {
			return nil, err
		}
		return namedaccess.SecretNames(slices.Concat(accounts, granted), accountsecret.Name)
	})
}

func (e *Enroller) namedObjects(namespace string, secrets []string) ([]*rbacv1.Role, []*rbacv1.RoleBinding) {
	return namedaccess.Objects(namespace, secrets, e.subject(e.Identities.Mint), e.subject(e.Identities.Accounts), e.subject(e.Identities.Projector))
}

// retryLostRace repeats a conditional write that another writer preceded.
func retryLostRace(write func() (string, error)) (done string, err error) {
	backoff := retry.DefaultRetry
	backoff.Steps, backoff.Jitter = 20, 5
	lostRace := func(err error) bool { return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) }
	err = retry.OnError(backoff, lostRace, func() (err error) {
		done, err = write()
		return err
	})
	return done, err
}

func (e *Enroller) enrollNamed(ctx context.Context, namespace string, wantedSecrets func() ([]string, error)) ([]Change, error) {
	secrets, err := wantedSecrets()
	if err != nil {
		return nil, err
	}
	whole, err := e.checkAccounts(ctx, namespace, secrets)
	if err != nil {
		return nil, err
	}
	var changes []Change
	roles, bindings := e.namedObjects(namespace, secrets)
	for _, role := range roles {
		done, err := retryLostRace(func() (string, error) { return e.writeRole(ctx, namespace, role.Name, wantedSecrets) })
		if err != nil {
			return changes, fmt.Errorf("write the Role %s in %s: %w", role.Name, namespace, err)
		}
		changes = append(changes, Change{Namespace: namespace, Object: "role " + role.Name, Done: done})
	}
	for _, binding := range bindings {
		done, err := retryLostRace(func() (string, error) { return e.writeBinding(ctx, binding) })
		if err != nil && !(e.DryRun && apierrors.IsNotFound(err)) { // a dry run has not stored the Role
			return changes, fmt.Errorf("write the RoleBinding %s in %s: %w", binding.Name, namespace, err)
		}
		changes = append(changes, Change{Namespace: namespace, Object: "rolebinding " + binding.Name, Done: done})
	}
	if len(whole) == 0 {
		deleted, err := e.deleteGrants(ctx, namespace) // a chart or GitOps tool that made the move leaves them
		return append(changes, deleted...), err
	}
	if !e.DryRun {
		time.Sleep(settle)
	}
	for _, b := range whole {
		if err := e.unbind(ctx, b); err != nil {
			return changes, err
		}
		changes = append(changes, Change{Namespace: namespace, Object: "rolebinding " + b.Name, Done: "deleted"})
	}
	return e.sweep(ctx, namespace, changes)
}

// checkAccounts returns why the Secrets must not be granted, or else the RoleBindings that enroll the whole namespace.
func (e *Enroller) checkAccounts(ctx context.Context, namespace string, secrets []string) (whole []rbacv1.RoleBinding, err error) {
	if err := e.checkNamespace(ctx, namespace); err != nil {
		return nil, err
	}
	if _, err := e.Client.RbacV1().ClusterRoles().Get(ctx, namedaccess.ClusterRole, metav1.GetOptions{}); apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("there is no ClusterRole %s: upgrade the chart first", namedaccess.ClusterRole)
	}
	roles, err := e.Client.RbacV1().Roles(metav1.NamespaceAll).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + namedaccess.MintRole})
	if err != nil {
		return nil, fmt.Errorf("count the accounts that are enrolled by name: %w", err)
	}
	total, before := len(secrets), 0
	for _, role := range roles.Items {
		if names, _ := namedaccess.Granted(role.Rules, "watch"); role.Namespace == namespace {
			before = len(names)
		} else {
			total += len(names)
		}
	}
	if total > namedaccess.Limit && len(secrets) > before {
		return nil, fmt.Errorf("the cluster would have %d accounts enrolled by name, and the limit is %d because each needs its own watches: "+
			"remove unused accounts, or keep accounts in a namespace without other Secrets and enroll it as a whole", total, namedaccess.Limit)
	}
	bindings, err := e.Client.RbacV1().RoleBindings(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list the RoleBindings of %s: %w", namespace, err)
	}
	for _, b := range bindings.Items {
		if bindsNamedRole(b) && b.Name != b.RoleRef.Name {
			return nil, fmt.Errorf("the RoleBinding %s in %s also refers to the Role %s, and would gain access to the Secrets: delete it first", b.Name, namespace, b.RoleRef.Name)
		}
		if binds(b, MintRole) || binds(b, AccountsRole) {
			whole = append(whole, b)
		}
	}
	if len(whole) == 0 {
		return nil, nil
	}
	return whole, e.checkMove(ctx, namespace, secrets)
}

// checkMove refuses to take an existing account out of service by narrowing a namespace's enrollment.
func (e *Enroller) checkMove(ctx context.Context, namespace string, granted []string) error {
	existing, err := e.Client.CoreV1().Secrets(namespace).List(ctx, metav1.ListOptions{LabelSelector: accountsecret.Label + "=true"})
	if err != nil {
		return fmt.Errorf("list the account Secrets of %s: %w", namespace, err)
	}
	roles, err := e.Client.RbacV1().Roles(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return fmt.Errorf("list the Roles of %s: %w", namespace, err)
	}
	var owners []metav1.OwnerReference
	for _, role := range roles.Items { // a grant also names the accounts that have no Secret yet
		if names, _ := namedaccess.Granted(role.Rules, "get"); isGrant(role) && slices.ContainsFunc(names, isAccountSecret) {
			owners = append(owners, role.OwnerReferences...)
		}
	}
	var missing []string
	for _, s := range existing.Items {
		owners = append(owners, s.OwnerReferences...)
		if isAccountSecret(s.Name) && !slices.Contains(granted, s.Name) {
			missing = append(missing, s.Name)
		}
	}
	if i := slices.IndexFunc(owners, func(o metav1.OwnerReference) bool { return o.Kind == accountsecret.HelmReleaseKind }); i >= 0 {
		return fmt.Errorf("access by name serves only AccountSets, and the HelmRelease %s in %s has accounts: to stop serving them, run mintlog unenroll %s first",
			owners[i].Name, namespace, namespace)
	}
	if len(missing) > 0 {
		return fmt.Errorf("%s has other accounts, which could no longer be minted: add %s to --accounts, or run mintlog unenroll %s first",
			namespace, strings.Join(namedaccess.Accounts(missing), ","), namespace)
	}
	return nil
}

func isAccountSecret(name string) bool {
	_, _, ok := accountsecret.Split(name)
	return ok
}

// writeRole asks for the Secrets after it has read the Role, so its conditional write cannot drop a newer grant.
func (e *Enroller) writeRole(ctx context.Context, namespace, name string, wantedSecrets func() ([]string, error)) (done string, err error) {
	client := e.Client.RbacV1().Roles(namespace)
	role, err := client.Get(ctx, name, metav1.GetOptions{})
	secrets, secretsErr := wantedSecrets()
	if secretsErr != nil {
		return "", secretsErr
	}
	roles, _ := e.namedObjects(namespace, secrets)
	want := roles[slices.IndexFunc(roles, func(r *rbacv1.Role) bool { return r.Name == name })]
	switch {
	case apierrors.IsNotFound(err):
		_, err = client.Create(ctx, want, metav1.CreateOptions{DryRun: e.dryRun()})
		return "created", err
	case err != nil || equality.Semantic.DeepEqual(role.Rules, want.Rules):
		return "unchanged", err
	}
	removed, _ := namedaccess.Granted(role.Rules, "get")
	removed = slices.DeleteFunc(removed, func(name string) bool { return slices.Contains(want.Rules[0].ResourceNames, name) })
	done, role.Rules = "updated", want.Rules
	if len(removed) > 0 {
		done += ", removing " + strings.Join(namedaccess.Accounts(removed), ",")
	}
	_, err = client.Update(ctx, role, metav1.UpdateOptions{DryRun: e.dryRun()})
	return done, err
}

func bindsNamedRole(b rbacv1.RoleBinding) bool {
	return b.RoleRef.Kind == "Role" && slices.Contains(namedaccess.Roles, b.RoleRef.Name)
}

func (e *Enroller) deleteNamedRoles(ctx context.Context, namespace string, changes []Change) ([]Change, error) {
	for _, name := range namedaccess.Roles {
		err := e.Client.RbacV1().Roles(namespace).Delete(ctx, name, metav1.DeleteOptions{DryRun: e.dryRun()})
		if err == nil {
			changes = append(changes, Change{Namespace: namespace, Object: "role " + name, Done: "deleted"})
		} else if !apierrors.IsNotFound(err) {
			return changes, fmt.Errorf("delete the Role %s of %s: %w", name, namespace, err)
		}
	}
	return changes, nil
}

// addNamed adds what is granted by name to the enrollments that in returns.
func (e *Enroller) addNamed(ctx context.Context, bindings []rbacv1.RoleBinding, in func(namespace string) *Enrolment) error {
	if !slices.ContainsFunc(bindings, bindsNamedRole) {
		return nil
	}
	rules := map[[2]string][]rbacv1.PolicyRule{}
	for _, name := range namedaccess.Roles {
		roles, err := e.Client.RbacV1().Roles(metav1.NamespaceAll).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + name})
		if err != nil {
			return fmt.Errorf("list the Roles %s of all namespaces: %w", name, err)
		}
		for _, role := range roles.Items {
			rules[[2]string{role.Namespace, name}] = role.Rules
		}
	}
	whole, guards, bound := map[string]bool{}, map[string]rbacv1.RoleBinding{}, map[string][]rbacv1.PolicyRule{}
	for _, b := range bindings {
		whole[b.Namespace] = whole[b.Namespace] || binds(b, MintRole) || binds(b, AccountsRole)
		if b.Name == namedaccess.ClusterRole {
			guards[b.Namespace] = b
		}
	}
	serves := func(namespace, serviceAccount string) bool {
		guard := guards[namespace]
		return !whole[namespace] && namedaccess.Protects(&guard, types.NamespacedName{Namespace: e.Identities.Namespace, Name: serviceAccount})
	}
	for _, b := range bindings {
		if !bindsNamedRole(b) {
			continue
		}
		n, ours := in(b.Namespace), false
		bound[b.Namespace] = append(bound[b.Namespace], rules[[2]string{b.Namespace, b.RoleRef.Name}]...)
		switch b.RoleRef.Name {
		case namedaccess.MintRole:
			e.holders(n, b, e.Identities.Mint, &ours)
			n.Mint = n.Mint || ours && serves(b.Namespace, e.Identities.Mint)
		case namedaccess.AccountsRole:
			e.holders(n, b, e.Identities.Accounts, &ours)
			n.Accounts = n.Accounts || ours && serves(b.Namespace, e.Identities.Accounts)
		default:
			e.holders(n, b, e.Identities.Projector, &ours)
		}
	}
	for namespace, rules := range bound {
		if secrets, all := namedaccess.Granted(rules, "get", "list", "watch", "update", "patch"); !all && !whole[namespace] {
			in(namespace).ByName, in(namespace).Secrets = true, secrets
		}
	}
	return nil
}

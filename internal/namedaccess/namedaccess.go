// Package namedaccess describes enrollment by name, in which every rule on Secrets has resourceNames.
package namedaccess

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	typedrbacv1 "k8s.io/client-go/kubernetes/typed/rbac/v1"

	"github.com/mintlog/mintlog/store/event"
)

// Each of these roles is bound by a RoleBinding of the same name.
const (
	// ClusterRole allows reading the engines' objects. The admission policies apply wherever it is bound to the mint server.
	ClusterRole   = "mintlog-named"
	MintRole      = "mintlog-named-mint"
	AccountsRole  = "mintlog-named-accounts"
	ProjectorRole = "mintlog-named-projector"
)

// Roles are the Roles that name the Secrets.
var Roles = []string{MintRole, AccountsRole, ProjectorRole}

// LoginsRecord is the ConfigMap in which the accounts controller records the logins of a namespace's AccountSets.
const LoginsRecord = "mintlog-logins"

// Limit is the number of accounts that a cluster may enroll by name. Each costs two watches.
const Limit = 1000

// A Grant is a component's access by name to one namespace.
type Grant struct {
	// Exclusive is true if the namespace is not also enrolled as a whole.
	Exclusive bool
	Secrets   []string // sorted
}

// Names reports whether the Secret is granted by name.
func (g Grant) Names(secret string) bool {
	_, found := slices.BinarySearch(g.Secrets, secret)
	return found
}

// Excludes reports whether the component has no access to the Secret.
func (g Grant) Excludes(secret string) bool { return g.Exclusive && !g.Names(secret) }

// SecretNames returns the sorted Secret names of accounts that are given as <accountset>.<user>. nameOf is
// accountsecret.Name, which this package may not import.
func SecretNames(accounts []string, nameOf func(set, user string) (string, error)) ([]string, error) {
	if len(accounts) == 0 {
		return nil, errors.New("must name at least one account; mintlog unenroll removes all access")
	}
	var names []string
	for _, account := range accounts {
		set, user, _ := strings.Cut(account, ".")
		name, err := nameOf(set, user)
		if err != nil {
			return nil, fmt.Errorf(`%q must be ACCOUNTSET.USER in lower-case letters, digits and "-", such as orders.blue`, account)
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// Accounts is the inverse of SecretNames.
func Accounts(secrets []string) []string {
	accounts := make([]string, len(secrets))
	for i, name := range secrets {
		accounts[i] = strings.TrimSuffix(name, event.AccountSecretSuffix)
	}
	return accounts
}

// Command returns the command that adds Secrets to a namespace's grant.
func Command(namespace string, secrets ...string) string {
	return fmt.Sprintf("mintlog enroll %s --accounts %s --add", namespace, strings.Join(Accounts(secrets), ","))
}

const notGranted = "mintlog has no access to the Secret"

// NotGranted returns the API's message for a Secret that is missing from a namespace's grant.
func NotGranted(namespace, secret string) string {
	return fmt.Sprintf("%s %s: an administrator must run %q", notGranted, secret, Command(namespace, secret))
}

// IsNotGranted reports whether the API's message blames mintlog's grant, and not the caller's permissions.
func IsNotGranted(message string) bool { return strings.Contains(message, notGranted) }

// Granted returns the sorted names of the Secrets on which rules allow a verb, and whether they allow it on all Secrets.
func Granted(rules []rbacv1.PolicyRule, verbs ...string) (names []string, all bool) {
	has := func(values []string, wanted ...string) bool {
		return slices.ContainsFunc(values, func(v string) bool { return v == "*" || slices.Contains(wanted, v) })
	}
	for _, r := range rules {
		if has(r.APIGroups, "") && has(r.Resources, "secrets") && has(r.Verbs, verbs...) {
			names, all = append(names, r.ResourceNames...), all || len(r.ResourceNames) == 0
		}
	}
	slices.Sort(names)
	return slices.Compact(names), all
}

// Enrolled returns the accounts that the Roles of one namespace grant to the mint server.
func Enrolled(ctx context.Context, roles typedrbacv1.RoleInterface) ([]string, error) {
	role, err := roles.Get(ctx, MintRole, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the Role %s: %w", MintRole, err)
	}
	names, _ := Granted(role.Rules, "watch")
	return Accounts(names), nil
}

// Protects reports whether a RoleBinding is the one by which the admission policies recognize a namespace, and applies to
// the ServiceAccount. They check the mint server's permissions, so a binding with other subjects protects nothing.
func Protects(b *rbacv1.RoleBinding, serviceAccount types.NamespacedName) bool {
	if b.Name != ClusterRole || b.RoleRef.Kind != "ClusterRole" || b.RoleRef.Name != ClusterRole {
		return false
	}
	groups := []string{"system:authenticated", "system:serviceaccounts", "system:serviceaccounts:" + serviceAccount.Namespace}
	return slices.ContainsFunc(b.Subjects, func(s rbacv1.Subject) bool {
		switch s.Kind {
		case rbacv1.ServiceAccountKind:
			return s.Name == serviceAccount.Name && cmp.Or(s.Namespace, b.Namespace) == serviceAccount.Namespace
		case rbacv1.UserKind:
			return s.Name == "system:serviceaccount:"+serviceAccount.Namespace+":"+serviceAccount.Name
		}
		return slices.Contains(groups, s.Name)
	})
}

// Objects returns the Roles and RoleBindings that grant the Secrets, of which there must be at least one. The chart's
// templates/enrollment.yaml renders the same objects.
func Objects(namespace string, secrets []string, mint, accounts, projector rbacv1.Subject) ([]*rbacv1.Role, []*rbacv1.RoleBinding) {
	rule := func(resource string, names []string, verbs ...string) rbacv1.PolicyRule {
		return rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{resource}, ResourceNames: names, Verbs: verbs}
	}
	role := func(name string, rules ...rbacv1.PolicyRule) *rbacv1.Role {
		return &rbacv1.Role{
			TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "Role"},
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, Rules: rules,
		}
	}
	binding := func(kind, name string, subjects ...rbacv1.Subject) *rbacv1.RoleBinding {
		return &rbacv1.RoleBinding{
			TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "RoleBinding"},
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: kind, Name: name}, Subjects: slices.Compact(subjects),
		}
	}
	roles := []*rbacv1.Role{
		role(MintRole, rule("secrets", secrets, "get", "list", "watch", "create", "update", "patch")),
		role(AccountsRole, rule("secrets", secrets, "get", "list", "watch", "create", "patch", "delete"),
			rule("configmaps", []string{LoginsRecord}, "get", "create", "patch"), rule("events", nil, "create", "patch")),
		role(ProjectorRole, rule("secrets", secrets, "get", "patch")),
	}
	return roles, []*rbacv1.RoleBinding{
		binding("ClusterRole", ClusterRole, mint, accounts),
		binding("Role", ProjectorRole, projector), binding("Role", MintRole, mint), binding("Role", AccountsRole, accounts),
	}
}

// CreatePatch returns a server-side apply that only creates the Secret. RBAC can restrict that to a name, unlike a POST.
// kube-apiserver ignores the resourceVersion if the Secret is missing, and otherwise returns Conflict.
func CreatePatch(secret *corev1.Secret) ([]byte, error) {
	patch := *secret
	patch.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"}
	patch.ResourceVersion = "1" // the revision of an empty etcd, which no object has
	return json.Marshal(&patch)
}

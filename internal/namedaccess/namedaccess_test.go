package namedaccess

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

func serviceAccount(name string) rbacv1.Subject {
	return rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: "mintlog", Name: name}
}

func TestGrant(t *testing.T) {
	grant := Grant{Secrets: []string{"a.b.account", "c.d.account"}}
	assert.True(t, grant.Names("c.d.account"))
	assert.False(t, grant.Names("b.b.account"))
	assert.False(t, grant.Excludes("b.b.account"), "a whole enrollment excludes nothing")
	grant.Exclusive = true
	assert.True(t, grant.Excludes("b.b.account"))
	assert.False(t, grant.Excludes("a.b.account"))
}

func TestMessages(t *testing.T) {
	assert.Equal(t, "mintlog enroll shop --accounts a.b,c.account --add", Command("shop", "a.b.account", "c.account.account"))
	assert.Contains(t, NotGranted("shop", "a.b.account"), `"mintlog enroll shop --accounts a.b --add"`)
	assert.True(t, IsNotGranted("forbidden: "+NotGranted("shop", "a.b.account")))
	assert.False(t, IsNotGranted(`User "jane" cannot create resource "credentials/mint"`))
}

func TestGranted(t *testing.T) {
	rule := func(group, resource, verb string, names ...string) rbacv1.PolicyRule {
		return rbacv1.PolicyRule{APIGroups: []string{group}, Resources: []string{resource}, Verbs: []string{verb}, ResourceNames: names}
	}
	rules := []rbacv1.PolicyRule{
		rule("", "secrets", "get", "c", "a"), rule("*", "*", "*", "b", "a"),
		rule("", "secrets", "delete"), rule("", "configmaps", "get"), rule("example.org", "secrets", "get"),
	}
	names, all := Granted(rules, "watch", "get")
	assert.Equal(t, []string{"a", "b", "c"}, names)
	assert.False(t, all)
	names, all = Granted(append(rules, rule("", "secrets", "delete", "d")), "delete")
	assert.Equal(t, []string{"a", "b", "d"}, names)
	assert.True(t, all)
}

func TestObjects(t *testing.T) {
	secrets := []string{"a.b.account"}
	roles, bindings := Objects("shop", secrets, serviceAccount("mint"), serviceAccount("accounts"), serviceAccount("projector"))
	verbs := map[string][]string{}
	for _, role := range roles {
		names, all := Granted(role.Rules, "get", "list", "watch", "create", "update", "patch", "delete")
		assert.Equal(t, secrets, names, role.Name)
		assert.False(t, all, role.Name)
		verbs[role.Namespace+"/"+role.Name] = role.Rules[0].Verbs
	}
	assert.Equal(t, map[string][]string{
		"shop/" + MintRole:      {"get", "list", "watch", "create", "update", "patch"},
		"shop/" + AccountsRole:  {"get", "list", "watch", "create", "patch", "delete"},
		"shop/" + ProjectorRole: {"get", "patch"},
	}, verbs)
	subjects := map[string][]rbacv1.Subject{}
	for _, b := range bindings {
		subjects[b.RoleRef.Kind+" "+b.RoleRef.Name] = b.Subjects
	}
	assert.Equal(t, map[string][]rbacv1.Subject{
		"ClusterRole " + ClusterRole: {serviceAccount("mint"), serviceAccount("accounts")},
		"Role " + MintRole:           {serviceAccount("mint")},
		"Role " + AccountsRole:       {serviceAccount("accounts")},
		"Role " + ProjectorRole:      {serviceAccount("projector")},
	}, subjects)
	assert.Equal(t, ClusterRole, bindings[0].Name, "the policies must apply before anything is granted")
}

func TestProtects(t *testing.T) {
	mint := types.NamespacedName{Namespace: "mintlog", Name: "mint"}
	binding := func(subject rbacv1.Subject) *rbacv1.RoleBinding {
		_, bindings := Objects("shop", nil, serviceAccount("other"), subject, subject)
		return bindings[0]
	}
	for subject, want := range map[rbacv1.Subject]bool{
		serviceAccount("mint"):                                     true,
		serviceAccount("accounts"):                                 false,
		{Kind: "ServiceAccount", Namespace: "shop", Name: "mint"}:  false,
		{Kind: "ServiceAccount", Name: "mint"}:                     false,
		{Kind: "User", Name: "system:serviceaccount:mintlog:mint"}: true,
		{Kind: "User", Name: "mint"}:                               false,
		{Kind: "Group", Name: "system:serviceaccounts:mintlog"}:    true,
		{Kind: "Group", Name: "system:serviceaccounts:shop"}:       false,
	} {
		assert.Equal(t, want, Protects(binding(subject), mint), "%v", subject)
	}
	for name, change := range map[string]func(*rbacv1.RoleBinding){
		"another name":        func(b *rbacv1.RoleBinding) { b.Name = "other" },
		"a Role":              func(b *rbacv1.RoleBinding) { b.RoleRef.Kind = "Role" },
		"another ClusterRole": func(b *rbacv1.RoleBinding) { b.RoleRef.Name = "view" },
	} {
		b := binding(serviceAccount("mint"))
		change(b)
		assert.False(t, Protects(b, mint), name)
	}
}

func TestCreatePatch(t *testing.T) {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "a.b.account"}}
	patch, err := CreatePatch(secret)
	require.NoError(t, err)
	var sent corev1.Secret
	require.NoError(t, json.Unmarshal(patch, &sent))
	assert.Equal(t, []string{"v1", "Secret", "a.b.account", "1"}, []string{sent.APIVersion, sent.Kind, sent.Name, sent.ResourceVersion})
	assert.Empty(t, secret.ResourceVersion)
}

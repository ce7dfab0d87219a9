package enrolment_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// A shop is one namespace, as a cluster administrator sees it.
type shop struct {
	*testing.T
	*enrolment.Enroller
	name string
}

func (s shop) grant(accounts ...string) error {
	_, err := s.EnrollAccounts(s.Context(), s.name, accounts)
	return err
}

func (s shop) enrollWhole() {
	_, err := s.Enroll(s.Context(), s.name)
	require.NoError(s, err)
}

func (s shop) enrollment() enrolment.Enrolment {
	all, err := s.Enrolled(s.Context())
	require.NoError(s, err)
	if i := slices.IndexFunc(all, func(e enrolment.Enrolment) bool { return e.Namespace == s.name }); i >= 0 {
		return all[i]
	}
	return enrolment.Enrolment{Namespace: s.name}
}

func (s shop) whole() enrolment.Enrolment {
	return enrolment.Enrolment{Namespace: s.name, Mint: true, Accounts: true}
}

func (s shop) byName(secrets ...string) enrolment.Enrolment {
	return enrolment.Enrolment{Namespace: s.name, Mint: true, Accounts: true, ByName: true, Secrets: secrets}
}

// addSecret must precede the enrollment, after which the admission policies deny it.
func (s shop) addSecret(release, user string, ofAccountSet bool) {
	owner := accountsecret.Application{Namespace: s.name, Release: release, UID: "uid", AccountSet: ofAccountSet}
	secret := accountsecret.New(owner, release+"."+user+".account", user, nil)
	_, err := s.Client.CoreV1().Secrets(s.name).Create(s.Context(), secret, metav1.CreateOptions{})
	require.NoError(s, err)
}

// addGrant creates the Role that the accounts controller keeps for a HelmRelease.
func (s shop) addGrant(release, secret string) {
	_, err := s.Client.RbacV1().Roles(s.name).Create(s.Context(), &rbacv1.Role{
		ObjectMeta: metav1.ObjectMeta{
			Name: enrolment.GrantPrefix + release, Annotations: map[string]string{enrolment.FoundAnnotation: "[]"},
			OwnerReferences: []metav1.OwnerReference{accountsecret.Application{Release: release, UID: "uid"}.Owner()},
		},
		Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get", "patch"}, ResourceNames: []string{secret}}},
	}, metav1.CreateOptions{})
	require.NoError(s, err)
}

func TestEnrollAccounts(t *testing.T) {
	servers := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	run := func(name string, test func(shop)) {
		t.Run(name, func(t *testing.T) {
			s := shop{t, &enrolment.Enroller{Client: servers.Kubernetes(sandbox.ClusterAdmin, 0), Identities: enrolment.Usual}, strings.ReplaceAll(name, " ", "-")}
			require.NoError(t, servers.AddNamespace(t.Context(), s.name))
			test(s)
		})
	}

	run("grants exactly the last list", func(s shop) {
		random, want := rand.New(rand.NewPCG(1, 2)), s.enrollment()
		for range 12 {
			var accounts []string
			for range 1 + random.IntN(3) {
				accounts = append(accounts, fmt.Sprintf("orders.u%d", random.IntN(4)))
			}
			s.DryRun = random.IntN(3) == 0
			require.NoError(s, s.grant(accounts...))
			if !s.DryRun {
				secrets, err := namedaccess.SecretNames(accounts, accountsecret.Name)
				require.NoError(s, err)
				want = s.byName(secrets...)
			}
			require.Equal(s, want, s.enrollment())
			granted, err := namedaccess.Enrolled(s.Context(), s.Client.RbacV1().Roles(s.name))
			require.NoError(s, err)
			require.ElementsMatch(s, namedaccess.Accounts(want.Secrets), granted)
		}
	})
	run("narrows only with every account", func(s shop) {
		s.addSecret("orders", "blue", true)
		s.addSecret("orders", "green", true)
		s.addGrant("without-accounts", "_")
		s.enrollWhole()
		assert.ErrorContains(s, s.grant("orders.blue"), "add orders.green to")
		assert.ErrorContains(s, s.grant("orders.red"), "add orders.blue,orders.green to")
		assert.Equal(s, s.whole(), s.enrollment())
		require.NoError(s, s.grant("orders.green", "orders.blue"))
		assert.Equal(s, s.byName("orders.blue.account", "orders.green.account"), s.enrollment())
		s.enrollWhole()
		assert.Equal(s, s.whole(), s.enrollment(), "the whole enrollment wins")
		_, err := s.Unenroll(s.Context(), s.name)
		require.NoError(s, err)
		assert.Equal(s, enrolment.Enrolment{Namespace: s.name}, s.enrollment())
		roles, err := s.Client.RbacV1().Roles(s.name).List(s.Context(), metav1.ListOptions{})
		require.NoError(s, err)
		assert.Empty(s, roles.Items)
	})
	run("keeps a release with a secret", func(s shop) {
		s.addSecret("postgres-shop", "app", false)
		s.enrollWhole()
		assert.ErrorContains(s, s.grant("postgres-shop.app"), "the HelmRelease postgres-shop")
		assert.Equal(s, s.whole(), s.enrollment())
	})
	run("keeps a release without a secret", func(s shop) {
		s.addGrant("postgres-shop", "postgres-shop.app.account")
		s.enrollWhole()
		assert.ErrorContains(s, s.grant("orders.blue"), "the HelmRelease postgres-shop")
		assert.Equal(s, s.whole(), s.enrollment())
	})
	run("reports and repairs an unprotected namespace", func(s shop) {
		require.NoError(s, s.grant("orders.blue"))
		bindings := s.Client.RbacV1().RoleBindings(s.name)
		for kept, component := range []string{"mint", "accounts"} {
			guard, err := bindings.Get(s.Context(), namedaccess.ClusterRole, metav1.GetOptions{})
			require.NoError(s, err)
			guard.Subjects = guard.Subjects[kept : kept+1]
			_, err = bindings.Update(s.Context(), guard, metav1.UpdateOptions{})
			require.NoError(s, err)
			assert.Equal(s, component == "mint", s.enrollment().Mint)
			assert.Equal(s, component == "accounts", s.enrollment().Accounts)
			require.NoError(s, s.grant("orders.blue"))
			assert.Equal(s, s.byName("orders.blue.account"), s.enrollment())
		}
	})
	run("refuses a second binding", func(s shop) {
		_, err := s.Client.RbacV1().RoleBindings(s.name).Create(s.Context(), &rbacv1.RoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: "waiting"}, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: namedaccess.ProjectorRole},
			Subjects: []rbacv1.Subject{{Kind: "User", Name: "eve"}},
		}, metav1.CreateOptions{})
		require.NoError(s, err)
		assert.ErrorContains(s, s.grant("orders.blue"), "would gain access")
		assert.Equal(s, []string{"user eve"}, s.enrollment().Others)
	})
	run("counts all namespaces toward the limit", func(s shop) {
		all, err := s.Enrolled(s.Context())
		require.NoError(s, err)
		room := namedaccess.Limit
		for _, e := range all {
			room -= len(e.Secrets)
		}
		accounts := strings.Split("orders."+strings.Join(sandbox.Users(room+1), ",orders."), ",")
		assert.NoError(s, s.grant(accounts[:room]...))
		assert.ErrorContains(s, s.grant(accounts...), "the limit is 1000")

		// A chart or GitOps tool can exceed the limit, and removing accounts is the way back.
		secrets, err := namedaccess.SecretNames(append(accounts, "orders.extra"), accountsecret.Name)
		require.NoError(s, err)
		roles, _ := namedaccess.Objects(s.name, secrets, rbacv1.Subject{}, rbacv1.Subject{}, rbacv1.Subject{})
		_, err = s.Client.RbacV1().Roles(s.name).Update(s.Context(), roles[0], metav1.UpdateOptions{})
		require.NoError(s, err)
		assert.NoError(s, s.grant(accounts...))
	})
}

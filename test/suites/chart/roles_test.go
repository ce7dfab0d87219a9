package chart

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

func TestNoPartHoldsAVerbThatItDoesNotUse(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "deploy", "rbac", "mintlog.yaml"))
	require.NoError(t, err)
	rights := &Rights{}
	require.NoError(t, rights.Read(text))
	f := func(name string, want ...rbacv1.PolicyRule) {
		t.Helper()
		require.Equal(t, want, rights.ClusterRoles[name].Rules, name)
	}
	rule := func(group, resources, verbs string) rbacv1.PolicyRule {
		return rbacv1.PolicyRule{APIGroups: []string{group}, Resources: strings.Fields(resources), Verbs: strings.Fields(verbs)}
	}
	named := func(r rbacv1.PolicyRule, name string) rbacv1.PolicyRule {
		r.ResourceNames = []string{name}
		return r
	}
	f("mintlog-applications", rule("cozystack.io", "applicationdefinitions", "get list watch"), rule("cozystack.io", "credentialtemplates", "list"),
		rule("rbac.authorization.k8s.io", "rolebindings", "list watch"), rule("mintlog.github.io", "accountsets", "list watch"),
		named(rule("rbac.authorization.k8s.io", "roles", "list watch"), "mintlog-named-mint"))
	f("mintlog-accounts-cluster", rule("rbac.authorization.k8s.io", "roles", "list watch"),
		rule("mintlog.github.io", "accountsets", "get"), rule("mintlog.github.io", "accountsets/status", "patch"))
	f("mintlog-mint", rule("", "secrets", "get list watch create update"), rule("helm.toolkit.fluxcd.io", "helmreleases", "list watch"),
		rule("postgresql.cnpg.io", "clusters", "list watch"), rule("postgresql.cnpg.io", "databaseroles", "list watch"),
		rule("clickhouse.altinity.com", "clickhouseinstallations", "list watch"),
		rule("k8s.mariadb.com", "users", "list watch"))
	f("mintlog-mint-authorization", rule("authorization.k8s.io", "subjectaccessreviews", "create"))
	f("mintlog-accounts",
		rule("", "secrets", "get list watch create patch delete"),
		rule("rbac.authorization.k8s.io", "roles rolebindings", "list watch create update delete"),
		rule("helm.toolkit.fluxcd.io", "helmreleases", "get list watch patch"),
		rule("", "events", "create patch"), named(rule("", "configmaps", "get create patch"), "mintlog-logins"),
		rule("postgresql.cnpg.io", "clusters", "list watch"), rule("postgresql.cnpg.io", "databaseroles", "list watch"),
		rule("clickhouse.altinity.com", "clickhouseinstallations", "list watch"), rule("k8s.mariadb.com", "users", "list watch"))

	f("mintlog-named", append([]rbacv1.PolicyRule{rule("mintlog.github.io", "accountsets", "serve")}, rights.ClusterRoles["mintlog-mint"].Rules[2:]...)...)

	f("mintlog-projector-nodes", rule("", "nodes", "list"))

	inOwn := map[string][]rbacv1.PolicyRule{}
	for _, role := range rights.Roles {
		namespace := sandbox.Namespace
		if role.Name == "mintlog-accounts-events" || role.Name == "mintlog-projector-apiservers" {
			namespace = "default"
		}
		require.Equal(t, namespace, role.Namespace, role.Name)
		inOwn[role.Name] = role.Rules
	}
	lease := rule("coordination.k8s.io", "leases", "get update")
	lease.ResourceNames = []string{"mintlog-accounts"}
	kinds := rule("", "configmaps", "get update")
	kinds.ResourceNames = []string{"mintlog-kinds"}
	seals := rule("", "configmaps", "get update")
	seals.ResourceNames = []string{"mintlog-seals"}
	require.Equal(t, map[string][]rbacv1.PolicyRule{
		"mintlog-projector-seals":      {seals, named(rule("", "secrets", "patch"), "mintlog-probe.account")},
		"mintlog-projector-apiservers": {named(rule("discovery.k8s.io", "endpointslices", "get"), "kubernetes")},
		"mintlog-mint-seals":           {named(rule("", "configmaps", "get"), "mintlog-seals")},
		"mintlog-accounts-records":     {rule("", "configmaps", "create"), kinds},
		"mintlog-accounts-lease":       {rule("coordination.k8s.io", "leases", "create"), lease},
		"mintlog-accounts-events":      {rule("", "events", "create patch")}, // on what has no namespace
	}, inOwn)
}

package install

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/release"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// The rules with which 0.6.0 found an installation. They must not grow.
const (
	byAPIService = `{apiGroups: [apiregistration.k8s.io], resources: [apiservices], resourceNames: [v1alpha1.credentials.cozystack.io], verbs: [get]},
		{apiGroups: [apps], resources: [deployments], resourceNames: [mintlog-archiver], verbs: [get]}`
	byBindings = `{apiGroups: [rbac.authorization.k8s.io], resources: [clusterrolebindings, rolebindings],
		resourceNames: [mintlog-applications, mintlog-policy-probe], verbs: [get]}`
)

func rule(verb, resources string) string {
	return fmt.Sprintf(`{apiGroups: ["*"], resources: [%s], verbs: [%s]}`, resources, verb)
}

// permissionCases have the output which shows that a command has read all that it needs of the installation.
var permissionCases = map[string]struct {
	command, want string
	rules         []string
}{
	"who": {"mintlog who --since=1h", "kubectl port-forward -n monitoring service/logs", []string{byAPIService, rule("get", "services")}},
	"gaps": {"mintlog gaps", "No gaps", []string{byAPIService,
		`{apiGroups: [""], resources: [configmaps], resourceNames: [mintlog-seals], verbs: [get]}`}},
	"enrolled": {"mintlog enrolled", sandbox.TenantBeta, []string{byBindings, rule("list", "rolebindings")}},
	"doctor":   {"mintlog doctor --wait=1s -o json", "Deployment mintlog-mint has 0 of 2 pods ready", []string{rule("list", "pods, deployments, statefulsets, daemonsets")}},
	"list": {"kubectl-credentials list --older-than=1d --strict -n " + sandbox.TenantAcme, "AccountSet tenant-acme/unserved may have logins",
		[]string{rule("list", "credentials, accountsets")}},
	"adopt": {"kubectl-credentials adopt cluster/orders --every=30d --dry-run -n " + sandbox.TenantAcme, "the Cluster has no primary", []string{
		byBindings, rule("get", "clusters, secrets"),
		rule("list", "applicationdefinitions, accountsets, serviceaccounts, roles, rolebindings, pods, podtemplates, replicationcontrollers"),
		rule("list", "jobs, cronjobs, replicasets, deployments, statefulsets, daemonsets"),
	}},
}

const (
	roleOfUser = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: %[1]s}
rules: [%[2]s]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: %[1]s}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: %[1]s}
subjects: [{kind: User, name: %[1]s}]`

	tenantObjects = `
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders}
---
apiVersion: v1
kind: Secret
metadata: {name: orders-app}
---
apiVersion: mintlog.github.io/v1alpha1
kind: AccountSet
metadata: {name: unserved}
spec: {kind: Unknown, users: {app: {}}}`
)

// TestCommandsNeedNoNewPermission runs each command, of today and of each release since 0.6.0, as a user who has only the rules of its case.
func TestCommandsNeedNoNewPermission(t *testing.T) {
	need.Tools(t)
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	_, err := s.Serve(t.Context())
	require.NoError(t, err)
	workloads, err := s.RenderChart(t.Context(), "--show-only=templates/parts.yaml", "--set=mode=parts,victorialogs.url=http://logs.monitoring:9428")
	require.NoError(t, err)
	require.NoError(t, s.ApplyManifest(t.Context(), sandbox.Namespace, workloads))
	require.NoError(t, s.LayEngine(t.Context(), "Cluster", schema.GroupVersionResource{Group: "postgresql.cnpg.io", Version: "v1", Resource: "clusters"}))
	require.NoError(t, s.ApplyManifest(t.Context(), sandbox.TenantAcme, []byte(tenantObjects)))
	wait.For(t, func() error {
		_, err := s.Output(t.Context(), sandbox.ClusterAdmin, "mintlog", "gaps")
		return err
	})
	versions := map[string][]string{} // the paths of each program
	for _, program := range []string{"mintlog", "kubectl-credentials"} {
		for _, r := range release.Since("0.6.0") {
			versions[program] = append(versions[program], r.Program(t, program))
		}
		versions[program] = append(versions[program], need.Program(t, program))
	}

	for name, c := range permissionCases {
		t.Run(name, func(t *testing.T) {
			user := "runs-" + name
			require.NoError(t, s.AddUser(user))
			role := strings.ReplaceAll(fmt.Sprintf(roleOfUser, user, strings.Join(c.rules, ", ")), "\t", " ")
			require.NoError(t, s.ApplyManifest(t.Context(), "", []byte(role)))
			words := strings.Fields(c.command)
			for _, program := range versions[words[0]] {
				command := s.Command(t.Context(), user, words[0], words[1:]...)
				command.Path, command.Env = program, append(command.Env, "MINTLOG_VICTORIALOGS=")
				output, _ := command.CombinedOutput() // no pod runs, so most of them fail after they have read the installation
				assert.Contains(t, string(output), c.want, program)
			}
		})
	}
}

package managed

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	auditv1 "k8s.io/apiserver/pkg/apis/audit/v1"
	auditpolicy "k8s.io/apiserver/pkg/audit/policy"
	"k8s.io/apiserver/pkg/authentication/user"
	"k8s.io/apiserver/pkg/authorization/authorizer"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// The existing rule stands for a threat detector's, which needs request bodies.
func TestMergedAuditPolicy(t *testing.T) {
	const existing = `  - level: RequestResponse
    resources: [{group: rbac.authorization.k8s.io}, {group: apps}, {group: "", resources: [pods, secrets]}]
`
	const secondPart = "  # PART 2"
	shipped, err := os.ReadFile("../../../deploy/audit/policy.yaml")
	require.NoError(t, err)
	merged := strings.Replace(string(shipped), secondPart, existing+secondPart, 1)
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true, AuditPolicy: merged})

	for _, c := range []struct {
		resource, command string
		level             auditv1.Level
	}{
		{"clusterrolebindings", "create clusterrolebinding merged --clusterrole=view --user=nobody", auditv1.LevelRequestResponse},
		{"pods", `run merged --image=app --overrides={"spec":{"serviceAccountName":"tenant-acme"}}`, auditv1.LevelRequestResponse},
		{"deployments", "create deployment merged --image=app", auditv1.LevelRequestResponse},
		{"secrets", "create secret generic merged", auditv1.LevelMetadata},
		{"jobs", "create job merged --image=app", auditv1.LevelMetadata},
	} {
		t.Run(c.resource, func(t *testing.T) {
			_, err := s.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", strings.Fields(c.command+" -n "+sandbox.TenantAcme)...)
			require.NoError(t, err)
			var level auditv1.Level
			wait.True(t, func() bool {
				log, err := os.ReadFile(s.AuditLog(0))
				require.NoError(t, err)
				for line := range bytes.Lines(log) {
					var e auditv1.Event
					if json.Unmarshal(line, &e) == nil && e.ObjectRef.Resource == c.resource && e.ObjectRef.Name == "merged" {
						level = e.Level
					}
				}
				return level != ""
			})
			require.Equal(t, c.level, level)
		})
	}
}

// Kubernetes's sample policy omits RequestReceived at the top level.
func TestMergedPolicyKeepsReceptions(t *testing.T) {
	shipped, err := os.ReadFile("../../../deploy/audit/policy.yaml")
	require.NoError(t, err)
	mint := authorizer.AttributesRecord{
		User: &user.DefaultInfo{Name: "jane"}, Verb: "create", ResourceRequest: true,
		APIGroup: event.Group, Resource: event.Resource, Subresource: "mint", Namespace: "shop", Name: "orders.blue",
	}
	const secondPart, ownRule = "  # PART 2", "  - {level: Metadata, omitStages: [RequestReceived]}\n"
	for name, c := range map[string]struct {
		policy    string
		isOmitted bool
	}{
		"left at the top level":       {string(shipped) + "omitStages: [RequestReceived]\n", true},
		"moved into the user's rules": {strings.Replace(string(shipped), secondPart, ownRule+secondPart, 1), false},
	} {
		t.Run(name, func(t *testing.T) {
			merged, err := auditpolicy.LoadPolicyFromBytes([]byte(c.policy))
			require.NoError(t, err)
			omitted := auditpolicy.NewPolicyRuleEvaluator(merged).EvaluatePolicyRule(mint).OmitStages
			require.Equal(t, c.isOmitted, slices.Contains(omitted, "RequestReceived"))
		})
	}
}

func TestPolicyLogsWhatRemovesAnAccount(t *testing.T) {
	shipped, err := auditpolicy.LoadPolicyFromFile("../../../deploy/audit/policy.yaml")
	require.NoError(t, err)
	for _, c := range []struct {
		verb, group, resource, subresource string
		level                              auditv1.Level
	}{
		{"delete", "", "namespaces", "", auditv1.LevelMetadata},
		{"delete", "mintlog.github.io", "accountsets", "", auditv1.LevelMetadata},
		{"patch", "mintlog.github.io", "accountsets", "", auditv1.LevelMetadata},
		{"delete", "helm.toolkit.fluxcd.io", "helmreleases", "", auditv1.LevelMetadata},
		{"delete", "apps.cozystack.io", "postgreses", "", auditv1.LevelMetadata},
		{"create", "batch", "jobs", "", auditv1.LevelMetadata},
		{"get", "", "namespaces", "", auditv1.LevelNone},
		{"patch", "helm.toolkit.fluxcd.io", "helmreleases", "status", auditv1.LevelNone},
	} {
		t.Run(c.verb+" "+c.resource+" "+c.subresource, func(t *testing.T) {
			request := authorizer.AttributesRecord{
				User: &user.DefaultInfo{Name: "jane"}, ResourceRequest: true, Namespace: "shop", Name: "shop",
				Verb: c.verb, APIGroup: c.group, Resource: c.resource, Subresource: c.subresource,
			}
			require.EqualValues(t, c.level, auditpolicy.NewPolicyRuleEvaluator(shipped).EvaluatePolicyRule(request).Level)
		})
	}
}

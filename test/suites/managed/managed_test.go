// Package managed tests mintlog on a cluster whose audit policy and log delivery it does not control.
package managed

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
)

// policy has the properties of EKS's that matter here: no RequestReceived, bodies for built-in resources, and Metadata
// for Secrets and for unknown groups.
const policy = `
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
  - level: None
    nonResourceURLs: ["*"]
  - level: Metadata
    resources: [{group: "", resources: [secrets, configmaps, serviceaccounts/token]}]
  - level: RequestResponse
    verbs: [create, update, patch, delete]
    resources: [{group: ""}, {group: rbac.authorization.k8s.io}]
  - level: Metadata
`

var cluster = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
	return sandbox.Start(ctx, sandbox.Options{Apiservers: 1, AuditPolicy: policy})
})

func TestMain(m *testing.M) {
	need.Tools(need.Package)
	suite.Main(m, 0)
}

// auditLines returns the whole lines that the audit log has now.
func auditLines(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile(cluster().AuditLog(0))
	require.NoError(t, err)
	lines := strings.Split(string(text), "\n")
	return lines[:len(lines)-1]
}

// run runs a command line, split at spaces, as a user.
func run(t *testing.T, user, line string) string {
	t.Helper()
	words := strings.Fields(line)
	out, err := cluster().Output(t.Context(), user, words[0], words[1:]...)
	require.NoError(t, err)
	return out
}

package attribution

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// The guide's command must name the people behind the changes that a controller or a Job carries out.
func TestUsersBehindIndirectChanges(t *testing.T) {
	need.SystemProgram(t, "jq", "jq")
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	require.NoError(t, s.ApplyManifest(t.Context(), "", []byte(operatorBinding)))
	kubectl := func(line string) {
		_, err := s.Output(t.Context(), operator, "kubectl", strings.Fields(line+" -n payments")...)
		require.NoError(t, err)
	}
	kubectl("create namespace payments")
	_, err := s.Apply(t.Context(), "payments", sandbox.AccountSet("Postgres", "invoices", "app"))
	require.NoError(t, err)
	kubectl("create cronjob rotate --image=mintlog --schedule=@daily")
	kubectl("create job rehearsal --from=cronjob/rotate --dry-run=server")
	kubectl("create job by-hand --from=cronjob/rotate")
	kubectl("delete accountset invoices --wait=false")
	kubectl("delete namespace payments --wait=false")

	guide, err := os.ReadFile(filepath.Join(s.Root(), "docs/guides/find-who-changed-a-password.md"))
	require.NoError(t, err)
	search := regexp.MustCompile("(?s)```sh\n(jq .*?)```").FindSubmatch(guide)
	require.NotNil(t, search)
	var found []byte
	wait.True(t, func() bool {
		command := exec.CommandContext(t.Context(), "bash", "-c", string(search[1]))
		command.Env = append(os.Environ(), "AUDIT_LOGS="+s.AuditLog(0))
		found, err = command.Output()
		return err == nil && strings.Contains(string(found), "delete\tnamespaces\tpayments\t"+operator)
	})
	require.Contains(t, string(found), "delete\taccountsets\tinvoices\t"+operator)
	require.Contains(t, string(found), "create\tjobs\tby-hand\t"+operator)
	require.NotContains(t, string(found), "rehearsal")
}

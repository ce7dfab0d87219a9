package e2e

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestAuditorRole(t *testing.T) {
	need.Tools(t)
	t.Parallel()
	const auditor = "archive-auditor"
	require.NoError(t, shared.AddUser(auditor))
	credential := shared.application(t, "audited")
	shared.mint(t, sandbox.Jane, credential)
	awaitWho(t, credential, "Mint Done jane")
	run := func(arguments ...string) string {
		out, _ := shared.Command(t.Context(), auditor, "mintlog", arguments...).CombinedOutput() // the callers check the text
		return string(out)
	}

	t.Run("who names all missing permissions at once", func(t *testing.T) {
		command := shared.Command(t.Context(), auditor, "mintlog", "who", credential)
		command.Env = append(command.Env, "MINTLOG_VICTORIALOGS=")
		out, err := command.CombinedOutput()
		require.Error(t, err)
		for _, text := range []string{"get apiservices/", "get statefulsets/mintlog in mintlog", "get configmaps/mintlog-seals", "list credentials", "kubectl credentials history"} {
			assert.Contains(t, string(out), text)
		}
		assert.NotContains(t, string(out), "port-forward")
	})
	t.Run("doctor says that it could check little", func(t *testing.T) {
		out, _ := shared.Command(t.Context(), auditor, "mintlog", "doctor", "--wait=1s").Output()
		assert.True(t, strings.HasSuffix(string(out), "Run doctor as a cluster administrator.\n"), "%s", out)
	})
	t.Run("the role gives a complete answer", func(t *testing.T) {
		require.Contains(t, run("who", credential, "--since=1h"), "you lack the permission")
		_, err := shared.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "create", "clusterrolebinding", auditor, "--clusterrole=mintlog-auditor", "--user="+auditor)
		require.NoError(t, err)
		wait.True(t, func() bool {
			out := run("who", credential, "--since=1h")
			return strings.Contains(out, "jane") && !strings.Contains(out, "you lack")
		})
	})
}

package install

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestUsedUpQuotaIsNamed(t *testing.T) {
	const cause = "the ResourceQuota secrets is used up"
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	mintlog, err := s.Serve(t.Context())
	require.NoError(t, err)
	kubectl := func(line string) (string, error) {
		return s.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", strings.Fields(line+" -n "+sandbox.TenantAcme)...)
	}
	awaitCause := func(t *testing.T, line string) {
		wait.For(t, func() error {
			if output, err := kubectl(line); !strings.Contains(fmt.Sprint(output, err), cause) {
				return fmt.Errorf("kubectl %s names no quota: %s (error: %v)", line, output, err)
			}
			return nil
		})
	}
	_, err = kubectl("create quota secrets --hard=count/secrets=0")
	require.NoError(t, err)
	// No quota controller runs.
	_, err = kubectl(`patch quota secrets --subresource=status --type=merge -p {"status":{"hard":{"count/secrets":"0"},"used":{"count/secrets":"0"}}}`)
	require.NoError(t, err)
	wait.True(t, func() bool {
		_, err := kubectl("create secret generic probe --dry-run=server")
		return err != nil && strings.Contains(err.Error(), "exceeded quota")
	})
	_, err = s.Apply(t.Context(), sandbox.TenantAcme, sandbox.AccountSet("Postgres", "orders", "blue"))
	require.NoError(t, err)

	t.Run("in the AccountSet's status", func(t *testing.T) { awaitCause(t, "get accountset orders -o wide") })
	t.Run("in the log", func(t *testing.T) {
		wait.True(t, func() bool {
			log, _ := os.ReadFile(mintlog.LogFile())
			return strings.Contains(string(log), cause)
		})
	})
	t.Run("by a mint", func(t *testing.T) {
		const mint = "credentials mint orders.blue --yes"
		awaitCause(t, mint)
		_, err := kubectl(mint)
		require.Error(t, err)
		assert.NotContains(t, err.Error(), "enroll")
	})
}

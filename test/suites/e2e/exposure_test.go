package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// awaitExposure waits until mintlog exposure has these rows, and returns why the search is incomplete.
func awaitExposure(t *testing.T, want []string, arguments ...string) (missing string) {
	t.Helper()
	wait.For(t, func() error {
		out, err := shared.Output(t.Context(), sandbox.ClusterAdmin, "mintlog", append([]string{"exposure", "-o=json"}, arguments...)...)
		var report struct {
			Rows     []struct{ Action, Name, Access, State string }
			Coverage struct{ Missing []struct{ Detail string } }
		}
		if err := errors.Join(err, json.Unmarshal([]byte(out), &report)); err != nil {
			return err
		}
		var rows []string
		for _, r := range report.Rows {
			rows = append(rows, strings.TrimSpace(strings.Join([]string{r.Action, r.Name, r.Access, r.State}, " ")))
		}
		if missing = fmt.Sprint(report.Coverage.Missing); !slices.Equal(want, rows) {
			return fmt.Errorf("the rows are %q, and not covered is %s", rows, missing)
		}
		return nil
	})
	return missing
}

func TestExposureFromEachSource(t *testing.T) {
	t.Parallel()
	const namespace, user = "tenant-exposure", "leaver"
	ctx := t.Context()
	require.NoError(t, shared.AddTenant(ctx, namespace))
	require.NoError(t, shared.AddUser(user, "system:masters"))
	require.NoError(t, shared.InstallDefinition(ctx, "Unhashed", map[string]any{
		"format": map[string]any{"name": "plaintext"}, "accounts": []any{map[string]any{"kind": "ValuesMap", "path": "users"}},
	}))
	require.NoError(t, shared.AwaitFirstSight(ctx, "Unhashed"))
	_, err := shared.InstallRelease(ctx, namespace, "Unhashed", "cache", sandbox.Values("app"))
	require.NoError(t, err)
	require.NoError(t, shared.AwaitServed(ctx, namespace, []string{"unhashed-cache.app"}))
	_, err = shared.LayApplication(ctx, namespace, "shop", "held", "hashed")
	require.NoError(t, err)
	admin := shared.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1()
	_, err = admin.Secrets(namespace).Create(ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "api-key"}}, metav1.CreateOptions{})
	require.NoError(t, err)
	kubectl := func(arguments ...string) string {
		out, err := shared.Output(ctx, user, "kubectl", append(arguments, "-n", namespace)...)
		require.NoError(t, err)
		return out
	}
	kubectl("credentials", "mint", "postgres-shop.held")
	kubectl("get", "secret", "api-key", "postgres-shop.hashed.account", "unhashed-cache.app.account")
	kubectl("create", "serviceaccount", "robot")
	kubectl("create", "token", "robot")
	token := kubectl("auth", "whoami", `-o=jsonpath={.status.userInfo.extra.authentication\.kubernetes\.io/credential-id[0]}`)

	const held, scope = "Rotate postgres-shop.held minted Current", "--namespace=" + namespace
	all := []string{held, "Rotate unhashed-cache.app read Current", "Rotate api-key read NotWritten", "Check robot token"}
	log, noCluster := "--log="+shared.AuditLog(0), "--kubeconfig="+filepath.Join(t.TempDir(), "missing")
	t.Run("view and log", func(t *testing.T) {
		awaitExposure(t, all, user, scope, log)
		awaitExposure(t, all, "--token="+token, scope, log)
	})
	t.Run("view alone", func(t *testing.T) {
		assert.Contains(t, awaitExposure(t, []string{held}, user, scope, "--victorialogs="), "reads of Secrets are unknown")
		assert.Contains(t, awaitExposure(t, nil, "--token="+token, scope, "--victorialogs="), "its user is unknown")
	})
	t.Run("log alone", func(t *testing.T) {
		assert.Contains(t, awaitExposure(t, []string{
			"Rotate postgres-shop.held minted NotReplaced", "Rotate api-key read NotWritten",
			"Check postgres-shop.hashed read FormatUnknown", "Check unhashed-cache.app read FormatUnknown", "Check robot token",
		}, user, scope, log, noCluster), "cannot read the Credential view")
	})
	t.Run("view and mintlog's rows", func(t *testing.T) {
		assert.Contains(t, awaitExposure(t, []string{held}, "--token="+token, scope), "VictoriaLogs has no reads of any Secret")
	})
	t.Run("view and the platform's rows", func(t *testing.T) {
		text, err := os.ReadFile(shared.AuditLog(0))
		require.NoError(t, err)
		var records []map[string]any
		for line := range bytes.Lines(text) {
			if bytes.HasSuffix(line, []byte("\n")) && bytes.Contains(line, []byte(namespace)) {
				records = append(records, victorialogs.AsCozystack(t, line))
			}
		}
		platform := victorialogs.Start(t)
		victorialogs.InsertAsCozystack(t, platform.URL, records...)
		assert.NotContains(t, awaitExposure(t, all, user, scope, "--victorialogs="+platform.URL, "--since=50m"), "no reads")
		awaitExposure(t, all, "--token="+token, scope, "--victorialogs="+platform.URL)
	})
	t.Run("an incomplete search fails with --exit-code", func(t *testing.T) {
		wait.True(t, func() bool {
			out, err := shared.Output(ctx, sandbox.ClusterAdmin, "mintlog", "exposure", "nobody", scope, "--victorialogs=", "--exit-code")
			return err != nil && strings.HasPrefix(out, "Found nothing to rotate, but the search is incomplete.")
		})
	})
	t.Run("no source", func(t *testing.T) {
		_, err := shared.Output(ctx, sandbox.ClusterAdmin, "mintlog", "exposure", user, "--victorialogs=", noCluster)
		assert.ErrorContains(t, err, "no source is available")
	})
}

package docs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// TestOffboardingAndAuditGuides has a namespace of its own, in which maria mints two passwords and reads two Secrets.
func TestOffboardingAndAuditGuides(t *testing.T) {
	quickstart(t)
	const shop = "shop"
	began := time.Now().Truncate(time.Second).Add(time.Second)
	terminal := openShell(t, environment(t, sandbox.ClusterAdmin)...)
	run := func(t *testing.T, format string, a ...any) string {
		t.Helper()
		printed, code, err := terminal.run(fmt.Sprintf(format, a...))
		require.NoError(t, err)
		require.Zero(t, code, "%s: %s", format, redacted(printed))
		return printed
	}
	await := func(t *testing.T, command, text string) {
		t.Helper()
		wait.For(t, func() error {
			printed, code, err := terminal.run(command)
			if err == nil && (code != 0 || !strings.Contains(printed, text)) {
				err = fmt.Errorf("%s: %s", command, redacted(printed))
			}
			return err
		})
	}
	require.NoError(t, cluster.AddUser("maria"))
	run(t, "cd && cp %q leaked.yaml && echo new > new-key", cluster.Kubeconfig("maria", 0))
	run(t, "kubectl create namespace shop && mintlog enroll shop")
	_, err := cluster.ApplyAccountSet(t.Context(), shop, "Postgres", "orders", "app", "reports")
	require.NoError(t, err)
	run(t, "kubectl create rolebinding maria -n shop --clusterrole cluster-admin --user maria")
	run(t, "for name in stripe-key smtp; do kubectl create secret generic $name -n shop --from-literal key=old; done")
	await(t, "kubectl auth can-i list secrets -n shop --kubeconfig leaked.yaml", "yes")
	wait.True(t, func() bool { return time.Now().After(began) })
	for _, command := range []string{"credentials mint orders.app", "credentials mint orders.reports", "get secret stripe-key smtp orders.app.account", "get secrets"} {
		run(t, "kubectl %s -n shop --kubeconfig leaked.yaml > output", command)
	}
	await(t, "mintlog who secret/smtp -n shop --by maria --operation get --log "+cluster.AuditLog(0), "maria") // the read has ended
	caughtUp(t, shop)
	run(t, "kubectl credentials revoke orders.reports -n shop --yes && kubectl label secret smtp -n shop team=mail")

	t.Run("offboard a user", func(t *testing.T) {
		const exposure = `mintlog exposure maria --log "$logs" --namespace shop --exit-code`
		follow(t, "docs/guides/offboard-a-user.md", shop, terminal, map[string]func(){
			"logs=": func() { run(t, "logs=%q", cluster.AuditLog(0)) },
			"kubectl credentials mint": func() { // the command that was printed, with its ID
				printed, code, err := terminal.run(exposure)
				require.NoError(t, err)
				require.Equal(t, 1, code)
				require.Contains(t, printed, "3 items left to rotate")
				_, rest, _ := strings.Cut(printed, "To rotate the passwords:\n")
				command, _, _ := strings.Cut(rest, "\n")
				run(t, "%s > output", command)
			},
		})
	})

	t.Run("answer an audit", func(t *testing.T) {
		await(t, "mintlog who orders.app -n shop --by cluster-admin --operation mint -o json", `"Signed"`)
		follow(t, "docs/guides/answer-an-audit.md", shop, terminal, map[string]func(){
			"from=": func() {
				run(t, "from=%s until=%s", began.UTC().Format(time.RFC3339), time.Now().UTC().AddDate(0, 0, 2).Format("2006-01-02Z"))
			},
		})
		changes := run(t, "cat changes.csv")
		for _, row := range []string{"orders.app,Mint,maria,", "orders.reports,Revoke,cluster-admin,", "orders.app,Mint,cluster-admin,"} {
			assert.Contains(t, changes, ",shop,"+row)
		}
		assert.Regexp(t, `\ANAMESPACE,.*\n\z`, run(t, "cat overdue.csv"), "no password is 90 days old")
		assert.Contains(t, run(t, "cat rows.json"), "mintlog_seal")
	})
}

func TestMigrationGuide(t *testing.T) {
	quickstart(t)
	const namespace = "tenant-legacy"
	admin := openShell(t, environment(t, sandbox.ClusterAdmin)...)
	admin.must(t, "kubectl create namespace "+namespace)
	admin.must(t, "kubectl create secret generic postgres-orders-credentials --from-literal app=first --from-literal reports=second -n "+namespace)
	users := map[string]any{"app": map[string]any{}, "reports": map[string]any{}}
	_, err := cluster.InstallRelease(t.Context(), namespace, "Postgres", "orders", map[string]any{"users": users})
	require.NoError(t, err)
	admin.must(t, "mintlog enroll "+namespace)
	setMigrators := func(groups string) { // a whole upgrade would replace the sandbox's certificates
		admin.must(t, "helm template mintlog deploy/chart/mintlog -n mintlog -f deploy/examples/quickstart/values.yaml -s templates/policies.yaml "+
			"--set-json 'policies.migrators="+groups+"' | kubectl apply --server-side --force-conflicts -f -")
	}
	setMigrators(`["system:masters"]`)
	defer setMigrators(`[]`)
	admin.await(t, "mintlog migrate plan "+namespace)
	follow(t, "docs/guides/migrate-passwords.md", namespace, admin, map[string]func(){
		"mintlog migrate": nil, // test/suites/engines converts and finishes, with Flux and real databases
	})
}

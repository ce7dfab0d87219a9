package docs

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/test/framework/cozystackapi"
	"github.com/mintlog/mintlog/test/framework/firing"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/release"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const cozystackGuide = "docs/guides/install-on-cozystack.md"

// A cozystackScenario is an audit-only installation beside the stand-in for Cozystack.
type cozystackScenario struct {
	t        *testing.T
	standIn  *cozystackapi.StandIn
	terminal *shell
	winner   string // of the two simultaneous mints
}

func TestCozystackGuide(t *testing.T) {
	need.Tools(t)
	shared := cluster // the helpers of this package use that variable, and no other test runs meanwhile
	cluster = sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	t.Cleanup(func() { cluster = shared })
	s := &cozystackScenario{t: t, standIn: cozystackapi.Start(t, cluster), terminal: openShell(t, environment(t, sandbox.ClusterAdmin)...)}
	for _, tenant := range []string{sandbox.TenantRootNamespace, sandbox.TenantAcme, sandbox.TenantBeta} {
		s.terminal.must(t, "kubectl delete -f deploy/rbac/enrolment.yaml -n "+tenant)
	}
	s.terminal.must(t, `kubectl patch crd applicationdefinitions.cozystack.io --type json --patch '[{"op": "remove", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/credentials"}]'`)

	follow(t, cozystackGuide, sandbox.TenantAcme, s.terminal, map[string]func(){
		"kubectl create namespace":          s.install,
		"kubectl create clusterrolebinding": s.workAsTenantRoot,
		"kubectl get credentialtemplates":   s.misbehave,
		"kubectl patch crd":                 nil, // not a part of the audit-only installation
	})
	t.Run("who, the change rows and the queries agree", s.checkAnswers)
	t.Run("nothing advises an enrollment", s.checkAdvice)
	t.Run("verify states its doubts", s.checkDoubts)
	t.Run("no alert fires", func(t *testing.T) { firing.Expect(t, cluster.MetricsAddress()) })
	for _, r := range release.Since("0.7.0") {
		t.Run(r.Version+" verifies the archive", func(t *testing.T) {
			s.terminal.await(t, "KUBECONFIG="+cluster.Kubeconfig(sandbox.ClusterAdmin, 0)+" "+r.Program(t, "mintlog")+" verify")
		})
	}
	t.Run("0.6.0 reports no tampering", s.checkRollback)
}

// block returns the guide's sh block that starts with the given words.
func (s *cozystackScenario) block(start string) string {
	all := steps(pages(s.t)[cozystackGuide])
	return strings.TrimSpace(all[slices.IndexFunc(all, func(c step) bool { return c.apart && strings.HasPrefix(c.command, start) })].command)
}

func (s *cozystackScenario) install() {
	t := s.t
	rendered, err := cluster.RenderChart(t.Context(), "--values", "deploy/examples/cozystack/values.yaml")
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(rendered), "--cozystack-users="+cozystack.DefaultUsers.String()), "in mode parts, the archiver gets the users")
	rendered, err = cluster.RenderChart(t.Context())
	require.NoError(t, err)
	require.NotContains(t, string(rendered), "--cozystack-users", "on other clusters, nobody passes for Cozystack")

	// There is no kubelet, so one process replaces the pods. test/suites/cluster runs those.
	s.terminal.must(t, strings.Replace(s.block("kubectl create namespace"), "--wait", "--set mode=all,mint.attributionDeadline=10s,cozystack.audit=auto", 1))
	startPod(t)
	for _, verb := range []string{"get", "list", "update"} {
		out, _ := tool(t, sandbox.ClusterAdmin, "kubectl", "auth", "can-i", verb, "secrets", "-n", sandbox.TenantAcme, "--as", "system:serviceaccount:mintlog:mintlog")
		require.Equal(t, "no\n", out, verb)
	}
	s.terminal.await(t, "mintlog who --strict")
}

// request sends a mint or revoke as the plugin tells users to.
func (s *cozystackScenario) request(person, tenant, operation string, flags ...string) error {
	c := cluster.Command(s.t.Context(), person, "kubectl", append(flags, "create", "--raw", cozystack.RequestPath(tenant, app, operation), "-f", "-")...)
	c.Stdin = strings.NewReader(cozystack.RequestBody)
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func (s *cozystackScenario) mustRequest(person, tenant, operation string, flags ...string) {
	require.NoError(s.t, s.request(person, tenant, operation, flags...))
	s.standIn.Mirror(tenant, app)
}

// workAsTenantRoot gives the reader the permissions of an auditor, and has the tenants do their usual work.
func (s *cozystackScenario) workAsTenantRoot() {
	t := s.t
	s.terminal.must(t, s.block("kubectl create clusterrolebinding"))
	s.terminal.must(t, "export KUBECONFIG="+cluster.Kubeconfig(sandbox.TenantRoot, 0))
	s.terminal.must(t, "! kubectl auth can-i list secrets --all-namespaces")

	s.standIn.Seed(sandbox.TenantAcme, app)
	s.standIn.Migrate(sandbox.TenantBeta, app)
	s.mustRequest(sandbox.Jane, sandbox.TenantAcme, "mint")
	s.mustRequest(sandbox.TenantRoot, sandbox.TenantAcme, "revoke")
	s.mustRequest(sandbox.TenantRoot, sandbox.TenantAcme, "mint", "--as", sandbox.Jane, "--as-group", "tenant-acme-admin")
	require.ErrorContains(t, s.request(sandbox.Ivan, sandbox.TenantAcme, "mint"), "Forbidden")
	s.mintSimultaneously()

	wait.For(t, func() error {
		out, err := tool(t, sandbox.TenantRoot, "mintlog", "verify", "--strict")
		if err != nil || !strings.Contains(out, "confirms 4 mints") {
			return fmt.Errorf("%v: %s", err, out)
		}
		return nil
	})
	for _, command := range [][]string{{"verify", "--strict"}, {"who", "--strict"}, {"who", "--strict", "-n", sandbox.TenantAcme}} {
		out, err := tool(t, sandbox.ClusterAdmin, "mintlog", command...)
		require.NoError(t, err, out)
	}
}

func (s *cozystackScenario) mintSimultaneously() {
	var arrived, done sync.WaitGroup
	arrived.Add(2)
	s.standIn.BeforeWrite(func(user string) string { arrived.Done(); arrived.Wait(); return user })
	people, results := []string{sandbox.Olga, sandbox.TenantRoot}, make([]error, 2)
	for i, person := range people {
		done.Go(func() { results[i] = s.request(person, sandbox.TenantBeta, "mint") })
	}
	done.Wait()
	s.standIn.BeforeWrite(nil)
	s.standIn.Mirror(sandbox.TenantBeta, app)
	won := slices.Index(results, nil)
	require.GreaterOrEqual(s.t, won, 0, results)
	require.ErrorContains(s.t, results[1-won], "Conflict")
	s.winner = people[won]
}

// misbehave has the stand-in record olga's mint as ivan's, and an administrator overwrite that password.
func (s *cozystackScenario) misbehave() {
	s.standIn.BeforeWrite(func(string) string { return sandbox.Ivan })
	s.mustRequest(sandbox.Olga, sandbox.TenantBeta, "mint")
	s.standIn.BeforeWrite(nil)
	out, err := tool(s.t, sandbox.ClusterAdmin, "kubectl", "patch", "secret", app+".account", "-n", sandbox.TenantBeta, "--patch", `{"stringData": {"password": "direct"}}`)
	require.NoError(s.t, err, out)
	s.terminal.must(s.t, s.block("kubectl get credentialtemplates")+" | grep ivan")
	s.terminal.await(s.t, "mintlog verify | grep 'Result: tampered'")
	s.terminal.await(s.t, "mintlog who --operation write | grep 'not by mintlog'")
}

func (s *cozystackScenario) checkAnswers(t *testing.T) {
	want := []string{
		"tenant-beta: written, not by mintlog, by cluster-admin",
		"tenant-beta: new password, by olga",
		"tenant-beta: new password, by " + s.winner,
		"tenant-acme: new password, by root, acting as jane",
		"tenant-acme: revoked, by root",
		"tenant-acme: new password, by jane",
		"tenant-beta: written by Cozystack, by the platform",
		"tenant-beta: migrated, password unchanged, by the platform",
		"tenant-acme: new account, by the platform",
	}
	noise := regexp.MustCompile(`/` + app + `| from \S+ with \S+$`)
	expectRows := func(query string, want ...string) {
		t.Helper()
		wait.For(t, func() error {
			var got []string
			for _, row := range victorialogs.Rows(t, cluster.VictoriaLogsURL(), query) {
				got = append(got, noise.ReplaceAllString(row["_msg"], ""))
			}
			if !slices.Equal(want, got) {
				return fmt.Errorf("%s\nreturns:\n%s", query, strings.Join(got, "\n"))
			}
			return nil
		})
	}
	expectRows(`{log_source="mintlog_change"} | sort by (_time desc)`, want...)
	expectRows(`{log_source="mintlog_change"} kind:in(ForeignWrite, Commit)`, want[0])
	long := longQueries(t)
	expectRows(strings.Replace(long["Changes to one credential"], "tenant-acme", "tenant-.*", 1), want...)
	expectRows(long["Cozystack writes without a request"])
	assert.Len(t, victorialogs.Rows(t, cluster.VictoriaLogsURL(), long["Direct writes of account Secrets"]), 1)
	expectRows(lastMintPanel(t), want[1], want[3])

	for _, source := range [][]string{nil, {"--log", cluster.AuditLog(0)}} {
		out, err := cluster.Output(t.Context(), sandbox.TenantRoot, "mintlog", append([]string{"who", "-o", "json"}, source...)...)
		require.NoError(t, err)
		var got []string
		for line := range strings.Lines(out) {
			var row struct {
				Kind, Who, ActingAs, Effect string
				Committed                   bool
			}
			require.NoError(t, json.Unmarshal([]byte(line), &row))
			require.Equal(t, "Done", row.Effect)
			assert.Equal(t, row.Kind == "Mint" || row.Kind == "Revoke", row.Committed, line)
			got = append(got, strings.TrimSpace(row.Kind+" "+strings.TrimPrefix(row.Who, "system:serviceaccount:cozy-system:")+" "+row.ActingAs))
		}
		assert.Equal(t, []string{
			"ForeignWrite cluster-admin", "Mint olga", "Mint " + s.winner, "Mint root jane", "Revoke root", "Mint jane",
			"PlatformWrite cozystack-controller", "Migrate cozystack-migration-hook", "Create cozystack-controller",
		}, got, source)
	}
}

func lastMintPanel(t *testing.T) string {
	text, err := os.ReadFile(filepath.Join(root, "deploy", "dashboards", "mintlog", "credentials.json"))
	require.NoError(t, err)
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	require.NoError(t, json.Unmarshal(text, &dashboard))
	for _, panel := range dashboard.Panels {
		if panel.Title == "Last mint or revoke of each credential" {
			return regexp.MustCompile(`\$\{\w+:regex\}`).ReplaceAllString(panel.Targets[0].Expr, ".*")
		}
	}
	t.Fatal("the dashboard lacks the panel")
	return ""
}

func (s *cozystackScenario) checkAdvice(t *testing.T) {
	out, err := tool(t, sandbox.ClusterAdmin, "mintlog", "doctor")
	assert.NoError(t, err, out)
	assert.NotContains(t, out, "mintlog enroll")

	out, err = tool(t, sandbox.ClusterAdmin, "kubectl-credentials", "list", "-A", "--older-than", "1s", "--strict")
	assert.Error(t, err)
	assert.Contains(t, out, "the accounts that Cozystack mints were not checked")

	out, err = tool(t, sandbox.Jane, "mintlog", "verify")
	assert.Error(t, err)
	assert.Contains(t, out, "verify needs the ClusterRole mintlog-auditor")

	out, err = tool(t, sandbox.TenantRoot, "mintlog", "exposure", sandbox.Jane, "-o", "json")
	require.NoError(t, err, out)
	var report struct {
		Rows []struct{ Action, Command string }
	}
	require.NoError(t, json.Unmarshal([]byte(out), &report), out)
	require.Equal(t, "Rotate", report.Rows[0].Action)
	s.terminal.must(t, report.Rows[0].Command+" >/dev/null")

	_, err = cluster.Apply(t.Context(), sandbox.TenantAcme, map[string]any{
		"apiVersion": "mintlog.github.io/v1alpha1", "kind": "AccountSet", "metadata": map[string]any{"name": "billing"},
		"spec": map[string]any{"kind": "Postgres", "users": map[string]any{"app": map[string]any{}}},
	})
	require.NoError(t, err)
	wait.True(t, func() bool {
		out, _ = tool(t, sandbox.ClusterAdmin, "kubectl", "get", "accountset/billing", "-n", sandbox.TenantAcme, "-o", "jsonpath={.status.conditions[*].message}")
		return out != ""
	}, "the AccountSet has no status")
	assert.Contains(t, out, "because Cozystack mints its passwords")
}

func (s *cozystackScenario) checkDoubts(t *testing.T) {
	s.terminal.must(t, "export KUBECONFIG="+cluster.Kubeconfig(sandbox.ClusterAdmin, 0))
	s.terminal.must(t, "kubectl delete credentialtemplate "+app+" -n "+sandbox.TenantBeta) // the one with the false name
	// Without its template, verify reports the Secret. The garbage collector may not know templates yet.
	s.terminal.must(t, "kubectl delete secret "+app+".account --ignore-not-found -n "+sandbox.TenantBeta)
	beforeInstallation := time.Now().Add(-2 * time.Hour).UTC().Format(time.RFC3339)
	s.terminal.must(t, fmt.Sprintf(`kubectl patch credentialtemplate %s -n %s --type json --patch '[{"op": "add", "path": "/status/history/-", "value": {"operation": "Mint", "at": %q, "by": "jane"}}]'`,
		app, sandbox.TenantAcme, beforeInstallation))
	expectDoubt := func(reason string, flags ...string) {
		t.Helper()
		out, err := tool(t, sandbox.TenantRoot, "mintlog", append([]string{"verify", "--strict"}, flags...)...)
		assert.Error(t, err)
		assert.Contains(t, out, reason)
		assert.Contains(t, out, "Result: cannot tell")
	}
	expectDoubt("a mint by jane at " + beforeInstallation + ": the archive does not cover that time")
	s.terminal.await(t, "mintlog verify --strict --since 1h")

	s.terminal.must(t, `kubectl get clusterrole mintlog-auditor -o yaml | sed 's/- credentialtemplates$/- others/' | kubectl replace -f -`)
	s.terminal.await(t, "! kubectl auth can-i list credentialtemplates.cozystack.io --all-namespaces --as root --as-group tenant-root-admin")
	expectDoubt("you lack the permission to list credentialtemplates", "--since", "1h")
}

func (s *cozystackScenario) checkRollback(t *testing.T) {
	program := release.Since("0.6.0")[0].Program(t, "mintlog")
	records := cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().ConfigMaps(sandbox.Namespace)
	const key = "change-rows.json"
	span := func() (span change.Span) {
		record, err := records.Get(t.Context(), "mintlog-seals", metav1.GetOptions{})
		require.NoError(t, err)
		if record.Data[key] != "" {
			require.NoError(t, json.Unmarshal([]byte(record.Data[key]), &span))
		}
		return span
	}
	verify := func() string {
		out, _, err := s.terminal.run("KUBECONFIG=" + cluster.Kubeconfig(sandbox.ClusterAdmin, 0) + " " + program + " verify")
		require.NoError(t, err)
		return out
	}
	wait.True(t, func() bool { // until then, 0.6.0 expects no rows
		seals := victorialogs.Rows(t, cluster.VictoriaLogsURL(), `{log_source="mintlog_seal"} | unpack_json from seal fields (at) | math at as sealed | last 1 by (sealed)`)
		sealed, err := time.Parse(time.RFC3339Nano, seals[0]["at"])
		require.NoError(t, err)
		return span().Until.After(sealed)
	}, "the archiver has not announced the rows")
	require.NoError(t, cluster.Process("mintlog").Stop())
	out, err := tool(t, sandbox.TenantRoot, "mintlog", "verify")
	assert.Error(t, err)
	assert.Contains(t, out, "cannot ask mintlog's API", "an outage must not read as a missing permission")
	const onlyLedgersMissing = "Result: cannot tell"
	earlier := verify()
	assert.Contains(t, earlier, onlyLedgersMissing)
	assert.Contains(t, earlier, "no change row", "it must have missed the rows of the paired writes")

	announced := span()
	arguments := slices.DeleteFunc(podArguments(t), func(argument string) bool { return strings.HasPrefix(argument, "--"+cozystack.UsersFlag) })
	_, err = cluster.Run(t.Context(), "mintlog-0.6.0", program, arguments...)
	require.NoError(t, err)
	wait.True(t, func() bool { return span().Cozystack.IsZero() && span().Until.After(announced.Until) }, "0.6.0 has not announced its rows")
	assert.Contains(t, verify(), onlyLedgersMissing)
	out, err = tool(t, sandbox.ClusterAdmin, "mintlog", "verify")
	assert.NoError(t, err, "the current release must accept the rows that 0.6.0 has added: %s", out)
}

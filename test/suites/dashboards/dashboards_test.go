// Package dashboards runs the panels' queries against a real Prometheus and VictoriaLogs, behind nginx.
package dashboards

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

type panel struct {
	Type, Title string
	Targets     []struct {
		Expr    string
		Instant bool
	}
	FieldConfig struct {
		Defaults struct {
			NoValue    string
			Thresholds struct{ Steps []struct{ Color string } }
		}
	}
}

func readPanels(t *testing.T, root string) map[string]panel {
	panels := map[string]panel{}
	for _, name := range []string{"credentials.json", "pipeline.json"} {
		text, err := os.ReadFile(filepath.Join(root, "deploy", "dashboards", "mintlog", name))
		require.NoError(t, err)
		var dashboard struct{ Panels []panel }
		require.NoError(t, json.Unmarshal(text, &dashboard))
		for _, p := range dashboard.Panels {
			if p.Type != "row" {
				require.NotContains(t, panels, p.Title)
				panels[p.Title] = p
			}
		}
	}
	return panels
}

// A proxy is the URL of an nginx with default limits, in front of Prometheus and VictoriaLogs.
type proxy string

func startMonitoring(t *testing.T, s *sandbox.Sandbox) proxy {
	directory := filepath.Join(s.Directory(), "monitoring")
	require.NoError(t, os.Mkdir(directory, 0o700))
	config := filepath.Join(directory, "config")
	start := func(name, text string, arguments ...string) string {
		program := need.SystemProgram(t, name, name)
		address, err := process.FreeAddress()
		require.NoError(t, err)
		fill := strings.NewReplacer("ADDRESS", address, "CONFIG", config+"."+name).Replace
		require.NoError(t, os.WriteFile(fill("CONFIG"), []byte(fill(text)), 0o600))
		for i := range arguments {
			arguments[i] = fill(arguments[i])
		}
		_, err = s.RunWith(t.Context(), process.Options{Name: name, Path: program, Arguments: arguments, Ready: process.Listens(address)})
		require.NoError(t, err)
		return "http://" + address
	}
	prometheus := start("prometheus", fmt.Sprintf(`
global: {scrape_interval: 2s}
rule_files: [%q]
scrape_configs: [{job_name: mintlog-metrics, honor_labels: true, static_configs: [{targets: [%q]}]}]
`, filepath.Join(s.Root(), "deploy", "alerts", "mintlog.yaml"), s.MetricsAddress()),
		"--config.file=CONFIG", "--web.listen-address=ADDRESS", "--storage.tsdb.path="+filepath.Join(directory, "data"))
	return proxy(start("nginx", fmt.Sprintf(`
daemon off; master_process off; pid nginx.pid;
events {}
http {
  access_log off;
  client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
  server { listen ADDRESS; location /api/ { proxy_pass %s; } location /select/ { proxy_pass %s; } }
}`, prometheus, s.VictoriaLogsURL()), "-p", directory, "-e", "stderr", "-c", "CONFIG"))
}

// get puts the query in the URL, as the VictoriaLogs data source does. variables are pairs that override the defaults.
func (p proxy) get(path, query string, parameters url.Values, variables ...string) ([]byte, error) {
	query = regexp.MustCompile(`\$\{(\w+):regex\}`).ReplaceAllString(query, "$$$1")
	parameters.Set("query", strings.NewReplacer(append(variables,
		"$namespace", ".*", "$credential", ".*", "$cluster", "root-cluster", "$overdue_days", "90", "$__rate_interval", "1h")...).Replace(query))
	response, err := http.Get(string(p) + path + "?" + parameters.Encode())
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s: %s", query, response.Status, body)
	}
	return body, err
}

type series struct {
	Metric map[string]string
	Value  [2]any
}

func (s series) number() float64 {
	number, _ := strconv.ParseFloat(s.Value[1].(string), 64)
	return number
}

func (p proxy) query(expr string, instant bool, variables ...string) ([]series, error) {
	path, parameters := "/api/v1/query", url.Values{}
	if now := time.Now().Unix(); !instant {
		path, parameters = path+"_range", url.Values{"start": {fmt.Sprint(now - 600)}, "end": {fmt.Sprint(now)}, "step": {"15"}}
	}
	body, err := p.get(path, expr, parameters, variables...)
	if err != nil {
		return nil, err
	}
	var response struct{ Data struct{ Result []series } }
	err = json.Unmarshal(body, &response)
	return response.Data.Result, err
}

// expect waits until the series, formatted and sorted, match the patterns.
func (p proxy) expect(t *testing.T, expr string, format func(series) string, patterns []string, variables ...string) {
	t.Helper()
	wait.For(t, func() error {
		result, err := p.query(expr, true, variables...)
		var got []string
		for _, s := range result {
			got = append(got, format(s))
		}
		if slices.Sort(got); err == nil && !slices.EqualFunc(got, patterns, func(s, pattern string) bool { return regexp.MustCompile("^" + pattern + "$").MatchString(s) }) {
			return fmt.Errorf("%s returned %q, want %q", expr, got, patterns)
		}
		return err
	})
}

func value(s series) string { return fmt.Sprint(s.number()) }

func account(s series) string { return strings.TrimPrefix(s.Metric["credential"], "postgres-orders.") }

func TestDashboards(t *testing.T) {
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	mintlog, err := s.Serve(t.Context(), "--metrics-user-names")
	require.NoError(t, err)
	p, panels := startMonitoring(t, s), readPanels(t, s.Root())
	_, err = s.LayApplication(t.Context(), sandbox.TenantAcme, "orders", "migrated", "minted", "never", "revoked", "written")
	require.NoError(t, err)
	p.expect(t, "up", value, []string{"1"}) // a sample from before the first operation

	operate := func(path string) time.Time {
		status, err := s.Mint(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: "postgres-orders." + path})
		require.NoError(t, err)
		return status.At.Time
	}
	mintedAt := operate("minted/mint")
	operate("revoked/revoke")
	operate("written/mint")
	beforeWrite := time.Now()
	_, err = s.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "patch", "secret", "postgres-orders.written.account", "-n", sandbox.TenantAcme, "-p", `{"stringData": {"password": "direct"}}`)
	require.NoError(t, err)
	require.NoError(t, retry.RetryOnConflict(retry.DefaultBackoff, func() error { // a real migration needs Flux
		secrets := s.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme)
		secret, err := secrets.Get(t.Context(), "postgres-orders.migrated.account", metav1.GetOptions{})
		require.NoError(t, err)
		secret.Annotations[ledger.Annotation] = strings.Replace(secret.Annotations[ledger.Annotation], `"Create"`, `"Migrate"`, 1)
		_, err = secrets.Update(t.Context(), secret, metav1.UpdateOptions{})
		return err
	}))

	t.Run("table", func(t *testing.T) {
		columns := panels["Last change of each password"].Targets
		p.expect(t, columns[0].Expr, func(s series) string {
			when := "earlier"
			if math.Abs(s.number()-float64(mintedAt.UnixMicro())/1000) < 0.1 {
				when = "at the mint"
			} else if s.number() >= float64(beforeWrite.UnixMicro())/1000 {
				when = "at the write"
			}
			return strings.Join([]string{account(s), s.Metric["origin"], s.Metric["user"], s.Metric["findings"], when}, ",")
		}, []string{
			"migrated,Migrated,<platform>,,earlier", "minted,Minted,jane,,at the mint", "never,NotIssued,<platform>,,earlier",
			"revoked,Revoked,jane,,earlier", "written,Minted,cluster-admin,OutOfBand,at the write",
		})
		cell := func(s series) string { return account(s) + " " + value(s) }
		p.expect(t, columns[1].Expr, cell, []string{"migrated -1", `minted [\d.]+`, "written -1"})
		p.expect(t, columns[2].Expr, cell, []string{"migrated -1", "minted 0", "written -1"})
		p.expect(t, columns[2].Expr, cell, []string{"migrated 1", "minted 1", "written 1"}, "$overdue_days", "0")
	})
	t.Run("counts", func(t *testing.T) {
		for title, want := range map[string]string{"Overdue": "0", "Age unknown": "2", "Out of band": "1", "Unattributed": "0", "Other findings": "0", "Policies not enforced": "0"} {
			p.expect(t, panels[title].Targets[0].Expr, value, []string{want})
		}
		p.expect(t, panels["Overdue"].Targets[0].Expr, value, []string{"3"}, "$overdue_days", "0")
		p.expect(t, panels["Out of band"].Targets[0].Expr, value, []string{"0"}, "$credential", "postgres-orders.minted")
		p.expect(t, panels["Overdue"].Targets[0].Expr, value, nil, "$namespace", "absent")
	})
	t.Run("the first operation is counted", func(t *testing.T) {
		const revokes = ` > 0 and on (operation, code) mintlog_operations_total{operation="Revoke",code="201"}` // there was one
		p.expect(t, panels["Operations by outcome"].Targets[0].Expr+revokes, value, []string{`[\d.]+`})
	})
	t.Run("MintlogPasswordOld", func(t *testing.T) {
		rules, err := os.ReadFile(filepath.Join(s.Root(), "deploy", "alerts", "mintlog.yaml"))
		require.NoError(t, err)
		expr := regexp.MustCompile(`expr: (.*) > 31536000`).FindSubmatch(rules)
		require.NotNil(t, expr)
		p.expect(t, string(expr[1])+" > 0", account, []string{"migrated", "minted", "written"})
	})
	t.Run("change rows", func(t *testing.T) {
		wait.For(t, func() error {
			body, err := p.get("/select/logsql/query", panels["Who changed which password"].Targets[0].Expr, url.Values{}, "$credential", `postgres-orders\.written`)
			want := regexp.MustCompile(`^.*orders\.written: written.* by cluster-admin.*\n.*orders\.written: new password, by jane.*\n(.*orders\.written: new account.*\n)?$`)
			if err == nil && !want.Match(body) {
				return fmt.Errorf("the panel shows %s", body)
			}
			return err
		})
	})
	t.Run("a forged revision hides no row", func(t *testing.T) {
		const mint = `{log_source="mintlog_change"} credential:="postgres-orders.written" operation:=mint`
		signed := victorialogs.Rows(t, s.VictoriaLogsURL(), mint)[0]
		victorialogs.InsertUnsignedCopy(t, s.VictoriaLogsURL(), signed, map[string]string{"revision": "2", "_msg": "new password, by ivan"})
		wait.For(t, func() error {
			body, err := p.get("/select/logsql/query", panels["Who changed which password"].Targets[0].Expr, url.Values{}, "$credential", `postgres-orders\.written`)
			if err == nil && !regexp.MustCompile(`by ivan.*\n.*new password, by jane`).Match(body) {
				return fmt.Errorf("the panel shows %s", body)
			}
			return err
		})
	})
	t.Run("next rotations", func(t *testing.T) {
		credentials, err := s.ApplyAccountSet(t.Context(), sandbox.TenantAcme, "Postgres", "shop", "blue", "green")
		require.NoError(t, err)
		status, err := s.Mint(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: credentials[0] + "/mint"})
		require.NoError(t, err)
		_, err = s.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "annotate", "accountset", "shop", "-n", sandbox.TenantAcme,
			annotation.Rotations+`=[{"credentials": ["shop.blue", "shop.green"], "secret": "shop-db", "every": "30d"}]`)
		require.NoError(t, err)
		row := func(s series) string { return fmt.Sprint(s.Metric["target"], " ", int64(s.number())) }
		due := status.At.Add(30*24*time.Hour).Unix() * 1000
		p.expect(t, panels["Next rotations"].Targets[0].Expr, row, []string{fmt.Sprint("shop-db ", due)})
	})
	t.Run("every panel", func(t *testing.T) {
		// These are empty on a healthy installation that reads files.
		quiet := []string{"Overdue rotations", "Ingest lag", "Time since the last webhook batch", "Dropped, by reason", "Rejected webhook batches", "Projector failures, by reason"}
		for title, panel := range panels {
			if panel.Type == "logs" {
				continue
			}
			wait.For(t, func() error {
				found := 0
				for _, target := range panel.Targets {
					result, err := p.query(target.Expr, target.Instant)
					if found += len(result); err != nil {
						return err
					}
				}
				if found == 0 && (!slices.Contains(quiet, title) || panel.FieldConfig.Defaults.NoValue == "") {
					return fmt.Errorf("%s is empty", title)
				}
				return nil
			})
		}
	})
	t.Run("nothing is green while mintlog is down", func(t *testing.T) {
		mintlog.Kill()
		for title, panel := range panels {
			if defaults := panel.FieldConfig.Defaults; panel.Type == "stat" {
				p.expect(t, panel.Targets[0].Expr, value, nil)
				assert.Equal(t, "No data", defaults.NoValue, title)
				assert.NotEqual(t, "green", defaults.Thresholds.Steps[0].Color, "%s: Grafana shows a missing value in the base color", title)
			}
		}
	})
}

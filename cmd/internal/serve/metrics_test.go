package serve

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/ingest/fluentbit"
	"github.com/mintlog/mintlog/test/compat/surface"
	"github.com/mintlog/mintlog/test/framework/reference"
)

// frontProxyAuthority is the URL of what answers the one question that the mint server asks before it counts anything.
func frontProxyAuthority(t *testing.T, ca string) string {
	text, err := os.ReadFile(ca)
	require.NoError(t, err)
	authority := corev1.ConfigMap{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"},
		ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "extension-apiserver-authentication"},
		Data: map[string]string{
			"requestheader-client-ca-file": string(text), "requestheader-allowed-names": `["front-proxy"]`,
			"requestheader-username-headers": `["X-Remote-User"]`, "requestheader-group-headers": `["X-Remote-Group"]`,
			"requestheader-extra-headers-prefix": `["X-Remote-Extra-"]`,
		},
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication" {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(authority)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// everyMetric is the names, labels and helps of what a process with every part, and the plugin for Fluent Bit, registers.
func everyMetric(t *testing.T) []string {
	t.Helper()
	ca, certificate, key := webhookFiles(t)
	state := t.TempDir()
	kubeconfig := filepath.Join(state, "kubeconfig")
	require.NoError(t, clientcmd.WriteToFile(clientcmdapi.Config{
		Clusters:       map[string]*clientcmdapi.Cluster{"c": {Server: frontProxyAuthority(t, ca)}},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{"c": {}},
		Contexts:       map[string]*clientcmdapi.Context{"c": {Cluster: "c", AuthInfo: "c"}},
		CurrentContext: "c",
	}, kubeconfig))
	p := newRuntime(slog.LevelError + 1)
	t.Cleanup(func() { require.NoError(t, p.Close()) })
	s, err := (&connect.StreamFlags{State: state}).Make(t.Context(), p.Session)
	require.NoError(t, err)
	house, limits, kubernetes := &houseFlags{namespace: "mintlog", policies: "require"}, &connect.LimitFlags{}, &connect.ClusterFlags{Kubeconfig: kubeconfig}
	add := func(_ []part, err error) { require.NoError(t, err) }
	add((&mintFlags{bindAddress: "127.0.0.1", certFile: certificate, keyFile: key, retention: 24 * time.Hour, attribution: connect.Strict}).parts(p, house, limits, &knownGaps{}, s, kubernetes))
	add((&accountsFlags{workers: 1, projector: "projector", removalDelay: time.Minute}).parts(p, house, limits, kubernetes, true))
	add((&ingestFlags{auditLogs: []string{filepath.Join(state, "audit.log")}}).parts(p, s, state))
	add((&webhookFlags{address: "127.0.0.1:0", certFile: certificate, keyFile: key, clientCAFile: ca, setAside: filepath.Join(state, "aside")}).parts(p, s))
	add((&cloudWatchFlags{}).parts(p, s), nil)
	add((&projectFlags{workers: 1, own: []string{"mint"}}).parts(p, s, house, kubernetes, time.Minute))
	archiveFlags := &pflag.FlagSet{}
	bindCozystackUsers(archiveFlags)
	add(archiveParts(p, &connect.ArchiveFlags{Flags: archiveFlags, URL: "http://127.0.0.1:1", Cluster: "c"}, s, filepath.Join(state, "key"), 0))
	add((&kmsFlags{host: "127.0.0.1:1", scope: "/{namespace}", serviceAccount: "kms"}).parts(p, house, kubernetes))
	_, err = fluentbit.New(fluentbit.Options{Name: "n", TagPrefix: "audit.", Publisher: s, Registerer: p.Registry})
	require.NoError(t, err)
	p.Registry.MustRegister(prometheus.NewGauge(archiveDisabledMetric), prometheus.NewGauge(auditLogDisabledMetric), prometheus.NewGauge(buildInfoMetric))

	described := make(chan *prometheus.Desc)
	go func() {
		p.Registry.Describe(described)
		close(described)
	}()
	shape := regexp.MustCompile(`^Desc\{fqName: "(.*)", help: "(.*)", unit: "[^"]*", constLabels: \{(.*)\}, variableLabels: \{(.*)\}\}$`)
	rows := map[string]bool{}
	for d := range described {
		m := shape.FindStringSubmatch(d.String())
		require.NotNil(t, m, d.String())
		var labels []string
		for _, constant := range strings.Split(m[3], ",") {
			if name, _, ok := strings.Cut(constant, "="); ok {
				labels = append(labels, "`"+name+"`")
			}
		}
		for _, variable := range strings.Split(m[4], ",") {
			if variable != "" {
				labels = append(labels, "`"+variable+"`")
			}
		}
		slices.Sort(labels)
		rows[fmt.Sprintf("| `%s` | %s | %s |\n", m[1], strings.Join(labels, ", "), strings.ReplaceAll(m[2], `\"`, `"`))] = true
	}
	var sorted []string
	for row := range rows {
		sorted = append(sorted, row)
	}
	slices.Sort(sorted)
	return sorted
}

func TestGeneratedMetricsReference(t *testing.T) {
	reference.CheckSection(t, "docs/reference/metrics.md", "metrics", reference.Header("Metric", "Labels", "Description")+strings.Join(everyMetric(t), ""))
}

func TestEveryMetricIsPrefixedAndNoLabelHoldsAName(t *testing.T) {
	known := regexp.MustCompile("^\\| `mintlog_[a-z_]+` \\| (`[a-z_]+`)?(, `[a-z_]+`)* \\| [^|]+[.;0-9a-z)] \\|\n$")
	for _, row := range everyMetric(t) {
		require.Regexp(t, known, row)
		for _, label := range []string{"user", "username", "by", "caller", "who", "name"} {
			if label == "user" && strings.Contains(row, "user is empty without --metrics-user-names") { // test/suites/dashboards checks that
				continue
			}
			require.NotContains(t, row, "`"+label+"`")
		}
	}
}

func TestReleasedMetricsAreRegistered(t *testing.T) {
	rows := everyMetric(t)
	surface.Check(t, "metric", func(item string) bool {
		name, label, hasLabel := strings.Cut(item, " ")
		return slices.ContainsFunc(rows, func(row string) bool {
			cells := strings.Split(row, "|")
			return cells[1] == " `"+name+"` " && (!hasLabel || strings.Contains(cells[2], "`"+label+"`"))
		})
	})
}

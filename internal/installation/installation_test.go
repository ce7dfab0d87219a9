package installation

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"
)

const forbidden = "forbidden"

// serving returns a client for objects in YAML, by the last element of their path. Any other is not found.
func serving(t *testing.T, objects map[string]string) kubernetes.Interface {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch object := objects[path.Base(r.URL.Path)]; object {
		case "":
			http.NotFound(w, r)
		case forbidden:
			w.WriteHeader(http.StatusForbidden)
		default:
			body, err := yaml.YAMLToJSON([]byte(object))
			assert.NoError(t, err)
			w.Header().Set("Content-Type", "application/json")
			_, _ = w.Write(body)
		}
	}))
	t.Cleanup(server.Close)
	return kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL, QPS: -1})
}

func TestFind(t *testing.T) {
	found, err := Find(t.Context(), serving(t, map[string]string{APIService: "spec: {service: {namespace: audit}}"}))
	require.NoError(t, err)
	assert.Equal(t, "audit", found.Namespace)

	found, err = Find(t.Context(), serving(t, map[string]string{APIService: forbidden}))
	assert.True(t, apierrors.IsForbidden(err), err)
	assert.Equal(t, DefaultNamespace, found.Namespace)
}

func TestFindIdentities(t *testing.T) {
	binding := func(names ...string) string {
		var subjects []string
		for _, name := range names {
			subjects = append(subjects, "{namespace: audit, name: "+name+"}")
		}
		return "subjects: [" + strings.Join(subjects, ", ") + "]"
	}
	for name, c := range map[string]struct{ readers, probers, want string }{
		"parts":                  {binding("m", "a"), binding("m", "a", "p"), "{audit m a p} <nil>"},
		"parts without policies": {binding("m", "a"), "", "{audit m a projector} <nil>"},
		"all":                    {binding("one"), binding("one"), "{audit one one one} <nil>"},
		"all without policies":   {binding("one"), "", "{audit one one one} <nil>"},
		"no prober":              {binding("one"), binding(), "{audit one one one} <nil>"},
		"not installed":          {"", "", "install mintlog first"},
		"no reader":              {binding(), "", "install mintlog first"},
		"readers are forbidden":  {forbidden, "", "find mintlog's ServiceAccounts"},
		"probers are forbidden":  {binding("one"), forbidden, "find the projector's ServiceAccount"},
	} {
		t.Run(name, func(t *testing.T) {
			client := serving(t, map[string]string{"mintlog-applications": c.readers, "mintlog-policy-probe": c.probers})
			assert.Contains(t, fmt.Sprint(FindIdentities(t.Context(), client)), c.want)
		})
	}
}

func TestReadSettings(t *testing.T) {
	workload := func(arguments ...string) string {
		return `spec: {replicas: 1, template: {spec: {containers: [{args: ["` + strings.Join(arguments, `", "`) + `"]}]}}}`
	}
	client := serving(t, map[string]string{
		"mintlog-mint":      workload("mint", "--attribution=strict", "--front-proxy-names=a,b", "--nats=tls://stream"),
		"mintlog-archiver":  workload("--victorialogs=http://logs?a=b", "--victorialogs-insert-url=http://insert", "--victorialogs-tenant=7", "--cluster=east"),
		"mintlog-projector": forbidden,
		"mintlog":           workload("--attribution-deadline=90s", "--retention=48h", "--own-user=x,y"),
	})
	assert.Equal(t, Settings{
		Attribution: "strict", AttributionDeadline: 90 * time.Second, ClusterName: "east", Retention: 48 * time.Hour, StreamURL: "tls://stream",
		FrontProxyNames: []string{"a", "b"}, OwnUsers: []string{"x", "y"},
		ArchiveURL: "http://logs?a=b", ArchiveInsertURL: "http://insert", ArchiveTenant: "7",
	}, In(client, "audit").ReadSettings(t.Context()))
	assert.Zero(t, In(serving(t, nil), "audit").ReadSettings(t.Context()))
}

func TestWorkloads(t *testing.T) {
	lists := func() map[string]string {
		return map[string]string{
			"deployments":  "items: [{metadata: {name: d}, spec: {replicas: 2}, status: {readyReplicas: 1}}]",
			"statefulsets": "items: [{metadata: {name: s, labels: {" + versionLabel + ": 0.7.0}}, spec: {replicas: 3, template: {spec: {serviceAccountName: mint}}}}]",
			"daemonsets":   "items: [{metadata: {name: nowhere}}]",
		}
	}
	statefulSet := Workload{Kind: "StatefulSet", Name: "s", ChartVersion: "0.7.0", Pod: corev1.PodSpec{ServiceAccountName: "mint"}, Desired: 3}
	t.Run("of the chart", func(t *testing.T) {
		workloads, err := In(serving(t, lists()), "audit").Workloads(t.Context())
		require.NoError(t, err)
		assert.Equal(t, []Workload{{Kind: "Deployment", Name: "d", Desired: 2, Ready: 1}, statefulSet, {Kind: "DaemonSet", Name: "nowhere", Desired: 1}}, workloads)
	})
	t.Run("of an unused ServiceAccount", func(t *testing.T) {
		_, err := In(serving(t, lists()), "audit").RunningAs(t.Context(), "other")
		assert.EqualError(t, err, "no workload in audit runs as other")
	})
	for resource := range lists() {
		t.Run("without "+resource, func(t *testing.T) {
			objects := lists()
			objects[resource] = forbidden
			installed := In(serving(t, objects), "audit")
			_, err := installed.Workloads(t.Context())
			assert.True(t, apierrors.IsForbidden(err), err)
			found, err := installed.RunningAs(t.Context(), "mint")
			if resource == "daemonsets" {
				assert.Equal(t, statefulSet, found)
			} else {
				assert.True(t, apierrors.IsForbidden(err), err)
			}
		})
	}
}

func TestRelease(t *testing.T) {
	for name, c := range map[string]struct {
		image, chart    string
		atLeast, before bool
	}{
		"the tag wins":        {"mintlog:0.6.0", "0.7.0", false, true},
		"a tag and a digest":  {"localhost:5000/mintlog:v0.7.0@sha256:01", "", true, false},
		"only a digest":       {"localhost:5000/mintlog@sha256:01", "0.7.0", true, false},
		"a date":              {"mintlog:2026.12.1", "0.6.0", false, true},
		"neither has version": {"mintlog:main", "", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := Workload{ChartVersion: c.chart, Pod: corev1.PodSpec{Containers: []corev1.Container{{Image: c.image}}}}
			assert.Equal(t, c.atLeast, w.IsAtLeast(version.MajorMinor(0, 7)))
			assert.Equal(t, c.before, w.IsBefore(version.MajorMinor(0, 7)))
		})
	}
}

package connect

import (
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/mintlog/mintlog/internal/installation"
)

// test/suites/cluster connects through a real kubelet.

func TestParseServiceName(t *testing.T) {
	for host, want := range map[string]serviceName{
		"logs":                              {"", "logs", "mintlog"},
		"logs.monitoring":                   {"", "logs", "monitoring"},
		"logs.monitoring.svc":               {"", "logs", "monitoring"},
		"logs.monitoring.svc.cozy.local.":   {"", "logs", "monitoring"},
		"logs-0.logs.mon.svc.cluster.local": {"logs-0", "logs", "mon"},
		"logs.example.org":                  {},
		"192.0.2.1":                         {},
	} {
		t.Run(host, func(t *testing.T) {
			got, ok := parseServiceName(host, "mintlog")
			assert.Equal(t, want, got)
			assert.Equal(t, want.service != "", ok)
		})
	}
}

func TestTargetPort(t *testing.T) {
	pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{
		{Ports: []corev1.ContainerPort{{Name: "metrics", ContainerPort: 1}, {Name: "http", ContainerPort: 9428}}},
	}}}
	ports := []corev1.ServicePort{
		{Port: 80, TargetPort: intstr.FromString("http")}, {Port: 81, TargetPort: intstr.FromInt32(8427)}, {Port: 82, TargetPort: intstr.FromString("absent")},
	}
	for _, c := range []struct{ name, clusterIP, port, want string }{
		{"named", "", "80", "9428"}, {"numbered", "", "81", "8427"}, {"not in the pod", "", "82", ""},
		{"not in the Service", "", "83", ""}, {"headless", corev1.ClusterIPNone, "81", "81"},
	} {
		t.Run(c.name, func(t *testing.T) {
			assert.Equal(t, c.want, targetPort(&corev1.Service{Spec: corev1.ServiceSpec{ClusterIP: c.clusterIP, Ports: ports}}, pod, c.port))
		})
	}
}

func TestArchiveDiscovery(t *testing.T) {
	for _, c := range []struct{ name, flag, installed, reason string }{
		{"the flag wins", "http://given:9428", "http://logs:9428", ""},
		{"no archive", "", "", "names a VictoriaLogs"},
		{"outside the cluster", "", "https://archiver:hunter2@logs.example.invalid", "logs.example.invalid is not the name of a Service"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var f ArchiveFlags
			f.Bind(pflag.NewFlagSet("", pflag.ContinueOnError))
			f.URL = c.flag
			err := f.Discover(t.Context(), &Installation{Settings: installation.Settings{ArchiveURL: c.installed}})
			assert.Equal(t, c.flag, f.URL)
			if c.reason == "" {
				assert.NoError(t, err)
				return
			}
			require.ErrorContains(t, err, c.reason)
			assert.NotRegexp(t, "archiver|hunter2", err.Error())
		})
	}
}

func TestStreamDiscovery(t *testing.T) {
	external := &Installation{Namespace: "mintlog", Settings: installation.Settings{StreamURL: "nats://nats:4222"}}
	t.Run("a component refuses auto", func(t *testing.T) {
		assert.ErrorContains(t, (&NATSFlags{URL: "auto"}).Validate(), "must be a URL")
	})
	t.Run("an external stream", func(t *testing.T) {
		f := NATSFlags{URL: "auto", autoSecret: "key"}
		require.NoError(t, f.Validate())
		assert.ErrorContains(t, f.Discover(t.Context(), external), "requires the built-in stream")
	})
	t.Run("a second key", func(t *testing.T) {
		f := NATSFlags{URL: "auto", autoSecret: "key", nkey: "file"}
		assert.ErrorContains(t, f.Discover(t.Context(), external), "cannot be combined")
	})
}

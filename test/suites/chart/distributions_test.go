package chart

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// logReader renders the chart, and returns the pod that mounts the audit log and that directory.
func logReader(t *testing.T, arguments ...string) (corev1.PodSpec, string) {
	t.Helper()
	for _, w := range workloads(t, render(t, arguments...)) {
		if i := slices.IndexFunc(w.pod.Volumes, func(v corev1.Volume) bool { return v.Name == "audit" }); i >= 0 {
			return w.pod, w.pod.Volumes[i].HostPath.Path
		}
	}
	require.FailNow(t, "no pod mounts the audit log")
	return corev1.PodSpec{}, ""
}

func TestNodesOfTheLogReader(t *testing.T) {
	const label = "node-role.kubernetes.io/control-plane"
	nodes := map[string]map[string]string{
		"kubeadm-a": {label: "", "zone": "a"},
		"kubeadm-b": {label: "", "zone": "b"},
		"k3s":       {label: "true"},
		"microk8s":  {"microk8s": "controlplane"},
		"worker-a":  {"zone": "a"},
	}
	selected := func(t *testing.T, arguments ...string) string {
		spec, _ := logReader(t, arguments...)
		var names []string
		for name, labels := range nodes {
			fits, err := nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: spec}).Match(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Labels: labels}})
			require.NoError(t, err)
			if fits {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		return strings.Join(names, " ")
	}
	for name, c := range map[string]struct{ files, want string }{
		"default values":         {`{}`, "k3s kubeadm-a kubeadm-b"},
		"a selector narrows":     {`{"nodeSelector": {"zone": "a"}}`, "kubeadm-a"},
		"a selector replaces":    {`{"nodeSelector": {"microk8s": "controlplane"}, "requireControlPlaneLabel": false}`, "microk8s"},
		"the default is removed": {`{"nodeSelector": {"` + label + `": null, "zone": "a"}}`, "kubeadm-a worker-a"},
		"a value is given":       {`{"nodeSelector": {"` + label + `": "true"}}`, "k3s"},
	} {
		for _, mode := range []string{"all", "parts"} {
			t.Run(name+"/"+mode, func(t *testing.T) {
				assert.Equal(t, c.want, selected(t, "--set=mode="+mode, "--set-json=ingest.files="+c.files))
			})
		}
	}
	t.Run("each term of an affinity narrows", func(t *testing.T) {
		const terms = `[{"matchExpressions": [{"key": "zone", "operator": "In", "values": ["a"]}]}, {"matchExpressions": [{"key": "microk8s", "operator": "Exists"}]}]`
		assert.Equal(t, "kubeadm-a", selected(t, "--set-json=affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms="+terms))
	})
}

func TestAuditLogPattern(t *testing.T) {
	for pattern, want := range map[string]string{
		"/var/log/pods/kube-system_kube-apiserver-*/kube-apiserver/*.log": "/var/log/pods",
		"/var/log/audit/audit-?.log":                                      "/var/log/audit",
		"/var/log/[ab]/audit.log":                                         "/var/log",
		"/var/log/audit/audit.log":                                        "/var/log/audit",
	} {
		t.Run(pattern, func(t *testing.T) {
			pod, directory := logReader(t, "--set-literal=ingest.files.auditLog="+pattern)
			assert.Equal(t, want, directory)
			assert.Contains(t, pod.Containers[0].Args, "--audit-log="+pattern)
			assert.Contains(t, pod.Containers[0].VolumeMounts, corev1.VolumeMount{Name: "audit", MountPath: want, ReadOnly: true})
		})
	}
}

func TestUserIDsAssignedByThePlatform(t *testing.T) {
	fixedID := regexp.MustCompile(`(runAsUser|runAsGroup|fsGroup):`)
	for _, shape := range []string{"webhook", "small-webhook"} {
		t.Run(shape, func(t *testing.T) {
			arguments := []string{"--values", shapes(t)[shape]}
			assert.True(t, fixedID.Match(render(t, arguments...)))
			assert.False(t, fixedID.Match(render(t, append(arguments, "--set=fixedUserIDs=false")...)))
		})
	}
	t.Run("the log keeps its owner", func(t *testing.T) {
		pod, _ := logReader(t, "--set=fixedUserIDs=false")
		assert.Equal(t, new(int64(0)), pod.SecurityContext.RunAsUser)
	})
}

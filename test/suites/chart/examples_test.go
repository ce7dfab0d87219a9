package chart

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
)

// A platformLog is where kube-apiserver writes its audit log, with mode 0600.
type platformLog struct {
	path  string
	owner int64
}

var (
	talosLog   = platformLog{"/var/log/audit/kube/kube-apiserver.log", 65534}
	kubeadmLog = platformLog{"/var/log/audit/kube/audit.log", 0} // with deploy/audit/kube-apiserver-file.yaml
)

// test/suites/cluster also runs the examples in pods.
func TestExamplesReadTheLogOfTheirPlatform(t *testing.T) {
	platforms := map[string]platformLog{"cozystack": talosLog, "quickstart": kubeadmLog}
	files, err := filepath.Glob(filepath.Join(root, "deploy", "examples", "*", "values.yaml"))
	require.NoError(t, err)
	require.Len(t, files, len(platforms), "each example needs its platform here")
	for _, file := range files {
		example := filepath.Base(filepath.Dir(file))
		t.Run(example, func(t *testing.T) { platforms[example].checkReader(t, file) })
	}
	t.Run("the guide's values for Talos", func(t *testing.T) {
		guide, err := os.ReadFile(filepath.Join(root, "docs", "guides", "ship-audit-logs.md"))
		require.NoError(t, err)
		block := regexp.MustCompile("(?s)\n## Talos\n.*?```yaml\n(.*?)```").FindSubmatch(guide)
		require.NotNil(t, block)
		file := filepath.Join(t.TempDir(), "values.yaml")
		require.NoError(t, os.WriteFile(file, block[1], 0o600))
		talosLog.checkReader(t, file)
	})
}

func (log platformLog) checkReader(t *testing.T, values string) {
	for _, mode := range []string{"all", "parts"} {
		pod, directory := logReader(t, "--values="+values, "--set=mode="+mode)
		assert.Contains(t, pod.Containers[0].Args, "--audit-log="+log.path, mode)
		assert.Equal(t, filepath.Dir(log.path), directory, mode)
		assert.Equal(t, &log.owner, pod.SecurityContext.RunAsUser, mode)
		stateIsOnNode := slices.ContainsFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == "state" && v.HostPath != nil })
		assert.False(t, stateIsOnNode && log.owner != 0, "only root can write to a directory that the kubelet creates")
	}
}

func TestSELinuxOptionsApplyOnlyToTheLogReader(t *testing.T) {
	assert.NotContains(t, string(render(t)), "seLinuxOptions")
	for name, values := range shapes(t) {
		t.Run(name, func(t *testing.T) {
			for _, w := range workloads(t, render(t, "--values", values, "--set=ingest.files.seLinuxOptions.type=spc_t")) {
				var want *corev1.SELinuxOptions
				if slices.ContainsFunc(w.pod.Volumes, func(v corev1.Volume) bool { return v.Name == "audit" }) {
					want = &corev1.SELinuxOptions{Type: "spc_t"}
				}
				assert.Equal(t, want, w.pod.SecurityContext.SELinuxOptions, w.name)
			}
		})
	}
}

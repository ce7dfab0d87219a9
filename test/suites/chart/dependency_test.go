package chart

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestChartAsDependency(t *testing.T) {
	const description = `{apiVersion: v2, name: platform, version: 1.0.0, dependencies: [{name: mintlog, version: "*", condition: mintlog.enabled}]}`
	parent := t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(parent, "charts", "mintlog"), os.DirFS(chartFolder())))
	require.NoError(t, os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte(description), 0o600))
	for _, helm := range []string{"helm", "helm3"} {
		t.Run(helm, func(t *testing.T) {
			enabled, err := renderWith(t, helm, parent, "--kube-version=1.34.0", "--set=mintlog.enabled=true,mintlog.mode=parts,global.registry=example.org")
			require.NoError(t, err)
			assert.Equal(t, workloads(t, render(t, "--set=mode=parts")), workloads(t, enabled))

			disabled, err := renderWith(t, helm, parent, "--kube-version=1.34.0", "--set=mintlog.enabled=false")
			require.NoError(t, err)
			assert.NotContains(t, string(disabled), "kind:")
		})
	}
}

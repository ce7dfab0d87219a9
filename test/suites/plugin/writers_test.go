package plugin

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// TestWritersOfTheSecret uses the managed fields that the real programs leave.
func TestWritersOfTheSecret(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		program   string
		arguments []string
		writer    string
	}{
		"kubectl apply":               {"kubectl", []string{"apply", "-f", "templates"}, ""},
		"kubectl apply --server-side": {"kubectl", []string{"apply", "--server-side", "-f", "templates"}, ""},
		"kubectl create":              {"kubectl", []string{"create", "-f", "templates"}, ""},
		"Helm 3":                      {"helm3", []string{"install", "--generate-name", "."}, `was also written by "helm`},
		"Helm 4":                      {"helm", []string{"install", "--generate-name", "."}, `was also written by "helm`},
	} {
		t.Run(name, func(t *testing.T) {
			a := newApplication(t)
			old := a.target()
			manifest, err := yaml.Marshal(object{"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": a.name + "-db"}, "data": a.secret("-db").Data})
			require.NoError(t, err)
			chart := t.TempDir()
			require.NoError(t, os.Mkdir(filepath.Join(chart, "templates"), 0o700))
			require.NoError(t, os.WriteFile(filepath.Join(chart, "templates/secret.yaml"), manifest, 0o600))
			require.NoError(t, os.WriteFile(filepath.Join(chart, "Chart.yaml"), []byte("{apiVersion: v2, name: shop, version: 1.0.0}"), 0o600))
			_, err = cluster.Output(a.ctx, sandbox.ClusterAdmin, "kubectl", "delete", "-n", namespace, "secret", a.name+"-db")
			require.NoError(t, err)
			command := cluster.Command(a.ctx, sandbox.ClusterAdmin, c.program, append(c.arguments, "-n", namespace)...)
			command.Dir = chart
			output, err := command.CombinedOutput()
			require.NoError(t, err, "%s", output)

			first := a.run(nil).require(t, 0, c.writer)
			a.assertSwitched(old)
			if c.writer == "" {
				assert.NotContains(t, first.output, "Warning")
				return
			}
			unused := httptest.NewServer(http.NotFoundHandler())
			defer unused.Close()
			// The first switch has taken over both keys. The doubt stops the run before it connects to the address.
			assert.Zero(t, a.run(nil, "--strict", "--engine=http", "--address="+unused.Listener.Addr().String()).require(t, 2, c.writer).writes)
		})
	}
}

package chart

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/compat/surface"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

func TestReleasedValuesFilesRenderInTheirOriginalMode(t *testing.T) {
	binary, err := process.Binary("helm")
	require.NoError(t, err)
	modeOf := func(file string) string {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		var values struct{ Mode, Shape string }
		require.NoError(t, yaml.Unmarshal(text, &values))
		return cmp.Or(values.Mode, values.Shape)
	}
	for _, file := range surface.Files(t, "values/*.yaml") {
		_, name, _ := strings.Cut(file, "testdata/")
		defaults := filepath.Join(filepath.Dir(file), "values.yaml")
		mode := cmp.Or(modeOf(file), modeOf(defaults), "all") // since 0.3.0, an empty mode without a stream's URL
		// The second form is what helm upgrade --reuse-values passes.
		for form, files := range map[string]string{"alone": file, "over defaults": defaults + "," + file} {
			t.Run(name+"/"+form, func(t *testing.T) {
				arguments := []string{"template", "mintlog", "../../../deploy/chart/mintlog", "--namespace=mintlog", "--kube-version=1.34.0", "--values=" + files}
				if file == defaults && mode == "parts" { // that release required both
					arguments = append(arguments, "--set=stream.url=nats://nats:4222,victorialogs.url=http://victoria-logs:9428")
				}
				manifest, err := exec.CommandContext(t.Context(), binary, arguments...).CombinedOutput()
				require.NoError(t, err, "%s", manifest)
				require.Equal(t, mode == "parts", strings.Contains(string(manifest), "\nkind: Deployment\nmetadata:\n  name: mintlog-projector\n"), "the mode must be %s", mode)
			})
		}
	}
}

package chart

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/test/compat/surface"
	"github.com/mintlog/mintlog/test/framework/release"
)

// chartWithDefaults copies the chart, and replaces its defaults as "helm upgrade --reuse-values" does with the previous release's.
func chartWithDefaults(t *testing.T, defaults []byte) string {
	t.Helper()
	chart := t.TempDir()
	require.NoError(t, os.CopyFS(chart, os.DirFS(chartFolder())))
	require.NoError(t, os.WriteFile(filepath.Join(chart, "values.yaml"), defaults, 0o600))
	return chart
}

// valuesSeenByTemplates adds a template to a copy of the chart, and renders it.
func valuesSeenByTemplates(t *testing.T, chart string, arguments ...string) (values map[string]any) {
	t.Helper()
	const template = "{{- include \"mintlog.values\" . }}\n{{ toYaml .Values }}\n"
	require.NoError(t, os.WriteFile(filepath.Join(chart, "templates", "seen.yaml"), []byte(template), 0o600))
	text, err := renderWith(t, "helm", chart, append(arguments, "--show-only=templates/seen.yaml")...)
	require.NoError(t, err)
	require.NoError(t, yaml.Unmarshal(text, &values))
	return values
}

// valueNames returns the paths of all values, without those inside Kubernetes structures.
func valueNames(values map[string]any) (names []string) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		names = append(names, key)
		if nested, isMap := values[key].(map[string]any); isMap && !slices.Contains([]string{"resources", "nodeSelector"}, key) {
			for _, name := range valueNames(nested) {
				names = append(names, key+"."+name)
			}
		}
	}
	return names
}

func TestReusedValuesGetNewDefaults(t *testing.T) {
	current := valueNames(manifest(t, "chart", "mintlog", "values.yaml"))
	for _, file := range surface.Files(t, "values/values.yaml") {
		t.Run(filepath.Base(filepath.Dir(filepath.Dir(file))), func(t *testing.T) {
			previous, err := os.ReadFile(file)
			require.NoError(t, err)
			chart := chartWithDefaults(t, previous)
			// Each key that a user sets is present, although its siblings may be new.
			const set = "--set=cozystack.audit=true,stream.servers=1,stream.url=nats://nats:4222,victorialogs.url=http://logs:9428,mode=parts"
			text, err := renderWith(t, "helm", chart, set)
			require.NoError(t, err)
			assert.Contains(t, string(text), "--cozystack-users="+cozystack.DefaultUsers.String())
			assert.Subset(t, valueNames(valuesSeenByTemplates(t, chart, set)), current)
		})
	}
}

func TestDefaultsAreAddedOnlyWhereTheyAreNew(t *testing.T) {
	t.Run("null removes a default", func(t *testing.T) {
		text := string(render(t, "--set=cozystack.audit=true,cozystack.users.migration=null"))
		assert.Contains(t, text, "--cozystack-users=api=")
		assert.NotContains(t, text, ",migration=")
	})
	t.Run("a reused value stays", func(t *testing.T) {
		previous, err := os.ReadFile("../../compat/testdata/0.7.0/values/values.yaml")
		require.NoError(t, err)
		changed := strings.NewReplacer("logLevel: info", "logLevel: debug", "fixedUserIDs: true", "fixedUserIDs: false").Replace(string(previous))
		values := valuesSeenByTemplates(t, chartWithDefaults(t, []byte(changed)))
		assert.Equal(t, "debug", values["logLevel"])
		assert.Equal(t, false, values["fixedUserIDs"])
	})
}

func TestUpgradeWithReusedValues(t *testing.T) {
	useCluster(t)
	for _, r := range release.Since("0.6.0") {
		t.Run(r.Version, func(t *testing.T) {
			withEachHelm(t, func(t *testing.T, u helmUser) {
				u.run("helm install mintlog test/suites/chart/testdata/mintlog-" + r.Version + ".tgz")
				u.run("helm upgrade" + currentChart + " --reuse-values --set cozystack.audit=true")
				arguments := strings.Fields(u.run("kubectl get statefulset mintlog -o jsonpath={..args[*]}"))
				assert.Contains(t, arguments, "--cozystack-users="+cozystack.DefaultUsers.String())
			})
		})
	}
}

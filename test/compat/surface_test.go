// Package compat_test checks that what earlier releases offered and stored still works.
package compat_test

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/webhook"
	"github.com/mintlog/mintlog/test/compat/surface"
)

const repository = "../../"

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return content
}

func parse[T any](t *testing.T, text []byte) (value T) {
	t.Helper()
	require.NoError(t, yaml.Unmarshal(text, &value))
	return value
}

func TestEveryKindOfReleasedItemHasACheck(t *testing.T) {
	assert.ElementsMatch(t, slices.Collect(maps.Keys(surface.Released(t))), []string{
		"mintlog", "metric", // in cmd/mintlog and cmd/internal/serve
		"mintlog-audit",                        // in cmd/mintlog-audit
		"kubectl-credentials", "alias", "exit", // in cmd/internal/plugin
		"reason",    // in mint/controller and mint/kms
		"fluentbit", // in cmd/fluentbit/abi
		"value", "definition", "alert", "api", "webhook", "json", "env",
	})
}

// schema is the part of a JSON schema that names fields and values.
type schema struct {
	Ref         string             `json:"$ref"`
	Definitions map[string]*schema `json:"definitions"`
	Properties  map[string]*schema `json:"properties"`
	Items       *schema            `json:"items"`
	Enum        []any              `json:"enum"`
}

// accepts reports whether the schema has "a.b", or allows "a.b=value".
func (root *schema) accepts(item string) bool {
	path, value, hasValue := strings.Cut(item, "=")
	node := root
	for name := range strings.SplitSeq(path, ".") {
		if node = node.Properties[name]; node == nil {
			return false
		}
		if referenced := root.Definitions[filepath.Base(node.Ref)]; referenced != nil {
			node = referenced
		}
		if node.Items != nil {
			node = node.Items
		}
	}
	return !hasValue || node.Enum == nil || slices.Contains(node.Enum, any(value))
}

func flatten(prefix string, values, into map[string]any) {
	for name, value := range values {
		into[prefix+name] = value
		if nested, ok := value.(map[string]any); ok {
			flatten(prefix+name+".", nested, into)
		}
	}
}

func TestReleasedChartValuesAreAccepted(t *testing.T) {
	const chart = repository + "deploy/chart/mintlog/"
	// The mode is inferred from the other values, which test/suites/chart checks by rendering.
	// The default of crds.helmReleases changed because it overwrote the CRD of Flux: see docs/guides/upgrade.md.
	// defaultsVersion is the release's own number.
	changedDefaults := []string{"mode", "shape", "crds.helmReleases", "defaultsVersion"}
	valid, defaults := parse[*schema](t, readFile(t, chart+"values.schema.json")), map[string]any{}
	flatten("", parse[map[string]any](t, readFile(t, chart+"values.yaml")), defaults)
	surface.Check(t, "value", func(item string) bool {
		if name, value, isDefault := strings.Cut(item, " default="); isDefault {
			return slices.Contains(changedDefaults, name) || reflect.DeepEqual(defaults[name], parse[any](t, []byte(value)))
		}
		return valid.accepts(item)
	})
}

func TestReleasedDefinitionFieldsAreAccepted(t *testing.T) {
	patch := parse[[]map[string]any](t, readFile(t, repository+"deploy/crds/applicationdefinitions.patch.json"))
	added, err := yaml.Marshal(patch[len(patch)-1]["value"])
	require.NoError(t, err)
	surface.Check(t, "definition", parse[*schema](t, added).accepts)
}

func TestReleasedAlertsExist(t *testing.T) {
	rules := string(readFile(t, repository+"deploy/alerts/mintlog.yaml"))
	surface.Check(t, "alert", func(name string) bool { return strings.Contains(rules, "- alert: "+name+"\n") })
}

// addJSONFields adds "Type.field" for every struct that is reachable from a type.
func addJSONFields(of reflect.Type, fields map[string]bool) {
	switch of.Kind() {
	case reflect.Pointer, reflect.Slice:
		addJSONFields(of.Elem(), fields)
	case reflect.Struct:
		for field := range of.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			fields[of.Name()+"."+name] = true
			addJSONFields(field.Type, fields)
		}
	}
}

func TestReleasedAPIFieldsExist(t *testing.T) {
	for kind, roots := range map[string][]any{
		"api":     {v1alpha1.CredentialList{}, v1alpha1.CredentialMint{}, v1alpha1.CredentialRevoke{}},
		"webhook": {webhook.AccountsRequest{}, webhook.AccountsAnswer{}, webhook.FormatRequest{}, webhook.FormatAnswer{}},
	} {
		fields := map[string]bool{}
		for _, root := range roots {
			addJSONFields(reflect.TypeOf(root), fields)
		}
		surface.Check(t, kind, func(item string) bool { return fields[item] })
	}
}

package reference

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
	"k8s.io/kube-openapi/pkg/validation/spec"
)

func TestGeneratedChartValues(t *testing.T) {
	var values yaml.Node
	var schema spec.Schema
	_, text := read(t, "deploy/chart/mintlog/values.yaml")
	require.NoError(t, yaml.Unmarshal([]byte(text), &values))
	_, text = read(t, "deploy/chart/mintlog/values.schema.json")
	require.NoError(t, json.Unmarshal([]byte(text), &schema))
	resolve := func(s spec.Schema) (target spec.Schema) {
		if s.Ref.String() == "" {
			return s
		}
		found, _, err := s.Ref.GetPointer().Get(schema)
		require.NoError(t, err)
		encoded, err := json.Marshal(found)
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(encoded, &target))
		return target
	}

	table := Header("Value", "Default", "Description")
	var walk func(prefix string, mapping *yaml.Node, schema spec.Schema)
	walk = func(prefix string, mapping *yaml.Node, schema spec.Schema) {
		for i := 0; i < len(mapping.Content); i += 2 {
			key, value := mapping.Content[i], mapping.Content[i+1]
			name, property := prefix+key.Value, resolve(schema.Properties[key.Value])
			description := strings.ReplaceAll("\n"+key.HeadComment, "\n#", " ")
			if value.Kind == yaml.MappingNode && len(value.Content) > 0 && value.Content[0].HeadComment != "" {
				table += Row("**"+Code(name)+"**", "", description)
				walk(name+".", value, property)
				continue
			}
			assert.NotEmpty(t, key.HeadComment, "%s needs a comment in values.yaml", name)
			hasChoices := len(property.Enum)+len(property.OneOf)+len(property.AnyOf) > 0 // otherwise the default shows the type
			isOmitted := func(choice string) bool { return !strings.Contains(description, choice) }
			if hasChoices && slices.ContainsFunc(strings.Split(typeOf(property), ", "), isOmitted) {
				description += " Values: " + typeOf(property) + "."
			}
			table += Row(Code(name), Code(oneLine(t, value)), description)
		}
	}
	walk("", values.Content[0], schema)
	CheckSection(t, "docs/reference/chart-values.md", "values", table)
}

func oneLine(t *testing.T, node *yaml.Node) string {
	var value any
	require.NoError(t, node.Decode(&value))
	var flow yaml.Node // without the comments of node
	require.NoError(t, flow.Encode(value))
	flow.Style |= yaml.FlowStyle
	text, err := yaml.Marshal(&flow)
	require.NoError(t, err)
	return strings.TrimSpace(string(text))
}

func typeOf(schema spec.Schema) string {
	var choices []string
	for _, choice := range schema.Enum {
		choices = append(choices, Code(cmp.Or(fmt.Sprint(choice), `""`)))
	}
	for _, alternative := range append(schema.OneOf, schema.AnyOf...) {
		if kind := typeOf(alternative); kind != "" {
			choices = append(choices, kind)
		}
	}
	return cmp.Or(strings.Join(choices, ", "), strings.Join(schema.Type, " or "))
}

package reference

import (
	"cmp"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/kube-openapi/pkg/validation/spec"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/api/openapi"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

var definitions = openapi.GetOpenAPIDefinitions(spec.MustCreateRef)

func TestGeneratedAPIFields(t *testing.T) {
	section := resource("Credential", definitions[v1alpha1.Credential{}.OpenAPIModelName()].Schema) +
		resource("CredentialMint", definitions[v1alpha1.CredentialMint{}.OpenAPIModelName()].Schema) +
		resource("CredentialRevoke", definitions[v1alpha1.CredentialRevoke{}.OpenAPIModelName()].Schema)
	for _, file := range []string{"accountsets", "kmssecrets"} {
		var crd struct {
			Spec struct {
				Names    struct{ Kind string }
				Versions []struct {
					Schema struct{ OpenAPIV3Schema spec.Schema }
				}
			}
		}
		_, text := read(t, "deploy/crds/"+file+".yaml")
		require.NoError(t, yaml.Unmarshal([]byte(text), &crd))
		section += resource(crd.Spec.Names.Kind, crd.Spec.Versions[0].Schema.OpenAPIV3Schema)
	}
	CheckSection(t, "docs/api.md", "fields", section)
}

func resource(kind string, schema spec.Schema) string {
	return "### " + kind + "\n\n" + schema.Description + "\n\n" + Header("Field", "Type", "Description") +
		fieldRows("spec", schema.Properties["spec"]) + fieldRows("status", schema.Properties["status"]) + "\n"
}

// fieldRows renders a field and the fields below it.
func fieldRows(path string, schema spec.Schema) (rows string) {
	description := schema.Description
	if schema.Items != nil {
		path, schema = path+"[]", *schema.Items.Schema
	}
	if name := schema.Ref.String(); name != "" {
		schema = definitions[name].Schema
	}
	if description != "" || len(schema.Properties) == 0 {
		rows = Row(Code(path), cmp.Or(schema.Format, typeOf(schema)), description)
	}
	for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
		rows += fieldRows(path+"."+name, schema.Properties[name])
	}
	return rows
}

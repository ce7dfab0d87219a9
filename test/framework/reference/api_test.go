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

const undocumented = "(no description)"

var definitions = openapi.GetOpenAPIDefinitions(spec.MustCreateRef)

func TestGeneratedAPIFields(t *testing.T) {
	described := describedFields{}
	section := described.resource("Credential", definitions[v1alpha1.Credential{}.OpenAPIModelName()].Schema) +
		described.resource("CredentialMint", definitions[v1alpha1.CredentialMint{}.OpenAPIModelName()].Schema) +
		described.resource("CredentialRevoke", definitions[v1alpha1.CredentialRevoke{}.OpenAPIModelName()].Schema)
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
		section += described.resource(crd.Spec.Names.Kind, crd.Spec.Versions[0].Schema.OpenAPIV3Schema)
	}
	require.NotContains(t, section, undocumented)
	CheckSection(t, "docs/reference/api.md", "fields", section)
}

// describedFields has the kind under which a field with subfields was first rendered, by its path and theirs.
type describedFields map[string]string

func (d describedFields) resource(kind string, schema spec.Schema) string {
	return "### " + kind + "\n\n" + schema.Description + "\n\n" + Header("Field", "Type", "Description") +
		d.rows(kind, "spec", schema.Properties["spec"]) + d.rows(kind, "status", schema.Properties["status"]) + "\n"
}

// rows renders a field and the fields below it.
func (d describedFields) rows(kind, path string, schema spec.Schema) string {
	description := schema.Description
	if schema.Items != nil {
		path, schema = path+"[]", *schema.Items.Schema
	}
	if name := schema.Ref.String(); name != "" {
		schema = definitions[name].Schema
	}
	row := func(text string) string { return Row(Code(path), cmp.Or(schema.Format, typeOf(schema)), text) }
	if len(schema.Properties) == 0 {
		return row(cmp.Or(description, undocumented))
	}
	if path == "status.conditions[]" {
		return row(description + " Each is a standard Kubernetes condition.")
	}
	var below string
	for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
		below += d.rows(kind, path+"."+name, schema.Properties[name])
	}
	if other := d[below]; other != "" && other != kind { // a field whose only child has subfields renders the same rows as that child
		return row(description + " Its fields are as in " + other + ".")
	}
	if d[below] = kind; description == "" {
		return below
	}
	return row(description) + below
}

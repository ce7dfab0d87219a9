package definition_test

import (
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/format"
)

// schema is what the CRD says of the block.
func schema(t *testing.T) map[string]any {
	t.Helper()
	text, err := os.ReadFile("../../deploy/crds/applicationdefinitions.yaml")
	require.NoError(t, err)
	var crd struct {
		Spec struct {
			Versions []struct {
				Schema struct {
					OpenAPIV3Schema map[string]any `json:"openAPIV3Schema"`
				} `json:"schema"`
			} `json:"versions"`
		} `json:"spec"`
	}
	require.NoError(t, yaml.Unmarshal(text, &crd))
	require.Len(t, crd.Spec.Versions, 1)
	return field(t, crd.Spec.Versions[0].Schema.OpenAPIV3Schema, "spec", "credentials")
}

func field(t *testing.T, of map[string]any, path ...string) map[string]any {
	t.Helper()
	for _, name := range path {
		if items, ok := of["items"].(map[string]any); ok {
			of = items
		}
		of, _ = of["properties"].(map[string]any)[name].(map[string]any)
		require.NotNil(t, of, name)
	}
	return of
}

// fields are the names of an object's fields, or of a list's elements.
func fields(of map[string]any) []string {
	if items, ok := of["items"].(map[string]any); ok {
		of = items
	}
	properties, _ := of["properties"].(map[string]any)
	return slices.Sorted(maps.Keys(properties))
}

// understood are the fields that a type of the block is read from.
func understood[T any]() []string {
	var names []string
	for _, f := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "-" && f.IsExported() {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func TestTheCRDHasTheFieldsThatAreUnderstoodAndDescribesThem(t *testing.T) {
	crd := schema(t)
	f := func(want []string, path ...string) {
		t.Helper()
		assert.Equal(t, want, fields(field(t, crd, path...)), path)
	}
	assert.Equal(t, understood[definition.Block](), fields(crd))
	f(understood[definition.Format](), "format")
	f(understood[format.Parameters](), "format", "parameters")
	f(understood[definition.Source](), "accounts")
	f(understood[definition.Status](), "status")
	f(understood[definition.StatusObject](), "status", "object")
	f(understood[definition.Reference](), "format", "webhook")
	f(understood[admissionregistrationv1.WebhookClientConfig](), "format", "webhook", "clientConfig")
	f(understood[admissionregistrationv1.ServiceReference](), "format", "webhook", "clientConfig", "service")
	assert.Equal(t, field(t, crd, "format", "webhook"), field(t, crd, "accounts", "webhook"))
	described(t, "spec.credentials", crd)
}

func described(t *testing.T, path string, of map[string]any) {
	t.Helper()
	assert.NotEmpty(t, of["description"], path)
	if items, ok := of["items"].(map[string]any); ok {
		of = items
	}
	for _, name := range fields(of) {
		described(t, path+"."+name, field(t, of, name))
	}
}

func TestTheCRDSaysThatAFormatWebhookIsInsideTheTrustBoundary(t *testing.T) {
	text, _ := field(t, schema(t), "format", "webhook")["description"].(string)
	assert.Contains(t, text, "sent each new password in plaintext")
	assert.Contains(t, text, "inside the trust boundary")
}

package accountset

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"
)

func TestTypeHasTheFieldsOfTheCRD(t *testing.T) {
	type schema struct{ Properties map[string]schema }
	var crd struct {
		Spec struct {
			Versions []struct {
				Schema struct{ OpenAPIV3Schema schema }
			}
		}
	}
	text, err := os.ReadFile("../../deploy/crds/accountsets.yaml")
	require.NoError(t, err)
	require.NoError(t, yaml.Unmarshal(text, &crd))
	for name, goType := range map[string]reflect.Type{"spec": reflect.TypeFor[Spec](), "status": reflect.TypeFor[Status]()} {
		var fields []string
		for field := range goType.Fields() {
			fields = append(fields, strings.Split(field.Tag.Get("json"), ",")[0])
		}
		declared := crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties[name].Properties
		assert.ElementsMatch(t, slices.Collect(maps.Keys(declared)), fields, name)
	}
}

func TestConversion(t *testing.T) {
	set := New("shop", "orders", "Postgres", "blue")
	t.Run("a new set has only what a user would write", func(t *testing.T) {
		manifest, err := yaml.Marshal(set.Unstructured())
		require.NoError(t, err)
		assert.YAMLEq(t, `{apiVersion: mintlog.github.io/v1alpha1, kind: AccountSet, metadata: {namespace: shop, name: orders},
 spec: {kind: Postgres, users: {blue: {}}}}`, string(manifest))
	})
	t.Run("an invalid status loses no user", func(t *testing.T) {
		object := set.Unstructured()
		object.Object["status"] = map[string]any{"conditions": "invalid"}
		assert.Equal(t, set, FromUnstructured(object))
	})
	t.Run("no users differ from an empty map", func(t *testing.T) {
		users := func(spec map[string]any) map[string]any {
			return FromUnstructured(&unstructured.Unstructured{Object: map[string]any{"spec": spec}}).Spec.Users
		}
		assert.Nil(t, users(map[string]any{}))
		assert.NotNil(t, users(map[string]any{"users": map[string]any{}}))
	})
}

func TestList(t *testing.T) {
	const prefix = "/apis/mintlog.github.io/v1alpha1/"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch strings.TrimPrefix(r.URL.Path, prefix) {
		case "accountsets":
			fmt.Fprint(w, `{"items": [{}, {"status": {"conditions": [{"type": "Ready", "status": "True"}]}},
				{"status": {"conditions": [{"type": "Ready", "status": "Unknown", "message": "mint it"}]}}]}`)
		case "namespaces/denied/accountsets":
			w.WriteHeader(http.StatusForbidden)
		case "namespaces/proxied/accountsets":
			fmt.Fprint(w, "<html>")
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	client := discovery.NewDiscoveryClientForConfigOrDie(&rest.Config{Host: server.URL}).RESTClient()

	t.Run("all namespaces", func(t *testing.T) {
		sets, err := List(t.Context(), client.Get(), "")
		require.NoError(t, err)
		var states []string
		for _, set := range sets {
			reason, notReady := set.NotReady()
			states = append(states, fmt.Sprintf("%t: %s", notReady, reason))
		}
		assert.Equal(t, []string{"true: it has no status yet", "false: ", "true: mint it"}, states)
	})
	t.Run("without the CRD", func(t *testing.T) {
		sets, err := List(t.Context(), client.Get(), "shop")
		assert.NoError(t, err)
		assert.Empty(t, sets)
	})
	t.Run("a failure is not an empty list", func(t *testing.T) {
		_, err := List(t.Context(), client.Get(), "denied")
		assert.True(t, apierrors.IsForbidden(err), err)
		_, err = List(t.Context(), client.Get(), "proxied")
		assert.ErrorContains(t, err, "not a list")
	})
}

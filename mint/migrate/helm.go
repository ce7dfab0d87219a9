package migrate

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
)

// maxRevisionBytes bounds a decompressed revision.
const maxRevisionBytes = 64 << 20

// helmStorage locates the revision of a release that was last deployed successfully.
type helmStorage struct {
	namespace, release string
	revision           int64 // 0: none
}

// A revision is Helm's record of one install or upgrade.
type revision struct {
	Info struct {
		LastDeployed time.Time `json:"last_deployed"`
	} `json:"info"`
	Chart struct {
		Schema    []byte `json:"schema"`
		Templates []struct {
			Data []byte `json:"data"`
		} `json:"templates"`
	} `json:"chart"`
	Values   map[string]any `json:"config"`
	Manifest string         `json:"manifest"`
	Hooks    []struct {
		Manifest string `json:"manifest"`
	} `json:"hooks"`

	secrets map[string]map[string]string // the data of the Secrets in Manifest, by name
}

// readRevision returns nil if Helm does not have the revision.
func (m *Migration) readRevision(ctx context.Context, in helmStorage, number int64) (*revision, error) {
	if number < 1 {
		return nil, nil
	}
	name := fmt.Sprintf("sh.helm.release.v1.%s.v%d", in.release, number)
	secret, err := m.Client.CoreV1().Secrets(in.namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read Helm's Secret %s: %s", name, answer(err))
	}
	r, err := decodeRevision(secret.Data["release"])
	if err != nil { // it may quote a password
		return nil, fmt.Errorf("cannot decode Helm's Secret %s", name)
	}
	return r, nil
}

func decodeRevision(encoded []byte) (*revision, error) {
	reader, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(encoded)))
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(reader, maxRevisionBytes))
	if err != nil {
		return nil, err
	}
	r := &revision{secrets: map[string]map[string]string{}}
	if err := utiljson.Unmarshal(text, r); err != nil {
		return nil, err
	}
	for decoder := utilyaml.NewYAMLToJSONDecoder(strings.NewReader(r.Manifest)); ; {
		var u unstructured.Unstructured
		if err := decoder.Decode(&u.Object); errors.Is(err, io.EOF) {
			return r, nil
		} else if err != nil {
			return nil, err
		}
		if u.GetKind() == "Secret" {
			r.secrets[u.GetName()] = secretData(u.Object)
		}
	}
}

func secretData(secret map[string]any) map[string]string {
	data := map[string]string{}
	encoded, _ := secret["data"].(map[string]any)
	for key, value := range encoded {
		decoded, _ := base64.StdEncoding.DecodeString(fmt.Sprint(value)) // kube-apiserver accepted it
		data[key] = string(decoded)
	}
	plain, _ := secret["stringData"].(map[string]any)
	for key, value := range plain {
		data[key] = fmt.Sprint(value)
	}
	return data
}

// refersTo reports whether a rendered object mentions a name.
func (r *revision) refersTo(name string) bool {
	for _, hook := range r.Hooks {
		if strings.Contains(hook.Manifest, name) {
			return true
		}
	}
	return strings.Contains(r.Manifest, name)
}

// usesValue reports whether a template mentions a top-level value.
func (r *revision) usesValue(name string) bool {
	for _, template := range r.Chart.Templates {
		if bytes.Contains(template.Data, []byte(name)) {
			return true
		}
	}
	return false
}

// requires reports whether the chart's schema plainly requires a value. It follows no references or combinators; what it
// misses makes the upgrade fail, and the value is restored then.
func (r *revision) requires(path []string) bool {
	var schema map[string]any
	if utiljson.Unmarshal(r.Chart.Schema, &schema) != nil {
		return false
	}
	for _, name := range path[:len(path)-1] {
		child, found, _ := unstructured.NestedFieldNoCopy(schema, "properties", name)
		if !found {
			child = schema["additionalProperties"]
		}
		schema, _ = child.(map[string]any)
	}
	required, _, _ := unstructured.NestedStringSlice(schema, "required")
	return slices.Contains(required, path[len(path)-1])
}

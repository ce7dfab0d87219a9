package admin

import (
	"errors"
	"fmt"
	"io"
	"os"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/informers"
)

// ReadDefinitions returns the ApplicationDefinitions of a file ("-" for stdin), including those in lists.
func ReadDefinitions(stdin io.Reader, path string) (definitions []*unstructured.Unstructured, unreadable []Unreadable) {
	var collect func(runtime.Object) error
	collect = func(o runtime.Object) error {
		u := o.(*unstructured.Unstructured)
		if u.IsList() {
			return u.EachListItem(collect)
		}
		if kind := u.GroupVersionKind(); kind.Kind == "ApplicationDefinition" && kind.Group == informers.DefinitionResource.Group {
			definitions = append(definitions, u)
		}
		return nil
	}
	if err := read(stdin, path, func(d Document) {
		if d.Err == nil {
			d.Err = collect(&unstructured.Unstructured{Object: d.Object})
		}
		if d.Err != nil {
			unreadable = append(unreadable, Unreadable{path, fmt.Sprintf("document %d: %v", d.Number, d.Err)})
		}
	}); err != nil {
		unreadable = append(unreadable, Unreadable{path, err.Error()})
	}
	return definitions, unreadable
}

// ReadValues returns an application's values from a file ("-" for stdin).
func ReadValues(stdin io.Reader, path string) (map[string]any, error) {
	var d Document
	count := 0
	if err := read(stdin, path, func(next Document) { d, count = next, count+1 }); err != nil {
		return nil, err
	}
	if count > 1 {
		return nil, errors.New("must contain one YAML document")
	}
	if kind, _ := d.Object["kind"].(string); kind != "" && d.Object["apiVersion"] != nil {
		field := "spec"
		if kind == "HelmRelease" {
			field = "spec.values"
		}
		return nil, fmt.Errorf("must contain only the %s of the %s, not the whole object", field, printable.Name(kind))
	}
	return d.Object, d.Err
}

func read(stdin io.Reader, path string, each func(Document)) error {
	if path == "-" {
		return ReadYAML(stdin, each)
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return ReadYAML(file, each)
}

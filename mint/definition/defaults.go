package definition

import (
	"maps"

	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// defaults is the part of a JSON schema that leads to a default. A nil *defaults has none.
type defaults struct {
	value      any
	properties map[string]*defaults // a nil entry keeps additional from applying to that property
	additional *defaults
	items      *defaults
}

// WithDefaults returns the block with the defaults of the kind's openAPISchema, which then apply to every source. A
// schema that is not valid JSON has no defaults; ParseSchema reports it.
func (b Block) WithDefaults(openAPISchema string) Block {
	var schema map[string]any
	if utiljson.Unmarshal([]byte(openAPISchema), &schema) == nil { // keeps integers as int64, like the values
		b.defaults = readDefaults(schema)
	}
	return b
}

// Defaulted returns the values with the schema's defaults for absent fields. An explicit null stays, because Helm treats
// it as removing the default. The argument is not modified, and the result shares memory with it and with the block.
func (b Block) Defaulted(values map[string]any) map[string]any {
	return b.defaults.apply(values).(map[string]any)
}

func readDefaults(raw any) *defaults {
	schema, ok := raw.(map[string]any)
	if !ok {
		return nil
	}
	d := &defaults{
		value: schema["default"], properties: map[string]*defaults{},
		additional: readDefaults(schema["additionalProperties"]), items: readDefaults(schema["items"]),
	}
	properties, _ := schema["properties"].(map[string]any)
	for name, property := range properties {
		if child := readDefaults(property); child != nil || d.additional != nil {
			d.properties[name] = child
		}
	}
	if d.value == nil && d.additional == nil && d.items == nil && len(d.properties) == 0 {
		return nil
	}
	return d
}

func (d *defaults) apply(value any) any {
	if d == nil {
		return value
	}
	switch value := value.(type) {
	case []any:
		list := make([]any, len(value))
		for i, item := range value {
			list[i] = d.items.apply(item)
		}
		return list
	case map[string]any:
		object := make(map[string]any, len(value))
		for name, property := range d.properties {
			if property != nil && property.value != nil {
				object[name] = property.value
			}
		}
		maps.Copy(object, value)
		for name, field := range object {
			property, declared := d.properties[name]
			if !declared {
				property = d.additional
			}
			object[name] = property.apply(field)
		}
		return object
	}
	return value
}

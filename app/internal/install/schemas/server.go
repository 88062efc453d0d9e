package schemas

import (
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/chant-bot/chant/app/config"
)

// node is the part of JSON Schema that the server's settings need.
type node struct {
	Dialect     string           `json:"$schema,omitempty"`
	Title       string           `json:"title,omitempty"`
	Description string           `json:"description,omitempty"`
	Type        []string         `json:"type"`
	Pattern     string           `json:"pattern,omitempty"`
	Items       *node            `json:"items,omitempty"`
	Properties  map[string]*node `json:"properties,omitempty"`
	Values      map[string]*node `json:"patternProperties,omitempty"`
	Open        *bool            `json:"additionalProperties,omitempty"`
}

// server derives the schema of chant.yaml from its struct. Nothing is required, since any setting
// may come from the environment.
func server() ([]byte, error) {
	root, err := nodeOf(reflect.TypeFor[config.Config]())
	if err != nil {
		return nil, err
	}
	root.Dialect, root.Title = "http://json-schema.org/draft-07/schema#", "chant.yaml"
	root.Properties["$schema"] = &node{Type: []string{"string"}, Description: "Path or URL of this schema, for editors."}
	text, err := json.MarshalIndent(root, "", "  ")
	return append(text, '\n'), err
}

func nodeOf(t reflect.Type) (*node, error) {
	switch kind := t.Kind(); {
	case t == reflect.TypeFor[config.Secret]():
		return &node{Type: []string{"string", "number", "boolean"}}, nil
	case t == reflect.TypeFor[config.Duration]():
		return &node{Type: []string{"string", "integer"}, Pattern: `^(0|([0-9.]+(ns|us|µs|ms|s|m|h))+)$`}, nil
	case kind == reflect.String:
		return &node{Type: []string{"string"}}, nil
	case kind == reflect.Bool:
		return &node{Type: []string{"boolean"}}, nil
	case kind == reflect.Int || kind == reflect.Int64:
		return &node{Type: []string{"integer"}}, nil
	case kind == reflect.Slice:
		items, err := nodeOf(t.Elem())
		return &node{Type: []string{"array"}, Items: items}, err
	case kind == reflect.Map:
		values, err := nodeOf(t.Elem())
		return &node{Type: []string{"object"}, Values: map[string]*node{"": values}}, err
	case kind != reflect.Struct:
		return nil, fmt.Errorf("a setting of type %s has no schema", t)
	}
	object := &node{Type: []string{"object"}, Properties: map[string]*node{}, Open: new(false)}
	for f := range t.Fields() {
		if !f.IsExported() {
			continue
		}
		property, err := nodeOf(f.Type)
		if err != nil {
			return nil, err
		}
		property.Description = f.Tag.Get("help")
		object.Properties[f.Tag.Get("yaml")] = property
	}
	return object, nil
}

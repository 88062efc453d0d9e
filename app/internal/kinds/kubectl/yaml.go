package kubectl

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
)

// document is one YAML or JSON document, or one item of a List.
type document struct {
	digest.Value
	position string
}

// quotedValue matches where a YAML error quotes a value, which may be a secret.
var quotedValue = regexp.MustCompile("(?s) `.*`| '[^']{2,}' referenced")

// parseDocuments reads YAML or JSON. It skips empty documents and expands Lists.
func parseDocuments(name string, data []byte) ([]document, error) {
	data = declare.UTF8(data)
	if v, err := digest.Decode(data); err == nil {
		return expand(v, name), nil
	}
	var docs []document
	var size declare.Expansion
	for decoder := yaml.NewDecoder(bytes.NewReader(data)); ; {
		var node yaml.Node
		var v digest.Value
		err := decoder.Decode(&node)
		if errors.Is(err, io.EOF) {
			return docs, nil
		}
		if err == nil {
			if err := size.Add(&node); err != nil {
				return nil, userError("%s: %v; use fewer aliases", name, err)
			}
			v, err = nodeValue(&node)
		}
		if err != nil {
			return nil, yamlError(name, data, err)
		}
		docs = append(docs, expand(v, fmt.Sprintf("%s:%d", name, node.Content[0].Line))...)
	}
}

// yamlError turns an error of the YAML library into one for users, with its position and advice, and without quoted
// values.
func yamlError(name string, data []byte, err error) error {
	problem := strings.Join(strings.Fields(quotedValue.ReplaceAllString(err.Error(), "")), " ")
	m := yamlProblem.FindStringSubmatch(problem)
	if m[1] != "" {
		name += ":" + m[1]
	}
	return userError("%s: %s; %s", name, m[2], yamlAdvice(m[2], data))
}

var yamlProblem = regexp.MustCompile(`^(?:yaml: )?(?:unmarshal errors: )?(?:line (\d+): )?(.*)`)

func yamlAdvice(problem string, data []byte) string {
	const template = "if this is a template, render it first"
	switch hint := declare.YAMLHint(data); {
	case strings.Contains(problem, "already defined"):
		return `remove one of them, or add the missing "---" between objects or "-" before a list item`
	case strings.Contains(problem, "unknown anchor"):
		return `quote a value that starts with "*", or define its anchor first`
	case strings.Contains(problem, "cannot decode"), strings.Contains(problem, "unsupported value"):
		return "quote the value, and remove its tag if it has one"
	case problem == errComplexKey.Error():
		return template
	case hint != "":
		return hint
	case bytes.Contains(data, []byte("{{")):
		return template + "; otherwise check the indentation, quotes and brackets"
	}
	return `check the indentation, quotes and brackets, and quote values that contain ": " or start with a symbol`
}

var errComplexKey = errors.New("a key must be a string")

func expand(v digest.Value, position string) []document {
	if v.IsNull() {
		return nil
	}
	if !strings.HasSuffix(text(v, "kind"), "List") || v.Get("items").IsAbsent() {
		return []document{{v, position}}
	}
	var docs []document
	for _, item := range items(v.Get("items")) {
		if item.Get("kind").IsAbsent() { // items of a typed list may leave it out
			item = with(item, fields{"apiVersion": v.Get("apiVersion"), "kind": digest.StringOf(strings.TrimSuffix(text(v, "kind"), "List"))})
		}
		docs = append(docs, expand(item, position)...)
	}
	return docs
}

func nodeValue(node *yaml.Node) (digest.Value, error) {
	if err := retag(node); err != nil {
		return digest.Value{}, err
	}
	var tree any
	if err := node.Decode(&tree); err != nil {
		return digest.Value{}, err
	}
	data, err := json.Marshal(tree)
	if err != nil {
		return digest.Value{}, err
	}
	return digest.Decode(data)
}

// retag types scalars as Kubernetes does: keys and dates are strings, yes and no are booleans.
func retag(n *yaml.Node) error {
	for i, child := range n.Content {
		var truth bool
		switch isKey := n.Kind == yaml.MappingNode && i%2 == 0; {
		case isKey && len(child.Content) > 0:
			return fmt.Errorf("line %d: %w", child.Line, errComplexKey)
		case child.Kind != yaml.ScalarNode:
			if n.Kind != yaml.DocumentNode && child.Kind == yaml.MappingNode {
				dropOverridden(child)
			}
			if err := retag(child); err != nil {
				return err
			}
		case isKey && child.Tag != "!!merge", child.Tag == "!!timestamp":
			child.Tag = "!!str"
		case child.Tag == "!!str" && child.Style == 0 && child.Decode(&truth) == nil:
			child.Tag, child.Value = "!!bool", fmt.Sprint(truth)
		}
	}
	return nil
}

// dropOverridden lets the last of a repeated key win, as in kubectl. Charts often repeat a label.
// A repeated block remains an error, because it usually means a missing "---" or "-".
func dropOverridden(mapping *yaml.Node) {
	seen := map[string]bool{}
	for i := len(mapping.Content) - 2; i >= 0; i -= 2 {
		key := mapping.Content[i].Value
		if seen[key] && mapping.Content[i+1].Kind == yaml.ScalarNode {
			mapping.Content = slices.Delete(mapping.Content, i, i+2)
		}
		seen[key] = true
	}
}

type fields = map[string]digest.Value

// with returns a copy of an object with fields replaced. An absent value removes its field.
func with(v digest.Value, replace fields) digest.Value {
	all := fields{}
	for i, key := range v.Keys() {
		all[key] = v.At(i)
	}
	maps.Copy(all, replace)
	return digest.ObjectOf(all)
}

// text returns the string at a path, or "".
func text(v digest.Value, path ...string) string {
	for _, key := range path {
		v = v.Get(key)
	}
	s, _ := v.Text()
	return s
}

// items returns the elements of an array or the values of an object.
func items(v digest.Value) []digest.Value {
	all := make([]digest.Value, v.Len())
	for i := range all {
		all[i] = v.At(i)
	}
	return all
}

// scalars returns the strings and numbers in a value.
func scalars(v digest.Value) []string {
	if s, ok := v.NumberText(); ok {
		return []string{s}
	}
	if s, ok := v.Text(); ok {
		return []string{s}
	}
	var all []string
	for _, item := range items(v) {
		all = append(all, scalars(item)...)
	}
	return all
}

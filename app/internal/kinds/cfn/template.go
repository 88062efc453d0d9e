package cfn

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
)

const (
	parametersKey = "Parameters"
	conditionsKey = "Conditions"
	resourcesKey  = "Resources"
	outputsKey    = "Outputs"
	propertiesKey = "Properties"
)

// template is a template in its JSON form. Scalars are strings, as CloudFormation treats them.
type template struct {
	value

	typed         value // with its numbers and booleans, for copies that the service reads
	file          string
	written, body string               // as in the file, and as it is sent
	duplicate     *yaml.Node           // a repeated key
	children      map[string]*template // by logical ID
	// These count towards limits.
	nodes, included, descendants int
}

func parseTemplate(file string, data []byte) (*template, error) {
	data = declare.UTF8(data)
	t := &template{file: file, written: string(data), body: string(data)}
	if v, err := digest.Decode(data); err == nil {
		t.value, t.typed = stringScalars(v), v
		return t, nil
	}
	var doc yaml.Node
	err := yaml.Unmarshal(data, &doc)
	if err == nil && len(doc.Content) > 0 {
		t.typed, err = t.convert(doc.Content[0], 0)
		t.value = stringScalars(t.typed)
	}
	if err != nil {
		at := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "yaml:"), " line ")
		return nil, userError("%s:%s; correct the template's syntax", file, at)
	}
	if err := new(declare.Expansion).Add(&doc); err != nil {
		return nil, userError("%s: %v; use fewer aliases", file, err)
	}
	return t, nil
}

func (t *template) rewrite(typed value) {
	t.typed = typed
	t.value = stringScalars(typed)
	t.body = typed.String()
}

func stringScalars(v value) value {
	if v.Kind() == digest.Bool || v.Kind() == digest.Number {
		return digest.StringOf(v.String())
	}
	return mapChildren(v, stringScalars)
}

func (t *template) convert(n *yaml.Node, depth int) (v value, err error) {
	if t.nodes++; t.nodes > maxUpload || depth > 200 {
		return v, errors.New(" its aliases or nesting expand too far")
	}
	if n.Alias != nil {
		return t.convert(n.Alias, depth+1)
	}
	children := make([]value, len(n.Content))
	for i, child := range n.Content {
		if children[i], err = t.convert(child, depth+1); err != nil {
			return v, err
		}
	}
	var truth bool
	number, notNumber := digest.NumberOf(n.Value)
	switch {
	case n.Kind == yaml.SequenceNode:
		v = digest.ArrayOf(children...)
	case n.Kind == yaml.MappingNode:
		v, err = t.mapping(n, children)
	case n.Tag == "!!null":
		v = digest.NullValue()
	case n.Style == 0 && len(n.Value) > 1 && n.Decode(&truth) == nil: // YAML 1.1, where yes is true
		v = digest.BoolOf(truth)
	case n.Style == 0 && notNumber == nil:
		v = number
	default:
		v = digest.StringOf(n.Value)
	}
	switch name := strings.TrimPrefix(n.Tag, "!"); {
	case name == fnRef || name == fnCondition:
		v = call(name, v)
	case name != "" && name[0] != '!':
		v = call("Fn::"+name, v)
	}
	return v, err
}

func (t *template) mapping(n *yaml.Node, children []value) (value, error) {
	all := fields{}
	var merged []value
	for i := 0; i < len(children); i += 2 {
		switch key, v := n.Content[i], children[i+1]; {
		case key.Kind != yaml.ScalarNode:
			return v, fmt.Errorf("%d: a key must be a string, and {{...}} needs quotes", key.Line)
		case key.Tag == "!!merge" && v.Kind() == digest.Array:
			merged = append(merged, items(v)...)
		case key.Tag == "!!merge":
			merged = append(merged, v)
		default:
			if !all[key.Value].IsAbsent() {
				t.duplicate = key
			}
			all[key.Value] = v
		}
	}
	for _, defaults := range merged {
		for key, v := range fieldsOf(defaults) {
			if all[key].IsAbsent() {
				all[key] = v
			}
		}
	}
	return digest.ObjectOf(all), nil
}

// at returns "file:line" for a path of keys or words. It searches the text for each after the one before, and skips those
// that it does not find.
func (t *template) at(words ...string) string {
	offset := 0
	for _, word := range words {
		word = regexp.QuoteMeta(strings.ToValidUTF8(word, ""))
		for _, pattern := range []string{`(?m)^["']?` + word + `["']?\s*:`, `\b` + word + `["']? *:[^:]`, `\b` + word + `\b`} {
			if found := regexp.MustCompile(pattern).FindStringIndex(t.written[offset:]); found != nil {
				offset += found[0]
				break
			}
		}
	}
	return fmt.Sprintf("%s:%d", t.file, 1+strings.Count(t.written[:offset], "\n"))
}

var lastWord = regexp.MustCompile(`\w*$`)

// atImport is at for an import. A computed name usually ends with a word that the template has.
func (t *template) atImport(name string) string {
	if strings.Contains(t.written, name) {
		return t.at(name)
	}
	return t.at("ImportValue", lastWord.FindString(name))
}

func (t *template) parameters() value { return t.Get(parametersKey) }

func (t *template) transforms() []value {
	v := t.Get("Transform")
	if v.Kind() == digest.Array || v.IsNull() {
		return items(v)
	}
	return []value{v}
}

// inlinesParameters reports whether a transform replaces references by their values.
func (t *template) inlinesParameters() bool {
	return slices.ContainsFunc(t.transforms(), digest.StringOf("AWS::LanguageExtensions").Equal)
}

func typeOf(v value) string { return text(v.Get("Type")) }

func isList(parameter value) bool { return strings.Contains(typeOf(parameter), "List") }

func isSSM(parameter value) bool {
	return strings.HasPrefix(typeOf(parameter), "AWS::SSM::Parameter::Value")
}

func exportOf(output value) value { return output.Get("Export").Get("Name") }

func (t *template) noEcho() []string {
	return slices.DeleteFunc(slices.Clone(t.parameters().Keys()), func(name string) bool { return !isTrue(t.parameters().Get(name).Get("NoEcho")) })
}

// parameterValues returns the text of each parameter that has an input or a default.
func (t *template) parameterValues(inputs fields) map[string]string {
	values := map[string]string{}
	for name, declared := range fieldsOf(t.parameters()) {
		v := inputs[name]
		if v.IsNull() {
			v = declared.Get("Default")
		}
		if v.Kind() == digest.Array && isList(declared) {
			v = join(",", items(stringScalars(v)))
		}
		if !v.IsNull() {
			values[name] = literal(v)
		}
	}
	return values
}

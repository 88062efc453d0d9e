package declare

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/project"
)

// parseYAML reads one YAML document that has only JSON's types. Aliases expand within bounds; duplicate keys, custom tags
// and a second document are refused. listed relaxes this for ParseList.
func parseYAML(data []byte, file string, listed bool) (*project.Node, error) {
	dec := yaml.NewDecoder(bytes.NewReader(data))
	var doc yaml.Node
	if err := dec.Decode(&doc); err != nil {
		if errors.Is(err, io.EOF) {
			return nil, unparseable(file, 1, "", "is empty")
		}
		return nil, yamlFault(file, data, err)
	}
	var second yaml.Node
	if err := dec.Decode(&second); err == nil {
		return nil, unparseable(file, second.Line, "use one document per file", "a second document begins")
	} else if !errors.Is(err, io.EOF) {
		return nil, yamlFault(file, data, err)
	}
	if len(doc.Content) != 1 {
		return nil, unparseable(file, 1, "", "is empty")
	}
	c := &converter{file: file, listed: listed, open: map[*yaml.Node]bool{}}
	n, err := c.node(doc.Content[0], 0)
	if err != nil {
		return nil, err
	}
	if err := new(Expansion).Add(&doc); err != nil {
		return nil, unparseable(file, 0, "use fewer aliases", "%s", err)
	}
	return n, nil
}

var yamlLine = regexp.MustCompile(`^yaml: (?:line ([0-9]+): )?(?s:(.*))$`)

// YAMLHint names the first invisible or pasted character that may explain a syntax error.
// It returns "" if there is none, and never quotes the file.
func YAMLHint(data []byte) string {
	for i, line := range strings.Split(string(data), "\n") {
		switch line = strings.TrimLeft(line, " "); {
		case strings.HasPrefix(line, "\t"):
			return fmt.Sprintf("line %d is indented with a tab; use spaces", i+1)
		case strings.HasPrefix(line, "\u00a0") || strings.Contains(line, ":\u00a0"):
			return fmt.Sprintf("line %d has a no-break space; use a plain one", i+1)
		case strings.HasPrefix(line, "```"):
			return fmt.Sprintf("line %d is a Markdown fence; remove it", i+1)
		}
	}
	return ""
}

func yamlFault(file string, data []byte, err error) error {
	m := yamlLine.FindStringSubmatch(err.Error())
	if m == nil {
		return unparseable(file, 0, "", "%s", err)
	}
	line, _ := strconv.Atoi(m[1]) // 0 when the decoder gives none
	return unparseable(file, line, YAMLHint(data), "%s", strings.ReplaceAll(m[2], "\n", " "))
}

type converter struct {
	file   string
	listed bool // see ParseList
	nodes  int
	open   map[*yaml.Node]bool // aliases being expanded
}

func (c *converter) node(y *yaml.Node, depth int) (*project.Node, error) {
	if c.nodes++; c.nodes > maxNodes {
		return nil, unparseable(c.file, y.Line, "split the file", "has more than %d values, aliases expanded", maxNodes)
	}
	if depth > maxDepth {
		return nil, unparseable(c.file, y.Line, "", "is nested deeper than %d levels", maxDepth)
	}
	n := &project.Node{File: c.file, Line: y.Line, Column: y.Column}
	switch y.Kind {
	case yaml.AliasNode:
		return c.alias(y, depth)
	case yaml.ScalarNode:
		return n, c.scalar(n, y)
	case yaml.SequenceNode:
		n.Kind = project.Array
		if y.ShortTag() != "!!seq" {
			return nil, c.tag(y)
		}
		for _, item := range y.Content {
			v, err := c.node(item, depth+1)
			if err != nil {
				return nil, err
			}
			n.Items = append(n.Items, v)
		}
		return n, nil
	case yaml.MappingNode:
		n.Kind = project.Object
		if y.ShortTag() != "!!map" {
			return nil, c.tag(y)
		}
		return n, c.mapping(n, y, depth)
	}
	return nil, unparseable(c.file, y.Line, "", "is not a JSON value")
}

func (c *converter) alias(y *yaml.Node, depth int) (*project.Node, error) {
	if y.Alias == nil || c.open[y.Alias] {
		return nil, unparseable(c.file, y.Line, "write the value out", "alias *%s contains itself", y.Value)
	}
	c.open[y.Alias] = true
	defer delete(c.open, y.Alias)
	return c.node(y.Alias, depth)
}

func (c *converter) mapping(n *project.Node, y *yaml.Node, depth int) error {
	lines := map[string]int{}
	for i := 0; i+1 < len(y.Content); i += 2 {
		key := y.Content[i]
		if c.listed && key.Alias != nil {
			key = key.Alias
		}
		switch {
		case key.ShortTag() == "!!merge" && c.listed:
			if err := c.merge(n, y.Content[i+1], depth); err != nil {
				return err
			}
			continue
		case key.ShortTag() == "!!merge":
			return unparseable(c.file, key.Line, "write the fields out", "merge keys (<<) are not supported")
		case key.Kind != yaml.ScalarNode || key.ShortTag() != "!!str" && !c.listed:
			return unparseable(c.file, key.Line, "put the key in quotes", "a key must be a string")
		}
		if len(key.Value) > maxKey {
			return unparseable(c.file, key.Line, "", "a key is longer than %d bytes", maxKey)
		}
		if first, dup := lines[key.Value]; dup {
			return unparseable(c.file, key.Line, "remove one of them", "key %q appears twice, first on line %d", key.Value, first)
		}
		lines[key.Value] = key.Line
		v, err := c.node(y.Content[i+1], depth+1)
		if err != nil {
			return err
		}
		n.Fields = append(n.Fields, project.Field{Name: key.Value, Line: key.Line, Value: v})
	}
	if len(n.Fields) > len(lines) {
		n.Fields = lastOfEach(n.Fields)
	}
	return nil
}

// merge appends the fields of a merge key's value. Of a list of mappings, the first wins.
func (c *converter) merge(n *project.Node, y *yaml.Node, depth int) error {
	value, err := c.node(y, depth+1)
	if err != nil {
		return err
	}
	sources := []*project.Node{value}
	if value.Kind == project.Array {
		sources = value.Items
	}
	for _, source := range slices.Backward(sources) {
		if source.Kind != project.Object {
			return unparseable(c.file, y.Line, "name a mapping, as in <<: *defaults", "cannot merge %s", source.Kind)
		}
		n.Fields = append(n.Fields, source.Fields...)
	}
	return nil
}

// lastOfEach lets a later field win, merged or not, as Terraform's yamldecode does.
func lastOfEach(fields []project.Field) (unique []project.Field) {
	at := map[string]int{}
	for _, f := range fields {
		if i, seen := at[f.Name]; seen {
			unique[i] = f
			continue
		}
		at[f.Name] = len(unique)
		unique = append(unique, f)
	}
	return unique
}

func (c *converter) scalar(n *project.Node, y *yaml.Node) error {
	n.Text = y.Value
	switch y.ShortTag() {
	case "!!str", "!!timestamp": // a bare date is the text it is
		n.Kind = project.String
	case "!!null":
		n.Kind, n.Text, n.Blank = project.Null, "", y.Value == ""
	case "!!bool":
		n.Kind, n.Text = project.Bool, ""
		n.Bool = strings.EqualFold(y.Value, "true")
	case "!!int", "!!float":
		// A number must mean the same in JSON: 0o17, 1_000 and .inf do not.
		switch {
		case json.Valid([]byte(y.Value)):
			n.Kind = project.Number
		case c.listed: // an account ID keeps its leading zero
			n.Kind = project.String
		default:
			return unparseable(c.file, y.Line, "write it as JSON would, or in quotes", "%q is not a JSON number", y.Value)
		}
	case "!!binary":
		n.Kind = project.String
		if !c.listed {
			return c.tag(y)
		}
	default:
		return c.tag(y)
	}
	return nil
}

func (c *converter) tag(y *yaml.Node) error {
	return unparseable(c.file, y.Line, "remove the tag", "tag %s is not supported", y.ShortTag())
}

// Package looseyaml reads the YAML files of other tools, which allow more than a declaration
// does: merge keys, custom tags, repeated keys and a header document.
package looseyaml

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// Limits on a file with its aliases expanded.
const (
	maxNodes = 2_000_000
	maxDepth = 100
	maxKeys  = 10_000 // of one mapping, since they are compared in pairs
)

// Parse returns the last mapping of a file, with aliases and merge keys expanded. Every
// scalar but null is a String. The Text of a list is its tag.
func Parse(data []byte, file string) (*project.Node, error) {
	data = declare.UTF8(data)
	top := &project.Node{File: file, Kind: project.Object}
	for dec := yaml.NewDecoder(bytes.NewReader(data)); ; {
		var doc yaml.Node
		if err := dec.Decode(&doc); errors.Is(err, io.EOF) {
			return top, nil
		} else if err != nil {
			return nil, project.Problems{{File: file, Message: err.Error(), Next: declare.YAMLHint(data)}}
		}
		c := converter{file: file}
		switch n := c.node(doc.Content[0], 0); {
		case c.count > maxNodes:
			return nil, fmt.Errorf("%s: it has too many keys, or its aliases expand to too many values", file)
		case n.Kind == project.Object:
			top = n
		case n.Kind != project.Null:
			return nil, fmt.Errorf("%s: must be a mapping, not %s", file, n.Kind)
		}
	}
}

type converter struct {
	file  string
	count int
}

func (c *converter) node(y *yaml.Node, depth int) *project.Node {
	n := &project.Node{File: c.file, Line: y.Line}
	if c.count++; c.count > maxNodes || depth > maxDepth || y.Kind == yaml.MappingNode && len(y.Content) > 2*maxKeys {
		c.count = maxNodes + 1
		return n
	}
	switch {
	case y.Kind == yaml.AliasNode:
		return c.node(y.Alias, depth+1)
	case y.Kind == yaml.SequenceNode:
		n.Kind, n.Text = project.Array, y.Tag
		for _, item := range y.Content {
			n.Items = append(n.Items, c.node(item, depth+1))
		}
	case y.Kind == yaml.MappingNode:
		n.Kind = project.Object
		var merged []*project.Node
		for pair := range slices.Chunk(y.Content, 2) {
			if value := c.node(pair[1], depth+1); pair[0].ShortTag() == "!!merge" {
				merged = append(merged, List(value)...)
			} else {
				n.Fields = slices.DeleteFunc(n.Fields, func(f project.Field) bool { return f.Name == pair[0].Value })
				n.Fields = append(n.Fields, project.Field{Name: pair[0].Value, Line: pair[0].Line, Value: value})
			}
		}
		for _, from := range merged {
			Inherit(n, from)
		}
	case y.ShortTag() == "!!bool":
		n.Kind, n.Text = project.String, strings.ToLower(y.Value)
	case y.ShortTag() != "!!null":
		n.Kind, n.Text = project.String, y.Value
	}
	return n
}

// Inherit gives n the fields of from that it lacks.
func Inherit(n, from *project.Node) {
	for _, f := range Fields(from) {
		if n.Get(f.Name) == nil {
			n.Fields = append(n.Fields, f)
		}
	}
}

// Fields returns the fields of a mapping. n may be nil, here and below.
func Fields(n *project.Node) []project.Field {
	if n == nil {
		return nil
	}
	return n.Fields
}

// List returns the items of a list. Any other value is a list of one.
func List(n *project.Node) []*project.Node {
	switch {
	case n == nil || n.Kind == project.Null:
		return nil
	case n.Kind == project.Array:
		return n.Items
	}
	return []*project.Node{n}
}

// Text returns the text of a scalar.
func Text(n *project.Node) string {
	if n == nil || n.Kind != project.String {
		return ""
	}
	return n.Text
}

// Texts returns every scalar at or below n.
func Texts(n *project.Node) []string {
	if n == nil {
		return nil
	}
	var all []string
	if n.Kind == project.String {
		all = append(all, n.Text)
	}
	for _, item := range n.Items {
		all = append(all, Texts(item)...)
	}
	for _, f := range n.Fields {
		all = append(all, Texts(f.Value)...)
	}
	return all
}

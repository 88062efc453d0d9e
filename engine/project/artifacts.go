package project

import (
	"slices"
	"strings"
)

// The step kinds of a built artifact.
const (
	ZipPackage      = "zip-package"
	PublishArtifact = "publish-artifact"
)

// WithArtifacts returns the component as it runs. A zip-package step becomes the field "package"
// of the publish-artifact step that uploads it, so that one plan shows both. A reference to a
// published artifact becomes a read of the output "publish".
func (c *Component) WithArtifacts() (*Component, error) {
	a := artifacts{Component: c, packages: map[*Node]*Node{}, dropped: map[*Node]bool{}}
	for i, step := range c.Steps() {
		if step.Kind == PublishArtifact {
			a.phase = c.PhaseOf(i)
			if zip := c.packageOf(i); zip != nil {
				a.packages[step.Input], a.dropped[zip] = zip, true
			}
		}
	}
	if len(a.packages) == 0 && !slices.ContainsFunc(c.refs, func(r Read) bool { return r.Source == FromPublish }) {
		return c, nil
	}
	out, err := ParseComponent(a.rewrite(c.Node))
	if err == nil {
		out.Node = c.Node
	}
	return out, err
}

// packageOf returns the earlier zip-package step that a publish step's "from" names, or nil.
func (c *Component) packageOf(publish int) *Node {
	steps := c.Steps()
	name := func(n *Node) string {
		if n == nil {
			return ""
		}
		return strings.TrimPrefix(n.Text, "archive:")
	}
	from := name(steps[publish].Input.Get("from"))
	for _, step := range slices.Backward(steps[:publish]) {
		if step.Kind == ZipPackage && from != "" && name(step.Input.Get("into")) == from {
			return step.Input
		}
	}
	return nil
}

type artifacts struct {
	*Component

	phase    string          // of the last publish step
	packages map[*Node]*Node // by publish step
	dropped  map[*Node]bool
}

func (a artifacts) rewrite(n *Node) *Node {
	if read, ok, _ := textReference(n.Text); n.Kind == String && ok && read.Source == FromPublish {
		return a.reference(*n, read)
	}
	out := *n
	out.Items, out.Fields = nil, nil
	for _, item := range n.Items {
		kept, steps := a.rewrite(item), item.Get("steps")
		emptied := steps != nil && len(steps.Items) > 0 && len(kept.Get("steps").Items) == 0
		if !a.dropped[item] && !emptied {
			out.Items = append(out.Items, kept)
		}
	}
	for _, f := range n.Fields {
		out.Fields = append(out.Fields, Field{f.Name, f.Line, a.rewrite(f.Value)})
	}
	if zip := a.packages[n]; zip != nil {
		out.Fields = append(out.Fields, Field{"package", zip.Line, zip})
	}
	return &out
}

func (a artifacts) reference(at Node, read Read) *Node {
	text := func(s string) *Node { n := at; n.Text = s; return &n }
	object := func(fields ...Field) *Node { n := at; n.Kind, n.Text, n.Fields = Object, "", fields; return &n }
	switch {
	case read.Component != a.Name:
		return object(Field{"stackOutput", at.Line, object(Field{"stack", at.Line, text(read.Component)}, Field{"name", at.Line, text("publish." + read.Output)})})
	case a.phase != "":
		return text("@" + a.phase + ".outputs.publish." + read.Output)
	}
	return &at
}

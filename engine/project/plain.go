package project

import (
	"fmt"
	"maps"
	"path"
	"slices"
)

// addPlainComponents gives each root that no step names a component of its own.
func (p *Project) addPlainComponents() {
	claims := p.Claims()
	p.Components = slices.Clip(p.Components)
	for _, name := range slices.Sorted(maps.Keys(p.Roots)) {
		if root := p.Roots[name]; claims[name] == "" {
			// A name that does not fit a component is reported by plainProblems.
			if c, err := ParseComponent(plainComponent(root)); err == nil {
				c.Plain, root.Plain = true, true
				p.Components, p.Roots[name] = append(p.Components, c), root
			}
		}
	}
}

// plainComponent is the file that a plain root saves its author from writing.
func plainComponent(root Root) *Node {
	text := func(s string) *Node { return &Node{File: root.File, Line: root.Line, Kind: String, Text: s} }
	list := func(items ...*Node) *Node { return &Node{File: root.File, Line: root.Line, Kind: Array, Items: items} }
	object := func(fields ...Field) *Node {
		return &Node{File: root.File, Line: root.Line, Kind: Object, Fields: fields}
	}
	field := func(name string, value *Node) Field { return Field{Name: name, Line: root.Line, Value: value} }
	dependsOn := list()
	for _, name := range root.DependsOn {
		dependsOn.Items = append(dependsOn.Items, text(name))
	}
	step := object(field("kind", text(TerraformApply)), field("root", text(root.Name)))
	phase := object(field("phase", text("Apply")), field("steps", list(step)))
	return object(field("name", text(root.Name)), field("dependsOn", dependsOn), field("deploy", list(phase)))
}

// plainProblems refuses a root that cannot be plain, and a dependsOn that would have no effect.
func (p Project) plainProblems() (ps Problems) {
	if p.Config == nil || p.Config.Terraform == nil {
		return nil
	}
	claims := p.Claims()
	for name, root := range p.Roots {
		problem := Problem{Code: CodeProjectInvalid, File: root.File, Line: root.Line, Field: "terraform.roots." + name}
		switch {
		case root.Plain || ps.Full():
			continue
		case claims[name] == "" && p.Config.Terraform.PlainRoots:
			problem.Message, problem.Next = "a plain root's name is also its component's", "use "+nameWords+", or write a component file"
		case len(root.DependsOn) == 0:
			continue
		case claims[name] == "":
			problem.Message, problem.Next = "dependsOn needs a plain root", `set "plainRoots": true in the terraform block`
		default:
			problem.Message, problem.Next = "dependsOn needs a plain root", fmt.Sprintf("move it to component %q", claims[name])
		}
		ps = append(ps, problem)
	}
	return ps
}

// IsBackendFile reports whether a root lists a file, relative to the workspace, in backendFiles.
func (p Project) IsBackendFile(file string) bool {
	for _, root := range p.Roots {
		if slices.ContainsFunc(root.BackendFiles, func(name string) bool { return path.Join(p.Dir, root.Dir, name) == file }) {
			return true
		}
	}
	return false
}

package project

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// configFile returns the file that declares the project's roots, or that would.
func (p Project) configFile() string {
	if p.Config != nil {
		return p.Config.File
	}
	return path.Join(p.Dir, "chant.config.json")
}

// isPlain reports whether a root that no step names gets a component of its own.
func (p Project) isPlain(root Root) bool { return p.terraform().PlainRoots || root.Origin.Rule != "" }

func (p *Project) addPlainComponents() {
	claims := p.Claims()
	for _, name := range slices.Sorted(maps.Keys(p.Roots)) {
		if root := p.Roots[name]; claims[name] == "" && p.isPlain(root) {
			if c, err := ParseComponent(plainComponent(root)); err == nil { // plainProblems reports the error
				c.Plain, root.Plain = true, true
				p.Components, p.Roots[name] = append(p.Components, c), root
			}
		}
	}
}

// plainComponent returns the component file that is implied for a root without one.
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
	if root.Vars != nil {
		step.Fields = append(step.Fields, field("vars", root.Vars))
	}
	phase := object(field("phase", text("Apply")), field("steps", list(step)))
	return object(field("name", text(root.Name)), field("dependsOn", dependsOn), field("deploy", list(phase)))
}

// plainProblems refuses a root that cannot have an implied component, and settings that would have no effect.
func (p Project) plainProblems() (ps Problems) {
	var claims map[string]string
	for name, root := range p.Roots {
		if root.Plain || ps.Full() {
			continue
		}
		if claims == nil {
			claims = p.Claims()
		}
		problem := Problem{Code: CodeProjectInvalid, File: root.File, Line: root.Line, Field: root.Field()}
		setting := "dependsOn"
		if root.Vars != nil {
			setting = "vars"
		}
		switch {
		case claims[name] == "" && p.isPlain(root) && componentPattern.MatchString(name):
			_, err := ParseComponent(plainComponent(root))
			problems, _ := errors.AsType[Problems](err)
			for _, found := range problems {
				found.Field = root.Field() + "." + strings.TrimPrefix(found.Field, "deploy[0].steps[0].")
				ps = append(ps, found)
			}
			continue
		case claims[name] == "" && p.isPlain(root):
			problem.Message, problem.Next = "a plain root's name is also its component's", "use "+nameWords+", or write a component file"
		case len(root.DependsOn) == 0 && root.Vars == nil:
			continue
		case claims[name] == "":
			problem.Message = setting + " needs a plain root"
			problem.Next = add(p.configFile(), `{"terraform":{"plainRoots":true}}`)
		default:
			problem.Message, problem.Next = setting+" needs a plain root", fmt.Sprintf("move it to component %q", claims[name])
			if root.Origin.Rule != "" {
				problem.Next += fmt.Sprintf(", and declare %s in terraform.roots without it", name)
			}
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

package project

import (
	"cmp"
	"fmt"
	"path"
)

// GeneratedFile is an entry of a workspace project's "generated" list. Its paths are relative to the workspace.
type GeneratedFile struct {
	Project     WorkspaceProject
	Path        string
	Generator   string // a command line that runs in the member's directory
	Sources     []string
	HandWritten string            // the reason why the generator is not run
	Suppress    map[string]string // reasons by check
}

// Checks is the part of a declaration that only `chant workspace` reads.
type Checks struct {
	Generated []GeneratedFile
	Severity  map[string]string            // by check: error, warning, info or off
	Suppress  map[string]map[string]string // reasons by member and check
}

// ParseChecks reads that part of a declaration. It is separate from ParseDeclaration so that
// an error in it stops no plan or apply.
func ParseChecks(n *Node) (Checks, error) {
	d, err := ParseDeclaration(n)
	if err != nil {
		return Checks{}, err
	}
	r := &reader{code: CodeInvalid, file: n.File}
	c := Checks{Severity: map[string]string{}, Suppress: map[string]map[string]string{}}
	if checks := n.Get("checks"); checks != nil {
		for _, f := range checks.Fields {
			c.Severity[f.Name] = object{r, checks, "checks"}.oneOf(f.Name, "error", "warning", "info", "off")
		}
	}
	for i, m := range d.ListedProjects {
		listed := object{r, n.Get("members").Items[i], fmt.Sprintf("members[%d]", i)}
		c.Suppress[m.Name] = listed.suppressions()
		for _, entry := range listed.objects("generated", "path", "generator", "sources", "handWritten", "suppress") {
			c.Generated = append(c.Generated, entry.generatedFile(m))
		}
	}
	return c, r.problems.Err()
}

func (o object) generatedFile(m WorkspaceProject) GeneratedFile {
	o.required("path", "write it relative to the member's directory")
	o.required("generator", "write the command that generates the file")
	name := o.text("path")
	g := GeneratedFile{
		Project: m, Path: path.Join(m.Dir, name), Generator: o.text("generator"), Suppress: o.suppressions(),
		Sources: o.words("sources", func(s string) string { return badDir(s, false) }),
	}
	if next := cmp.Or(badDir(name, true), badDir(g.Path, false)); next != "" {
		o.fail("path", next, "%q is not allowed", name)
	}
	if hand, ok := o.r.object(o.node.Get("handWritten"), o.field("handWritten"), false, "because"); ok {
		hand.required("because", "give the reason")
		g.HandWritten = hand.text("because")
	}
	return g
}

func (o object) suppressions() map[string]string {
	reasons := map[string]string{}
	for _, s := range o.objects("suppress", "check", "because") {
		s.required("check", "name a check, such as WSP101")
		s.required("because", "give the reason")
		reasons[s.text("check")] = s.text("because")
	}
	return reasons
}

// objects reads an optional list of objects with the known fields.
func (o object) objects(name string, known ...string) []object {
	var objects []object
	for i, n := range o.list(name) {
		if item, ok := o.r.object(n, fmt.Sprintf("%s[%d]", o.field(name), i), true, known...); ok {
			objects = append(objects, item)
		}
	}
	return objects
}

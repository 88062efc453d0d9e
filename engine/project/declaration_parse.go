package project

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// identityReader is the first Reader version that knows the identity block. A declaration with that block must require
// it, or an older program would ignore the block and accept unsigned approvals.
const identityReader = "0.102.0"

// Limits on the lists whose items are compared pair by pair.
const (
	maxProjects = 1000
	maxEnvs     = 100
)

// ParseDeclaration reads chant.workspace.json strictly. The error is Problems, with every fault found. If the file
// needs a newer reader, that is the only one reported.
func ParseDeclaration(n *Node) (*Declaration, error) {
	if n == nil {
		return nil, Problems{{Code: CodeUnparseable, Message: "the declaration is empty"}}
	}
	r := &reader{code: CodeInvalid, file: n.File}
	if too := r.tooOld(n); too != nil {
		return nil, too
	}
	o, ok := r.object(n, "", true, "$schema", "name", "schema", "minReader", "members", "groups", "ci", "identity", "security", "checks", "x-bot")
	if !ok {
		return nil, r.problems.Err()
	}
	r.nearBot(n)
	o.text("$schema")
	d := &Declaration{File: n.File, MinReader: o.name("minReader", versionPattern, versionWords)}
	d.Name = o.requiredName("name", projectPattern, projectWords)
	d.Schema = o.count("schema", 0, 1)
	if o.required("schema", "write 1") != nil && d.Schema > 1 {
		r.code = CodeReaderTooOld
		o.fail("schema", "upgrade chant", "this chant reads schema 1")
		r.code = CodeInvalid
	}
	r.is(o.node.Get("checks"), Object, "checks")
	d.ListedProjects = r.projects(o)
	d.Green = r.green(o)
	if d.Green == nil && greenOnMerge(n) {
		d.Green = r.impliedGreen(n.Get("x-bot"))
	}
	d.Identity = r.identity(o)
	d.ReviewRules = r.security(o)
	d.Bot = r.bot(o.node.Get("x-bot"), d.Green)
	r.checkMergeApproves(d)
	r.checkDerivedGates(d, n.Get("identity"))
	if err := r.problems.Err(); err != nil {
		return nil, err
	}
	return d, nil
}

func (r *reader) tooOld(n *Node) error {
	least := n.Get("minReader")
	if least == nil || least.Kind != String || !versionPattern.MatchString(least.Text) || !newer(least.Text, Reader) {
		return nil
	}
	return Problems{{Code: CodeReaderTooOld, File: n.File, Line: least.Line, Field: "minReader",
		Message: fmt.Sprintf("the declaration needs a reader of at least %s, this is %s", least.Text, Reader),
		Next:    "upgrade chant"}}
}

// nearBot refuses a key that looks like a misspelt "x-bot". Any x-... key is allowed, so a typo would silently drop all
// approval settings.
func (r *reader) nearBot(n *Node) {
	for _, f := range n.Fields {
		if f.Name != "x-bot" && strings.HasPrefix(f.Name, "x-") && editDistance(strings.ToLower(f.Name), "x-bot") <= 1 {
			r.fail(f.Line, f.Name, `write "x-bot", or give another tool's field another name`, "is too similar to x-bot")
		}
	}
}

func (r *reader) projects(o object) []WorkspaceProject {
	var projects []WorkspaceProject
	names := map[string]string{} // name -> field that took it
	for i, item := range o.fewer("members", maxProjects) {
		field := fmt.Sprintf("members[%d]", i)
		m, ok := r.project(item, field)
		if !ok {
			continue
		}
		if first, dup := names[m.Name]; dup && m.Name != "" {
			r.fail(m.Line, field+".name", "names must be unique across members and groups", "%q is the name of %s too", m.Name, first)
		}
		names[m.Name] = field
		r.placement(projects, &m, field)
		projects = append(projects, m)
	}
	for i, item := range o.fewer("groups", maxProjects) {
		field := fmt.Sprintf("groups[%d]", i)
		if !r.is(item, Object, field) {
			continue
		}
		name := object{r, item, field}.requiredName("name", projectPattern, projectWords)
		if first, dup := names[name]; dup && name != "" {
			r.fail(item.Line, field+".name", "names must be unique across members and groups", "%q is the name of %s too", name, first)
		}
		names[name] = field
	}
	return projects
}

func (r *reader) project(n *Node, field string) (WorkspaceProject, bool) {
	o, ok := r.object(n, field, true, "name", "dir", "kind", "because", "generated", "suppress")
	if !ok {
		return WorkspaceProject{}, false
	}
	m := WorkspaceProject{Line: n.Line}
	m.Name = o.requiredName("name", projectPattern, projectWords)
	o.required("dir", "write the directory relative to the workspace")
	m.Dir = o.text("dir")
	o.required("kind", "use chant, workspace, other or a plugin's kind")
	m.Kind = o.text("kind")
	m.Because = o.text("because")
	if m.Kind == "other" && !o.has("because") {
		o.fail("because", "say why this directory is not a project", `is required for kind "other"`)
	}
	for _, list := range []string{"generated", "suppress"} {
		r.is(n.Get(list), Array, join(field, list))
	}
	return m, true
}

// placement checks that a workspace project lies inside the workspace, and not inside another one except the top
// directory.
func (r *reader) placement(before []WorkspaceProject, m *WorkspaceProject, field string) {
	r.code = CodePlacement
	defer func() { r.code = CodeInvalid }()
	if m.Dir == "" {
		return
	}
	if next := badDir(m.Dir, false); next != "" {
		r.fail(m.Line, field+".dir", next, "%q is not allowed", m.Dir)
		return
	}
	m.Dir = path.Clean(m.Dir)
	for _, other := range before {
		a, b := m.Dir, other.Dir
		switch {
		case a == b:
			r.fail(m.Line, field+".dir", "remove one of them", "%q is the directory of member %q too", m.Dir, other.Name)
		case inside(a, b) && b != "." || inside(b, a) && a != ".":
			r.fail(m.Line, field+".dir", "move one of them", "members cannot be nested: %q and %q (member %q)", m.Dir, other.Dir, other.Name)
		}
	}
}

// inside reports whether the cleaned directory a is b or lies below it.
func inside(a, b string) bool {
	return b == "." || a == b || strings.HasPrefix(a, b+"/")
}

func (r *reader) green(top object) *Green {
	ci := top.node.Get("ci")
	if ci == nil {
		return nil
	}
	c, ok := r.object(ci, "ci", true, "green")
	if !ok || !c.has("green") {
		return nil
	}
	o, ok := r.object(ci.Get("green"), "ci.green", false, "branch", "window", "phases", "require")
	if !ok {
		return nil
	}
	g := &Green{Phases: map[string]Phase{}}
	o.required("branch", "name the branch whose commits are checked")
	g.Branch = r.branch(o)
	window := o.text("window")
	if window == "" {
		window = "24h"
	}
	var fine bool
	g.Window, fine = parseWindow(window)
	if !fine {
		o.fail("window", "write a number and m, h or d, such as 24h", "%q is not allowed", window)
	}
	g.OnMerge = greenOnMerge(top.node)
	if g.OnMerge {
		rejectChecks(o)
		return g
	}
	r.phases(o, g)
	o.required("require", "list the phases that must pass")
	o.nonEmpty("require", "list the phases that must pass")
	g.Require = o.words("require", func(name string) string {
		if _, ok := g.Phases[name]; ok {
			return ""
		}
		if s := r.problems.suggest(name, slices.Collect(maps.Keys(g.Phases))); s != "" {
			return fmt.Sprintf("no such phase in ci.green.phases; did you mean %q?", s)
		}
		return "declare the phase in ci.green.phases"
	})
	return g
}

func (r *reader) branch(o object) string {
	b := o.text("branch")
	if b == "" {
		return ""
	}
	if next := badBranch(b); next != "" {
		o.fail("branch", next, "%q is not allowed", b)
	}
	return b
}

func (r *reader) phases(o object, g *Green) {
	n := o.required("phases", "give at least one phase with its check-run names")
	if !r.is(n, Object, "ci.green.phases") {
		return
	}
	if len(n.Fields) == 0 {
		o.fail("phases", "give at least one phase with its check-run names", "must have at least one phase")
	}
	for _, f := range n.Fields {
		field := "ci.green.phases." + f.Name
		if !phasePattern.MatchString(f.Name) {
			r.fail(f.Line, field, "use "+phaseWords, "phase name %q is not allowed", f.Name)
		}
		// A list is short for {"runs": list}.
		p := object{r, &Node{File: n.File, Line: f.Line, Kind: Object, Fields: []Field{{Name: "runs", Line: f.Line, Value: f.Value}}}, field}
		if f.Value.Kind == Object {
			p, _ = r.object(f.Value, field, false, "runs", "skipped")
		} else if f.Value.Kind != Array {
			r.fail(f.Value.Line, field, "", "must be a list of check-run names or an object with runs, not %s", f.Value.Kind)
			continue
		}
		p.required("runs", "list the check-run names")
		p.nonEmpty("runs", "list the check-run names")
		runs := p.words("runs", func(s string) string {
			if s == "" {
				return "give the check run's name"
			}
			return ""
		})
		g.Phases[f.Name] = Phase{Runs: runs, SkippedPass: p.oneOf("skipped", "fail", "pass") == "pass"}
	}
}

func (r *reader) identity(top object) *Identity {
	n := top.node.Get("identity")
	if n == nil {
		return nil
	}
	o, ok := r.object(n, "identity", false, "attribution", "gates")
	if !ok {
		return nil
	}
	if least := top.node.Get("minReader"); least == nil || versionPattern.MatchString(least.Text) && newer(identityReader, least.Text) {
		r.fail(n.Line, "identity", fmt.Sprintf("set minReader to %q or newer", identityReader), "needs a reader that enforces it")
	}
	id := &Identity{Attribution: o.oneOf("attribution", "any", "identified"), Gates: map[string]GateRule{}}
	gates := n.Get("gates")
	if gates == nil || !r.is(gates, Object, "identity.gates") {
		return id
	}
	for _, f := range gates.Fields {
		field := "identity.gates." + f.Name
		if !gatePattern.MatchString(f.Name) {
			r.fail(f.Line, field, "use "+gateWords, "gate name %q is not allowed", f.Name)
		}
		if rule, ok := r.object(f.Value, field, false, "class", "commandLine"); ok {
			id.Gates[f.Name] = GateRule{Class: rule.name("class", classPattern, envWords), CommandLine: rule.boolean("commandLine", false)}
		}
	}
	return id
}

func (r *reader) security(top object) bool {
	words := top.words("security", func(s string) string {
		if s == "review-rules" {
			return ""
		}
		return `the only value is "review-rules"`
	})
	return len(words) > 0
}

package tfscan

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// module is the root module or one call of a local module.
type module struct {
	*scan

	dir     string // relative to the checkout, without links
	address string // "module.a.", empty for the root
	config  *config
	parent  *module
	call    *block           // in the parent
	given   map[string]value // the root's variables from files and from the step
	unit    *unitFile        // set if this is a Terragrunt file

	values   map[string]value
	children map[string][]*module

	unparsedVars []string // var files of the root module
}

func (s *scan) newModule(dir string) *module {
	m := &module{scan: s, dir: dir, config: s.tree.config(dir), values: map[string]value{}, children: map[string][]*module{}}
	s.modules, s.overLimit = append(s.modules, m), cmp.Or(s.overLimit, m.config.overLimit)
	for _, file := range m.config.files {
		s.inputs.parsed[s.inputs.require(file, withoutDocs)] = true
	}
	for _, file := range m.config.unparsed {
		s.inputs.addUnparsed(file)
	}
	return m
}

// rootModule reads variable values in Terraform's order of precedence.
func (s *scan) rootModule() *module {
	m := s.newModule(s.inputs.rootDir)
	m.given = map[string]value{}
	for key, v := range s.req.Root.EnvVars {
		if name, ok := strings.CutPrefix(key, "TF_VAR_"); ok {
			m.given[name] = text(v)
		}
	}
	for _, name := range append(tffiles.VarFiles(s.tree.commonNames(m.dir)), s.req.Root.VarFiles...) {
		file := path.Join(m.dir, name)
		s.inputs.parsed[s.inputs.require(file, withoutDocs)] = true
		if !s.tree.exists(file) {
			continue
		}
		s.varFiles = append(s.varFiles, file)
		body, diags := tffiles.Parse(file, s.tree.text(file))
		if diags.HasErrors() {
			s.overLimit = cmp.Or(s.overLimit, tffiles.OverLimit(diags))
			s.inputs.addUnparsed(file)
			m.unparsedVars = append(m.unparsedVars, file)
			continue
		}
		args, _ := argumentsOf(body)
		for _, variable := range args.names() {
			m.given[variable] = m.union(m.evalAll(nil, args[variable]...)...)
		}
	}
	for _, name := range s.req.Root.BackendFiles {
		s.inputs.parsed[s.inputs.require(path.Join(m.dir, name), withoutDocs)] = true
	}
	for name, v := range s.req.Vars {
		m.given[name] = fromDigest(v)
	}
	for _, name := range s.req.Unknown {
		m.given[name] = m.union(m.given[name], unknown())
	}
	return m
}

// once evaluates a named value the first time it is used. In a cycle it is unknown.
func (m *module) once(key string, evaluate func() value) value {
	if m.values[key] == nil {
		m.values[key] = unknown()
		m.values[key] = evaluate()
	}
	return m.values[key]
}

// argument evaluates one argument of a block.
func (m *module) argument(b *block, name string) value {
	return m.once(b.kind+" "+b.name+" "+name, func() value {
		var bound *bindings
		if name != "for_each" && b.args["for_each"] != nil {
			source := m.argument(b, "for_each")
			bound = bound.with("each", value{{kind: mapTerm, items: map[string]value{"key": m.keys(source), "value": m.elements(source)}}})
		}
		return m.union(m.evalAll(bound, b.args[name]...)...)
	})
}

// evaluate evaluates every block of the module and of the local modules it calls.
func (m *module) evaluate() {
	for _, b := range m.config.order {
		if !m.spend(stepCost) {
			return
		}
		kind, name, _ := strings.Cut(b.name, ".")
		if b.kind == "data" && kind == remoteStateType {
			state := m.remoteState(name)[0].state
			state.Locations = m.remoteLocations(b)
			continue
		}
		m.inputs.runsPrograms = m.inputs.runsPrograms || b.args["provisioner"] != nil || b.kind == "data" && kind == "external"
		for _, arg := range b.args.names() {
			m.evaluateArgument(b, arg)
		}
		for _, child := range m.called(b) {
			child.evaluate()
		}
	}
}

func (m *module) evaluateArgument(b *block, name string) {
	v := m.argument(b, name)
	switch {
	case name == "depends_on", b.kind == "locals", b.kind == "variable", len(m.called(b)) > 0:
		// This output counts only where another expression uses it.
	case b.kind == "output" && (m.parent != nil || name != "value"):
	case name == "source_dir", name == "source_file":
		m.consume(v, asPath)
	default:
		m.consume(v, asArgument)
	}
}

// called returns the local modules that a block may call.
func (m *module) called(b *block) []*module {
	if b.kind != "module" {
		return nil
	}
	if children, done := m.children[b.name]; done {
		return children
	}
	m.children[b.name] = nil
	for _, t := range m.argument(b, "source") {
		source := strings.ReplaceAll(t.text, `\`, "/")
		if !isRelative(source) || !m.spend(64*stepCost) {
			continue
		}
		if !t.known() {
			m.consume(value{t}, asArgument)
			continue
		}
		if dir := m.inputs.require(path.Join(m.dir, source), withoutDocs); dir != "" && !m.within(dir) {
			child := m.newModule(dir)
			child.parent, child.call, child.address = m, b, m.address+"module."+b.name+"."
			m.children[b.name] = append(m.children[b.name], child)
		}
	}
	return m.children[b.name]
}

func (m *module) within(dir string) bool { return m != nil && (m.dir == dir || m.parent.within(dir)) }

// reference evaluates the start of a traversal and returns the remaining steps.
func (m *module) reference(b *bindings, t hcl.Traversal) (value, hcl.Traversal) {
	if v := b.lookup(t.RootName()); v != nil {
		return v, t[1:]
	}
	if m.unit != nil {
		if v, rest := m.unitReference(t); v != nil {
			return v, rest
		}
	}
	if len(t) < 2 {
		return unknown(), nil
	}
	name, _ := stepKey(t[1]).certain()
	switch root := t.RootName(); {
	case root == "var":
		return m.variable(name), t[2:]
	case root == "local":
		return m.argument(m.config.find("locals", ""), name), t[2:]
	case root == "module":
		return m.outputsOf(m.config.find("module", name), t[2:])
	case root == "path":
		return m.path(name), nil
	case root == "terraform" && name == "workspace":
		return m.workspace(), nil
	case root == "data" && name == remoteStateType && len(t) > 2:
		label, _ := stepKey(t[2]).certain()
		return m.remoteState(label), t[3:]
	}
	return unknown(), nil
}

func (m *module) workspace() value { return text(cmp.Or(m.req.Root.Workspace, defaultWorkspace)) }

func (m *module) path(name string) value {
	switch name {
	case "root":
		return text(".")
	case "cwd":
		return text(m.absolute("."))
	}
	rel, err := filepath.Rel(m.inputs.rootDir, m.dir)
	if err != nil {
		return unknown()
	}
	return text(filepath.ToSlash(rel))
}

func (m *module) variable(name string) value {
	declared := m.config.find("variable", name)
	given := m.given[name]
	if m.parent != nil && m.call.args[name] != nil {
		given = m.parent.argument(m.call, name)
	}
	switch {
	case slices.ContainsFunc(given, func(t *term) bool { return t.kind == nullTerm }):
		return m.union(given, m.argument(declared, "default"))
	case given != nil:
		return given
	case m.parent == nil:
		return m.union(m.argument(declared, "default"), text(fromEnv))
	}
	return m.argument(declared, "default")
}

// outputsOf evaluates a module call. It keeps to the output that steps names, if any,
// because another output may depend on the value being evaluated.
func (m *module) outputsOf(call *block, steps hcl.Traversal) (value, hcl.Traversal) {
	repeated := call.args["count"] != nil || call.args["for_each"] != nil
	var only string
	if !repeated && len(steps) > 0 {
		only, _ = stepKey(steps[0]).certain()
	}
	outputs := &term{kind: mapTerm, items: map[string]value{}}
	for _, child := range m.called(call) {
		for _, b := range child.config.order {
			if b.kind == "output" && (only == "" || only == b.name) {
				outputs.items[b.name] = m.union(outputs.items[b.name], child.argument(b, "value"))
			}
		}
	}
	switch {
	case len(outputs.items) == 0:
		return unknown(), nil
	case repeated:
		return value{{kind: mapTerm, items: map[string]value{wild: {outputs}}}}, steps
	}
	return value{outputs}, steps
}

const remoteStateType = "terraform_remote_state"

func (m *module) remoteState(name string) value {
	address := "data." + remoteStateType + "." + name
	return m.once(address, func() value {
		state := &RemoteState{Address: m.address + address, outputs: map[string]bool{}}
		m.states = append(m.states, state)
		return value{{kind: stateTerm, state: state}}
	})
}

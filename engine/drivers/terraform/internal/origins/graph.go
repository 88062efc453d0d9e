package origins

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
)

// node is a named object of the configuration, such as a resource or a local, or a part of its value.
type node struct {
	name

	// path selects the part. A shorter one selects more, so cutting it is safe.
	path [maxPath]string
	// locates is set if the value only says where to read something; see reference.
	locates bool
}

const maxPath = 3

func nodeAt(n name, path []string, locates bool) node {
	at := node{name: n, locates: locates}
	copy(at.path[:], path)
	return at
}

func (n node) steps() []string {
	if end := slices.Index(n.path[:], ""); end >= 0 {
		return n.path[:end]
	}
	return n.path[:]
}

// attribute returns the attribute of a block that the node selects, or "" for all of them.
func (n node) attribute() string {
	if n.path[0] == every {
		return ""
	}
	return n.path[0]
}

// input returns the value that enters the root at a node, if any.
func (n node) input() (_ Input, found bool) {
	if variable, is := strings.CutPrefix(n.object, "var."); is && n.module == "" {
		return Input{Variable: variable}, true
	}
	if !n.isRemoteState() || slices.Contains([]string{"backend", "config", "defaults", "workspace"}, n.attribute()) {
		return Input{}, false
	}
	in := Input{State: n.address()}
	if n.attribute() == "outputs" && n.path[1] != every {
		in.Output = n.path[1]
	}
	return in, true
}

// sources returns the nodes that a node is made of.
func (c *Config) sources(n node) (all []node) {
	for _, d := range c.values[n.name] {
		all = append(all, c.resolveAll(d.in, references(d.expr, n.steps()), n.locates)...)
	}
	if n.is("provider") && n.module != "" {
		all = append(all, c.inherited(n)...)
	}
	if b := c.blocks[n.name]; b != nil {
		all = append(all, c.sourcesInBlock(b, n)...)
	}
	return all
}

// inherited returns the providers that a module may get from its caller.
func (c *Config) inherited(provider node) []node {
	caller := parent(provider.module)
	all := []node{{module: caller.module, object: provider.object}}
	if call := c.calls[caller]; call != nil {
		all = append(all, providersOf(call)...)
	}
	return all
}

func providersOf(b *block) (all []node) {
	for _, provider := range b.providers {
		all = append(all, node{module: b.module, object: "provider." + provider})
	}
	return all
}

// sourcesInBlock returns the nodes that an attribute of a block is made of. Unless an argument sets the attribute, it
// assumes that the provider computes it from all arguments.
func (c *Config) sourcesInBlock(b *block, n node) []node {
	set, isSet := b.arguments[n.attribute()]
	switch {
	case n.isRemoteState() && n.attribute() == "outputs":
		return c.sourcesOf(b, b.arguments["defaults"], false)
	case isSet && !n.locates:
		return c.sourcesOf(b, slices.Concat(set, b.arguments[every]), false)
	case n != node{name: b.name}:
		return []node{{name: b.name}}
	}
	reads := !b.isManaged() && !b.is("provider") && !b.is("action")
	all := c.sourcesOf(b, slices.Concat(slices.Collect(maps.Values(b.arguments))...), reads)
	all = append(all, c.sourcesOf(b, b.forEach, reads)...) // the keys of its instances
	if reads {
		all = append(all, c.sourcesOf(b, b.dependsOn, true)...)
	}
	return append(all, providersOf(b)...)
}

func (c *Config) sourcesOf(in *block, expressions []hcl.Expression, locates bool) (all []node) {
	for _, e := range expressions {
		all = append(all, c.resolveAll(in, references(e, nil), locates)...)
	}
	return all
}

func (c *Config) resolveAll(in *block, refs []reference, locates bool) (all []node) {
	for _, r := range refs {
		all = append(all, c.resolve(in, r.steps, locates || r.locates)...)
	}
	return all
}

// resolve returns the nodes that a reference names. It returns none for a loop's iterator, because the loop's collection
// is counted as a source already.
func (c *Config) resolve(in *block, steps []string, locates bool) []node {
	switch kind := steps[0]; {
	case kind == "self":
		return []node{nodeAt(in.name, steps[1:], locates)}
	case kind == "each":
		return c.sourcesOf(&block{module: in.module}, in.forEach, locates)
	case len(steps) < 2:
		return nil
	case kind == "local" || kind == "var":
		return []node{nodeAt(name{in.module, kind + "." + steps[1]}, steps[2:], locates)}
	case kind == "module":
		return c.resolveCall(name{in.module, steps[1]}, steps[2:], locates)
	case kind == "resource":
		return c.resolveBlock(in.module, steps[1:], 2, locates)
	case kind == "data" || kind == "ephemeral":
		return c.resolveBlock(in.module, steps, 3, locates)
	}
	return c.resolveBlock(in.module, steps, 2, locates)
}

// resolveBlock resolves a reference whose first length steps name a block, such as data.TYPE.NAME.
func (c *Config) resolveBlock(module string, steps []string, length int, locates bool) []node {
	length = min(length, len(steps))
	b := c.blocks[name{module, strings.Join(steps[:length], ".")}]
	if b == nil {
		return nil
	}
	return []node{nodeAt(b.name, b.withinInstance(steps[length:]), locates && b.isManaged())}
}

func (c *Config) resolveCall(n name, path []string, locates bool) (all []node) {
	call := c.calls[n]
	if call == nil {
		return nil
	}
	called := child(n.module, n.object)
	path = call.withinInstance(path)
	if len(path) > 0 && slices.Contains(c.outputs[called], path[0]) {
		return []node{nodeAt(name{called, "output." + path[0]}, path[1:], locates)}
	}
	for _, output := range c.outputs[called] {
		all = append(all, nodeAt(name{called, "output." + output}, nil, locates))
	}
	return append(all, node{module: n.module, object: "module." + n.object})
}

// withinInstance drops the step that selects an instance.
func (b *block) withinInstance(path []string) []string {
	if b.repeated && len(path) > 0 {
		return path[1:]
	}
	return path
}

// walk visits, once each, the nodes that the given ones depend on. visit returns false to skip the sources of its node.
func (c *Config) walk(start []node, seen map[node]bool, visit func(n node, sources []node) bool) {
	for queue := slices.Clone(start); len(queue) > 0; queue = queue[1:] {
		n := queue[0]
		if seen[n] {
			continue
		}
		seen[n] = true
		if sources := c.sources(n); visit(n, sources) {
			queue = append(queue, sources...)
		}
	}
}

// Derived says which values of a root may derive from some of its inputs.
type Derived struct {
	config *Config
	from   func(Input) bool
	seen   map[node]bool
	users  map[node][]node
	marked map[node]bool
}

// Derived tracks which values may derive from the inputs for which from is true.
func (c *Config) Derived(from func(Input) bool) *Derived {
	return &Derived{config: c, from: from, seen: map[node]bool{}, users: map[node][]node{}, marked: map[node]bool{}}
}

// Attribute reports whether an attribute of a resource, a data source or an action may derive from the inputs. The
// address has no instance keys. An undeclared resource derives from nothing, but an undeclared data source may.
func (d *Derived) Attribute(address, attribute string) bool {
	n := nameOf(address)
	if d.config.blocks[n] == nil {
		return !n.isManaged()
	}
	return d.has(nodeAt(n, []string{attribute}, false))
}

// Sets reports whether an argument decides an attribute's new value. Any other attribute may retain its old one.
func (d *Derived) Sets(address, attribute string) bool {
	b := d.config.blocks[nameOf(address)]
	if b == nil || slices.Contains(b.ignored, attribute) || slices.Contains(b.ignored, every) {
		return false
	}
	_, isSet := b.arguments[attribute]
	return isSet
}

// Output answers for an output of the root module.
// It reports whether that output may derive from the inputs.
func (d *Derived) Output(output string) bool { return d.has(node{object: "output." + output}) }

// Keys reports whether a for_each key of a resource, or of a module around it, may derive from the inputs.
func (d *Derived) Keys(address string) bool {
	n := nameOf(address)
	var sources []node
	if b := d.config.blocks[n]; b != nil {
		sources = d.config.sourcesOf(b, b.forEach, false)
	}
	for key := n.module; key != ""; key = parent(key).module {
		call := parent(key)
		sources = append(sources, node{module: call.module, object: "module." + call.object})
	}
	return slices.ContainsFunc(sources, d.has)
}

// Any reports whether any block, import or output of the root may derive from the inputs.
func (d *Derived) Any() bool {
	if d.Imports() || slices.ContainsFunc(d.config.outputs[""], d.Output) {
		return true
	}
	for n, b := range d.config.blocks {
		uses := !n.isRemoteState() && d.has(node{name: n})
		if uses || slices.ContainsFunc(d.config.sourcesOf(b, b.provisioners, false), d.has) {
			return true
		}
	}
	return false
}

// Imports reports whether the ID of any import block may derive from the inputs.
func (d *Derived) Imports() bool { return d.has(node{name: imports}) }

func (d *Derived) has(start node) bool {
	var found []node
	d.config.walk([]node{start}, d.seen, func(n node, sources []node) bool {
		for _, source := range sources {
			d.users[source] = append(d.users[source], n)
		}
		in, enters := n.input()
		if enters && d.from(in) || slices.ContainsFunc(sources, func(source node) bool { return d.marked[source] }) {
			found = append(found, n)
		}
		return true
	})
	for ; len(found) > 0; found = found[1:] {
		if n := found[0]; !d.marked[n] {
			d.marked[n] = true
			found = append(found, d.users[n]...)
		}
	}
	return d.marked[start]
}

// Sink is configuration that no plan shows: that of a provider, or the provisioners of a resource.
type Sink struct {
	// Provider is a local name, and Resource an address without instance keys. One of them is set.
	Provider, Resource string
	Inputs             []Input
}

// Sinks returns every Sink of a root, with the inputs that reach it. The search stops at an attribute whose value the
// plan shows, so isOpen must report whether an attribute, or with "" any attribute, is known only after the apply.
func (c *Config) Sinks(isOpen func(address, attribute string) bool) (sinks []Sink) {
	byAddress := func(a, b *block) int { return cmp.Compare(a.address(), b.address()) }
	for _, b := range slices.SortedFunc(maps.Values(c.blocks), byAddress) {
		if provider, is := strings.CutPrefix(b.object, "provider."); is && len(b.arguments) > 0 {
			sinks = append(sinks, Sink{Provider: provider, Inputs: c.inputsOf([]node{{name: b.name}}, isOpen)})
		}
		if len(b.provisioners) > 0 {
			sinks = append(sinks, Sink{Resource: b.address(), Inputs: c.inputsOf(c.sourcesOf(b, b.provisioners, false), isOpen)})
		}
	}
	return sinks
}

func (c *Config) inputsOf(start []node, isOpen func(address, attribute string) bool) (inputs []Input) {
	c.walk(start, map[node]bool{}, func(n node, _ []node) bool {
		if in, enters := n.input(); enters && !slices.Contains(inputs, in) {
			inputs = append(inputs, in)
		}
		return c.blocks[n.name] == nil || !n.isManaged() || isOpen(n.address(), n.attribute())
	})
	return inputs
}

// Package origins follows the references of a configuration to the values that enter it: input variables and the
// outputs of remote states. It evaluates nothing. Where a reference is unclear, it assumes the larger dependency.
package origins

import (
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Input is a value that enters a root.
type Input struct {
	// Variable is an input variable of the root module.
	Variable string
	// State is the address of a terraform_remote_state block, without instance keys. An empty Output means all outputs.
	State, Output string
}

// Config is an index of a root and the modules that it calls.
type Config struct {
	// values has the definitions of locals, variables, outputs and providers. An override adds a definition.
	values map[name][]definition
	blocks map[name]*block
	calls  map[name]*block
	// outputs lists the names of each module's outputs.
	outputs map[string][]string
	// complete is false if some configuration could not be read.
	complete bool
}

// name is an object of a module, such as local.a, var.a, output.a, provider.a, a.b or data.a.b. The module is a key
// of init's manifest: "" is the root, and "a.b" is module.a.module.b.
type name struct{ module, object string }

type definition struct {
	expr hcl.Expression
	// in is the block that gives each and self their meaning. For a local or an output, it has only a module.
	in *block
}

// block is a resource, data source, action, provider or module call, together with its overrides.
type block struct {
	name

	repeated bool
	count    []hcl.Expression
	forEach  []hcl.Expression
	// arguments has the block's expressions by argument name. Those in a nested block are under the outermost one's name.
	arguments map[string][]hcl.Expression
	// provisioners has the expressions of provisioners and connections.
	provisioners []hcl.Expression
	dependsOn    []hcl.Expression
	providers    []string
	// ignored are the arguments in ignore_changes.
	ignored []string
}

// every stands for any name or index.
const every = "*"

// Read indexes modules by their keys. ok is false if a file does not parse or a module is missing.
func Read(modules map[string]tffiles.Module) (_ *Config, ok bool) {
	c := &Config{
		values: map[name][]definition{}, blocks: map[name]*block{}, calls: map[name]*block{}, outputs: map[string][]string{},
		complete: len(modules[""]) > 0,
	}
	for _, key := range slices.Sorted(maps.Keys(modules)) {
		c.addModule(key, modules[key])
	}
	for call := range c.calls {
		_, installed := modules[child(call.module, call.object)]
		c.complete = c.complete && installed
	}
	return c, c.complete
}

func (c *Config) addModule(key string, module tffiles.Module) {
	for _, file := range module {
		_, diags := file.Body()
		c.complete = c.complete && !diags.HasErrors()
	}
	top := &block{module: key}
	for _, b := range module.Blocks("locals") {
		for local, expressions := range c.argumentsOf(b.Body) {
			c.define(name{key, "local." + local}, top, expressions...)
		}
	}
	for _, b := range module.Blocks("output") {
		c.outputs[key] = append(c.outputs[key], b.Labels[0])
		c.define(name{key, "output." + b.Labels[0]}, top, c.argumentsOf(b.Body)["value"]...)
	}
	for _, kind := range []string{"resource", "data", "ephemeral", "action", "provider"} {
		for _, b := range module.Blocks(kind) {
			object := strings.TrimPrefix(kind+"."+strings.Join(b.Labels, "."), "resource.")
			c.addBlock(blockIn(c.blocks, name{key, object}), b)
		}
	}
	for _, b := range module.Blocks("module") {
		c.addCall(blockIn(c.calls, name{key, b.Labels[0]}), b)
	}
	for _, b := range module.Blocks("import") {
		c.addImport(key, b)
	}
}

func blockIn(blocks map[name]*block, n name) *block {
	if blocks[n] == nil {
		blocks[n] = &block{name: n, arguments: map[string][]hcl.Expression{}}
	}
	return blocks[n]
}

func (c *Config) define(n name, in *block, expressions ...hcl.Expression) {
	for _, e := range expressions {
		c.values[n] = append(c.values[n], definition{e, in})
	}
}

func (c *Config) addBlock(into *block, b *hcl.Block) {
	if b.Type != "provider" {
		provider, _, _ := strings.Cut(b.Labels[0], "_")
		into.providers = append(into.providers, provider)
	}
	for argument, expressions := range c.argumentsOf(b.Body) {
		switch argument {
		case "count":
			into.repeated = true
			into.count = append(into.count, expressions...)
		case "for_each":
			into.repeated = true
			into.forEach = append(into.forEach, expressions...)
		case "provisioner", "connection":
			into.provisioners = append(into.provisioners, expressions...)
		case "depends_on":
			into.dependsOn = append(into.dependsOn, expressions...)
		case "provider":
			into.providers = append(into.providers, rootName(expressions[0]))
		case "lifecycle":
			into.ignored = append(into.ignored, ignoredBy(b)...)
		case "dynamic": // in JSON, where its labels are part of the expression
			into.arguments[every] = append(into.arguments[every], expressions...)
		default:
			into.arguments[argument] = append(into.arguments[argument], expressions...)
		}
	}
}

func (c *Config) addCall(call *block, b *hcl.Block) {
	called := child(call.module, call.object)
	for argument, expressions := range c.argumentsOf(b.Body) {
		switch argument {
		case "count":
			call.repeated = true
			call.count = append(call.count, expressions...)
		case "for_each":
			call.repeated = true
			call.forEach = append(call.forEach, expressions...)
			c.define(name{call.module, "module." + call.object}, &block{module: call.module}, expressions...) // the keys of its instances
		case "providers":
			pairs, _ := hcl.ExprMap(expressions[0])
			for _, pair := range pairs {
				call.providers = append(call.providers, rootName(pair.Value))
			}
		default:
			c.define(name{called, "var." + argument}, call, expressions...)
		}
	}
}

// addImport defines the IDs that a module imports.
func (c *Config) addImport(key string, b *hcl.Block) {
	arguments := c.argumentsOf(b.Body)
	in := &block{module: key, forEach: arguments["for_each"]}
	c.define(imports, in, slices.Concat(arguments["id"], arguments["identity"])...)
}

// imports has the IDs of all import blocks.
var imports = name{object: "import"}

// argumentsOf returns the expressions of a body by top-level name.
func (c *Config) argumentsOf(body hcl.Body) map[string][]hcl.Expression {
	found := map[string][]hcl.Expression{}
	native, isNative := body.(*hclsyntax.Body)
	attributes, diags := body.JustAttributes() // JustAttributes returns the attributes even if it complains about blocks
	for argument, a := range attributes {
		found[argument] = []hcl.Expression{a.Expr}
	}
	if !isNative {
		c.complete = c.complete && !diags.HasErrors()
		return found
	}
	for _, b := range native.Blocks {
		argument := b.Type
		if argument == "dynamic" && len(b.Labels) > 0 {
			argument = b.Labels[0]
		}
		inner := slices.Concat(slices.Collect(maps.Values(c.argumentsOf(b.Body)))...)
		found[argument] = append(found[argument], inner...)
	}
	return found
}

// ignoredBy returns the arguments that a resource's ignore_changes names.
func ignoredBy(b *hcl.Block) (arguments []string) {
	for _, lifecycle := range tffiles.Nested(hcl.Blocks{b}, "lifecycle") {
		list := tffiles.Argument(lifecycle.Body, "ignore_changes")
		if list == nil {
			continue
		}
		items, diags := hcl.ExprList(list)
		if diags.HasErrors() { // the keyword all
			return []string{every}
		}
		for _, item := range items {
			arguments = append(arguments, rootName(item))
		}
	}
	return arguments
}

// rootName returns the first name of a static reference, which JSON and old configurations write as a string.
func rootName(e hcl.Expression) string {
	if text, isText := tffiles.Literal(e); isText {
		return text[:strings.IndexAny(text+".", ".[")]
	}
	if refs := e.Variables(); len(refs) > 0 {
		return refs[0].RootName()
	}
	return every
}

func child(key, call string) string { return strings.TrimPrefix(key+"."+call, ".") }

// parent returns the call of a module other than the root.
func parent(key string) name {
	at := strings.LastIndex(key, ".")
	return name{key[:max(at, 0)], key[at+1:]}
}

// address returns the object's Terraform address, without instance keys.
func (n name) address() string {
	if n.module == "" {
		return n.object
	}
	return "module." + strings.ReplaceAll(n.module, ".", ".module.") + "." + n.object
}

func nameOf(address string) name {
	var n name
	for strings.HasPrefix(address, "module.") {
		call, rest, _ := strings.Cut(strings.TrimPrefix(address, "module."), ".")
		n.module = child(n.module, call)
		address = rest
	}
	n.object = address
	return n
}

func (n name) is(kind string) bool { return strings.HasPrefix(n.object, kind+".") }

func (n name) isManaged() bool {
	return !slices.ContainsFunc([]string{"data", "ephemeral", "action", "provider"}, n.is)
}

func (n name) isRemoteState() bool { return n.is("data.terraform_remote_state") }

package rootconfig

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Providers is everything in a configuration that decides where its objects are read from.
type Providers struct {
	// Text has the provider blocks, the blocks that choose one, and every definition that they refer to.
	Text string
	// Variables are the root's variables that Text refers to.
	Variables []string
	// Outputs are those of remote states. An empty name means all.
	Outputs []RemoteOutput
	// ReadsFiles says that a value may come from a file.
	ReadsFiles bool
}

// RemoteOutput is an output of a terraform_remote_state block, whose address has no instance keys.
type RemoteOutput struct{ Address, Name string }

var readsFile = regexp.MustCompile(`\b(file\w*|templatefile)\(|\bdata\.(local_|external\.|sops_)`)

// Providers follows the references of the provider blocks. It evaluates nothing.
func (modules Modules) Providers() Providers {
	w := providerWalk{modules: modules, seen: map[symbol]bool{}}
	w.index = index{texts: map[string][]byte{}}
	for _, module := range modules {
		for _, file := range module {
			w.texts[file.Path] = file.Text
		}
	}
	for _, key := range slices.Sorted(maps.Keys(modules)) {
		for _, b := range modules[key].Blocks("provider") {
			w.block(key, b)
		}
		for _, b := range slices.Concat(modules[key].Blocks("resource"), modules[key].Blocks("module")) {
			for _, name := range []string{"provider", "providers"} {
				if e := tffiles.Argument(b.Body, name); e != nil {
					fmt.Fprintf(&w.out, "%q %q %q\n", key, b.Labels, w.text(e.Range()))
				}
			}
		}
	}
	for ; len(w.due) > 0; w.due = w.due[1:] {
		w.define(w.due[0])
	}
	w.found.Text = w.out.String()
	w.found.ReadsFiles = readsFile.MatchString(w.found.Text)
	return w.found
}

type providerWalk struct {
	index

	modules Modules
	seen    map[symbol]bool
	due     []symbol
	out     strings.Builder
	found   Providers
}

func (w *providerWalk) block(key string, b *hcl.Block) {
	fmt.Fprintf(&w.out, "%q %s %q\n", key, b.Type, b.Labels)
	w.body(key, b.Body)
}

func (w *providerWalk) body(key string, body hcl.Body) {
	own, _ := body.JustAttributes() // JustAttributes returns the attributes even if it complains about blocks
	for _, name := range slices.Sorted(maps.Keys(own)) {
		w.expression(key, name, own[name].Expr)
	}
	if native, ok := body.(*hclsyntax.Body); ok {
		for _, b := range native.Blocks {
			w.block(key, b.AsHCLBlock())
		}
	}
}

func (w *providerWalk) expression(key, name string, e hcl.Expression) {
	if e == nil {
		return
	}
	fmt.Fprintf(&w.out, "%q %s = %q\n", key, name, w.text(e.Range()))
	for _, ref := range e.Variables() {
		w.follow(key, w.names(ref))
	}
}

func (w *providerWalk) follow(key string, names []string) {
	if len(names) < 2 {
		return
	}
	length := 2
	switch names[0] {
	case "data", "ephemeral":
		length = min(3, len(names))
	case "module":
		key = child(key, names[1])
		names = append([]string{"output"}, names[2:]...)
		length = min(2, len(names))
	}
	name := symbol{key, strings.Join(names[:length], ".")}
	if strings.HasPrefix(name.name, "data.terraform_remote_state.") {
		read := RemoteOutput{Address: prefix(key) + name.name}
		if len(names) > 4 {
			read.Name = names[4]
		}
		w.found.Outputs = append(w.found.Outputs, read)
	}
	if !w.seen[name] {
		w.seen[name] = true
		w.due = append(w.due, name)
	}
}

// define adds the definitions of a name.
func (w *providerWalk) define(s symbol) {
	kind, rest, _ := strings.Cut(s.name, ".")
	module := w.modules[s.module]
	switch kind {
	case "local":
		for _, b := range module.Blocks("locals") {
			w.expression(s.module, s.name, tffiles.Argument(b.Body, rest))
		}
	case "output":
		for _, b := range labelled(module, "output", rest) {
			w.expression(s.module, s.name, tffiles.Argument(b.Body, "value"))
		}
	case "var":
		w.variable(s.module, rest)
	case "data", "ephemeral":
		for _, b := range labelled(module, kind, rest) {
			w.block(s.module, b)
		}
	default:
		for _, b := range labelled(module, "resource", s.name) {
			w.block(s.module, b)
		}
	}
}

func (w *providerWalk) variable(key, name string) {
	for _, b := range labelled(w.modules[key], "variable", name) {
		w.expression(key, "var."+name, tffiles.Argument(b.Body, "default"))
		w.expression(key, "var."+name, tffiles.Argument(b.Body, "type")) // it may have defaults too
	}
	if key == "" {
		w.found.Variables = append(w.found.Variables, name)
		return
	}
	dot := strings.LastIndex(key, ".")
	parent := key[:max(dot, 0)]
	for _, call := range labelled(w.modules[parent], "module", key[dot+1:]) {
		for _, argument := range []string{name, "for_each", "count"} {
			w.expression(parent, key+"."+argument, tffiles.Argument(call.Body, argument))
		}
	}
}

// labelled returns the blocks of a kind whose labels, joined by dots, are name. An empty name matches all.
func labelled(module tffiles.Module, kind, name string) hcl.Blocks {
	return slices.DeleteFunc(module.Blocks(kind), func(b *hcl.Block) bool { return name != "" && strings.Join(b.Labels, ".") != name })
}

// Assignments returns the text that a variable file gives to some variables.
func Assignments(file string, text []byte, variables []string) string {
	text = []byte(strings.TrimLeft(string(text), "\ufeff")) // HCL's source ranges do not count a byte order mark
	body, _ := tffiles.Parse(file, text)
	var assigned strings.Builder
	for _, name := range variables {
		if e := tffiles.Argument(body, name); e != nil {
			fmt.Fprintf(&assigned, "%s = %q\n", name, e.Range().SliceBytes(text))
		}
	}
	return assigned.String()
}

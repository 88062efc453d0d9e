// Package overlay writes the configuration that gives a terraform_remote_state block other outputs.
//
// A copy of the block reads the real state. An override points the block itself at a local state that has
// only the new outputs, and passes the copy's outputs as its defaults. So no real output is written to a file.
package overlay

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Suffix ends the name of a block's copy.
const Suffix = "_chant_real"

const dataSource = "terraform_remote_state"

// copied are the arguments that a block's copy gets. Postconditions are left out, because they must check the overlay.
var copied = []string{"backend", "config", "count", "defaults", "depends_on", "for_each", "provider", "workspace"}

// Block is a terraform_remote_state block of a module.
type Block struct {
	name string
	// definitions are the block and then its overrides.
	definitions []definition
}

type definition struct {
	json      bool
	arguments map[string]string // the text of each expression
}

// Find returns the block with a name, if the module has it.
func Find(module tffiles.Module, name string) (_ Block, found bool) {
	b := Block{name: name}
	for _, file := range module {
		for _, data := range (tffiles.Module{file}).Blocks("data") {
			if slices.Equal(data.Labels, []string{dataSource, name}) {
				b.definitions = append(b.definitions, definitionOf(file, data))
			}
		}
	}
	return b, len(b.definitions) > 0
}

func definitionOf(file tffiles.File, b *hcl.Block) definition {
	d := definition{json: strings.HasSuffix(file.Path, ".json"), arguments: map[string]string{}}
	for _, name := range copied {
		if e := tffiles.Argument(b.Body, name); e != nil {
			d.arguments[name] = string(e.Range().SliceBytes(file.Text))
		}
	}
	return d
}

// Files returns the files to add to the block's module, by name. table is an expression for the path of
// a [Table]. Without readReal, the block has only the overlay's outputs.
func (b Block) Files(table string, readReal bool) map[string]string {
	prefix := "zzzz_chant_" + b.name // overrides are merged in the order of their names
	files := map[string]string{prefix + "_override.tf": b.override(table, readReal)}
	for i, d := range b.definitions {
		name := fmt.Sprintf("%s.%d", prefix, i)
		if i > 0 {
			name += "_override"
		}
		switch {
		case !readReal:
		case d.json:
			files[name+".tf.json"] = d.asJSON(b.name + Suffix)
		default:
			files[name+".tf"] = d.asHCL(b.name + Suffix)
		}
	}
	return files
}

func (d definition) asHCL(name string) string {
	var text strings.Builder
	fmt.Fprintf(&text, "data %q %q {\n", dataSource, name)
	for _, argument := range slices.Sorted(maps.Keys(d.arguments)) {
		fmt.Fprintf(&text, "  %s = %s\n", argument, d.arguments[argument])
	}
	return text.String() + "}\n"
}

func (d definition) asJSON(name string) string {
	var fields []string
	for _, argument := range slices.Sorted(maps.Keys(d.arguments)) {
		fields = append(fields, fmt.Sprintf("%q: %s", argument, d.arguments[argument]))
	}
	return fmt.Sprintf(`{"data": {%q: {%s: {%s}}}}`, dataSource, digest.StringOf(name), strings.Join(fields, ", "))
}

func (b Block) override(table string, readReal bool) string {
	entries := "jsondecode(file(" + table + "))"
	entry := entries + ".other"
	defaults := ""
	if readReal {
		copied := "data." + dataSource + "." + b.name + Suffix + b.instance()
		source := fmt.Sprintf("nonsensitive(sensitive(jsonencode([%[1]s.backend, %[1]s.workspace, %[1]s.config])))", copied)
		entry = fmt.Sprintf("try([for e in %s.reads : e if jsonencode(e.source) == %s][0], %s)", entries, source, entry)
		defaults = fmt.Sprintf("  defaults = merge(%[1]s.defaults, { for name, value in %[1]s.outputs : name => value if !contains(%[2]s.removed, name) })\n", copied, entry)
	}
	return fmt.Sprintf("data %q %q {\n  backend = \"local\"\n  workspace = \"default\"\n  config = { path = %s.path }\n%s}\n", dataSource, b.name, entry, defaults)
}

func (b Block) instance() string {
	for _, d := range b.definitions {
		switch {
		case d.arguments["for_each"] != "":
			return "[each.key]"
		case d.arguments["count"] != "":
			return "[count.index]"
		}
	}
	return ""
}

// Entry is the overlay of the instances of a block that have one source.
type Entry struct {
	// Source is an array of the instance's backend, workspace and config.
	Source  digest.Value
	Path    string // of the [State]
	Outputs map[string]engine.Output
}

// Table returns the file that gives each instance of a block its entry. other is for every other source.
func Table(reads []Entry, other Entry) string {
	items := make([]digest.Value, len(reads))
	for i, e := range reads {
		items[i] = e.value()
	}
	return digest.ObjectOf(map[string]digest.Value{"reads": digest.ArrayOf(items...), "other": other.value()}).String()
}

func (e Entry) value() digest.Value {
	var removed []digest.Value
	for _, name := range slices.Sorted(maps.Keys(e.Outputs)) {
		if e.Outputs[name].Value.IsAbsent() {
			removed = append(removed, digest.StringOf(name))
		}
	}
	return digest.ObjectOf(map[string]digest.Value{"source": e.Source, "path": digest.StringOf(e.Path), "removed": digest.ArrayOf(removed...)})
}

// State returns a state that has only some outputs.
func State(outputs map[string]engine.Output) string {
	stored := map[string]digest.Value{}
	for name, o := range outputs {
		if !o.Value.IsAbsent() {
			stored[name] = digest.ObjectOf(map[string]digest.Value{"value": o.Value, "type": o.Type})
		}
	}
	return fmt.Sprintf(`{"version": 4, "terraform_version": "1.0.0", "serial": 1, "lineage": "overlay", "outputs": %s, "resources": []}`, digest.ObjectOf(stored))
}

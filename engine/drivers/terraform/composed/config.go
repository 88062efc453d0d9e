// Package composed reads the configuration of a group's members, and generates the root that calls each as a
// module. It reports the code that would behave differently in a module, such as path.root. It runs nothing.
package composed

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Config has what the generated root must know about a member's configuration.
type Config struct {
	Variables map[string]Parsing
	Outputs   map[string]bool // whether declared sensitive
	// Providers lists the root's own provider configurations, as a state names them.
	Providers []string
	// ProviderBlocks reports that the root or one of its modules configures a provider. Its call then cannot have
	// depends_on.
	ProviderBlocks bool
	Encryption     bool // whether OpenTofu encrypts its state and plans
	RemoteStates   []RemoteState
	// Problems lists the reasons why the root cannot be called as a module.
	Problems []string
}

// Parsing is how Terraform reads a value from the command line or the environment. An untyped or primitive
// variable takes the text literally. Any other parses it as an expression.
type Parsing int

// Untyped variables and those of a primitive type take the text itself, others
// an expression.
const (
	Untyped Parsing = iota
	Primitive
	Any
	Complex
)

// RemoteState is one terraform_remote_state data source.
type RemoteState struct {
	Address string
	Backend string            // empty unless it is a string literal
	Config  map[string]string // the settings that are string literals
}

// Module is a directory of configuration.
type Module struct {
	Path string // relative to the tree
	Root bool   // the member itself, not a module that it calls
}

// ReadConfig reads a member's modules. planner is terraform or tofu.
func ReadConfig(tree fs.FS, modules []Module, planner string) (Config, error) {
	c := Config{Variables: map[string]Parsing{}, Outputs: map[string]bool{}}
	for _, m := range modules {
		files, err := tffiles.Load(tree, m.Path, cmp.Or(planner, "terraform"))
		if err != nil {
			return Config{}, fmt.Errorf("reading configuration: %w", err)
		}
		r := reader{config: &c, root: m.Root, planner: planner, sources: map[string]string{}}
		for _, file := range files {
			if err := r.file(file); err != nil {
				return Config{}, err
			}
		}
		r.finish()
	}
	slices.Sort(c.Problems)
	c.Problems = slices.Compact(c.Problems)
	return c, nil
}

// reader reads the files of one module.
type reader struct {
	config  *Config
	root    bool
	planner string
	// sources are the required providers by their local names; configs the
	// provider configurations, by local name and alias.
	sources map[string]string
	configs [][2]string
}

func (r *reader) file(file tffiles.File) error {
	body, diags := file.Body()
	if diags.HasErrors() {
		return fmt.Errorf("reading configuration: %w", diags)
	}
	name := path.Base(file.Path)
	if native, ok := body.(*hclsyntax.Body); ok {
		r.problems(syntaxProblems(name, native))
	} else {
		r.problems(textProblems(name, file.Text))
	}
	content, _, diags := body.PartialContent(tffiles.Schema())
	if diags.HasErrors() {
		return fmt.Errorf("reading configuration: %w", diags)
	}
	for _, b := range content.Blocks {
		r.block(name, b)
	}
	return nil
}

func (r *reader) problems(found []string) { r.config.Problems = append(r.config.Problems, found...) }

func (r *reader) block(file string, b *hcl.Block) {
	switch b.Type {
	case "terraform":
		r.settings(b)
	case "import":
		r.problems([]string{fmt.Sprintf("%s has an import block, which only a root may have", file)})
	case "variable":
		if kind := attribute(b, "type"); r.root && (kind != nil || !declared(r.config.Variables, b.Labels[0])) {
			r.config.Variables[b.Labels[0]] = parsing(kind)
		}
	case "output":
		if r.root {
			r.config.Outputs[b.Labels[0]] = r.config.Outputs[b.Labels[0]] || isTrue(attribute(b, "sensitive"))
		}
	case "provider":
		r.config.ProviderBlocks = true
		alias, _ := plainText(attribute(b, "alias"))
		r.configs = append(r.configs, [2]string{b.Labels[0], alias})
	case "data":
		r.data(file, b)
	case "resource":
		r.provisioners(file, b)
	}
}

func declared(variables map[string]Parsing, name string) bool {
	_, ok := variables[name]
	return ok
}

// attribute returns an argument of a block, or nil.
func attribute(b *hcl.Block, name string) hcl.Expression { return tffiles.Argument(b.Body, name) }

// isTrue evaluates a boolean argument such as sensitive. An expression that it cannot read counts as true, so that a
// value is hidden when in doubt.
func isTrue(e hcl.Expression) bool {
	if e == nil {
		return false
	}
	v, diags := tffiles.Value(e)
	return diags.HasErrors() || !v.IsKnown() || v.IsNull() || v.Type().FriendlyName() != "bool" || v.True()
}

// plainText returns the value of a string literal, and false for any other expression.
func plainText(e hcl.Expression) (string, bool) {
	if e == nil {
		return "", false
	}
	v, diags := tffiles.Value(e)
	if diags.HasErrors() || !v.IsKnown() || v.IsNull() || v.Type().FriendlyName() != "string" {
		return "", false
	}
	return v.AsString(), true
}

// parsing returns the Parsing for a type constraint, which may be nil.
func parsing(kind hcl.Expression) Parsing {
	if kind == nil {
		return Untyped
	}
	word := hcl.ExprAsKeyword(kind)
	if text, ok := plainText(kind); ok && word == "" {
		word = text // before Terraform 0.12, types were quoted
	}
	switch word {
	case "string", "number", "bool":
		return Primitive
	case "any":
		return Any
	}
	return Complex
}

// settings reads a terraform block.
func (r *reader) settings(b *hcl.Block) {
	content, _, _ := b.Body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "required_providers"}, {Type: "encryption"}}})
	for _, inner := range content.Blocks {
		if inner.Type == "encryption" {
			r.config.Encryption = r.config.Encryption || r.root
			continue
		}
		attributes, _ := inner.Body.JustAttributes()
		for name, a := range attributes {
			r.sources[name] = sourceOf(a.Expr)
		}
	}
}

// sourceOf returns the source of a required provider, or "" if that is not a literal.
func sourceOf(e hcl.Expression) string {
	pairs, diags := hcl.ExprMap(e)
	if diags.HasErrors() {
		return ""
	}
	for _, pair := range pairs {
		key := hcl.ExprAsKeyword(pair.Key)
		if text, ok := plainText(pair.Key); ok && key == "" {
			key = text
		}
		if key == "source" {
			source, _ := plainText(pair.Value)
			return source
		}
	}
	return ""
}

// finish resolves the addresses of the provider configurations, after all files are read. Only the root's
// matter, because a state names those of a module under the module's address.
func (r *reader) finish() {
	if !r.root {
		return
	}
	for _, c := range r.configs {
		address := `provider["` + r.address(c[0]) + `"]`
		if c[1] != "" {
			address += "." + c[1]
		}
		r.config.Providers = append(r.config.Providers, address)
	}
	slices.Sort(r.config.Providers)
	r.config.Providers = slices.Compact(r.config.Providers)
}

// address is the full address of a provider by its local name.
func (r *reader) address(name string) string {
	source := r.sources[name]
	if source == "" && name == "terraform" {
		return "terraform.io/builtin/terraform"
	}
	if source == "" {
		source = name
	}
	parts := strings.Split(strings.ToLower(source), "/")
	if len(parts) == 1 {
		parts = append([]string{"hashicorp"}, parts...)
	}
	if len(parts) == 2 {
		host := "registry.terraform.io"
		if r.planner == "tofu" || r.planner == "choudoufu" {
			host = "registry.opentofu.org"
		}
		parts = append([]string{host}, parts...)
	}
	return strings.Join(parts, "/")
}

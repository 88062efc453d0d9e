// Package rootconfig reads what the driver must know of a root before Terraform runs.
// It skips what does not parse, because Terraform reports that better.
package rootconfig

import (
	"cmp"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Root describes a root module and its variable files.
type Root struct {
	Files     int    // number of configuration files
	Backend   string // empty for none
	Estate    string // of a live choudoufu root
	Variables map[string]Variable
	// BackendText has the settings of the backend or cloud block in effect, without spacing.
	BackendText string
	// Early says that OpenTofu may need variables to load the configuration.
	Early bool
	// Const names the variables with const = true, whose values Terraform needs to load the configuration.
	Const []string
	// Undeclared are the assignments in variable files that match no variable.
	Undeclared []Assignment
	// Secrets are the strings and numbers that defaults, variable files and the
	// environment give to sensitive and ephemeral variables.
	Secrets []string
	// OverLimit names a file that exceeds a limit. The other fields are then incomplete.
	OverLimit string
}

// Variable is a declared input variable.
type Variable struct{ Sensitive, Ephemeral bool }

// Secret reports whether the value must not be shown.
func (v Variable) Secret() bool { return v.Sensitive || v.Ephemeral }

// Assignment names a variable in a variable file.
type Assignment struct{ File, Name string }

// HasEphemeral reports whether any variable is ephemeral.
func (r Root) HasEphemeral() bool {
	for _, v := range r.Variables {
		if v.Ephemeral {
			return true
		}
	}
	return false
}

// Read reads the root in dir. planner is terraform or a fork of it; env holds KEY=VALUE pairs.
func Read(tree fs.FS, dir, planner string, varFiles, env []string) Root {
	r := reader{Root{Variables: map[string]Variable{}}, map[string][]string{}}
	module, _ := tffiles.Load(tree, dir, planner)
	names, _ := tffiles.Names(tree, dir)
	r.config(module)
	r.estate(r.parse(tree, path.Join(dir, "estate.chdf.hcl")))
	for _, file := range slices.Concat(tffiles.VarFiles(names), varFiles) {
		attributes, _ := r.parse(tree, path.Join(dir, file)).JustAttributes()
		for name, a := range attributes {
			if _, ok := r.Variables[name]; !ok {
				r.Undeclared = append(r.Undeclared, Assignment{file, name})
			}
			r.values[name] = append(r.values[name], leaves(r.value(a.Expr))...)
		}
	}
	for name, v := range r.Variables {
		if v.Secret() {
			r.Secrets = slices.Concat(r.Secrets, r.values[name], r.fromEnv(env, name))
		}
	}
	return r.Root
}

type reader struct {
	Root
	values map[string][]string // by variable
}

func (r *reader) parse(tree fs.FS, name string) hcl.Body {
	text, _ := tffiles.Read(tree, name)
	body, diags := tffiles.Parse(name, text)
	r.note(diags)
	return body
}

func (r *reader) note(diags hcl.Diagnostics) {
	r.OverLimit = cmp.Or(r.OverLimit, tffiles.OverLimit(diags))
}

func (r *reader) value(e hcl.Expression) cty.Value {
	v, diags := tffiles.Value(e)
	r.note(diags)
	return v
}

// flag reads a boolean, which may be written as a string.
func (r *reader) flag(e hcl.Expression, into *bool) {
	if v, err := convert.Convert(r.value(e), cty.Bool); err == nil && v.IsKnown() && !v.IsNull() {
		*into = v.True()
	}
}

func (r *reader) config(module tffiles.Module) {
	r.Files = len(module)
	for _, file := range module {
		r.note(file.Limits())
	}
	r.Early = len(module.Blocks("module")) > 0 || slices.ContainsFunc(slices.Concat(module.Blocks("terraform"), module.Blocks("provider")), hasReference)
	for settings := range slices.Chunk(module.Blocks("terraform"), 1) {
		for _, b := range tffiles.Nested(settings, "backend", "type") {
			r.Backend, r.BackendText = b.Labels[0], b.Labels[0]+textOf(module, b)
		}
		for _, b := range tffiles.Nested(settings, "cloud") {
			r.Backend, r.BackendText = "cloud", textOf(module, b)
		}
		for _, live := range tffiles.Nested(settings, "live") {
			r.estate(live.Body)
		}
	}
	for _, b := range module.Blocks("variable") {
		name := b.Labels[0]
		v := r.Variables[name]
		content, _, _ := b.Body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "sensitive"}, {Name: "ephemeral"}, {Name: "const"}, {Name: "default"}}})
		for key, a := range content.Attributes {
			switch key {
			case "sensitive":
				r.flag(a.Expr, &v.Sensitive)
			case "ephemeral":
				r.flag(a.Expr, &v.Ephemeral)
			case "const":
				var isConst bool
				if r.flag(a.Expr, &isConst); isConst {
					r.Const = append(r.Const, name)
				}
			default:
				r.values[name] = append(r.values[name], leaves(r.value(a.Expr))...)
			}
		}
		r.Variables[name] = v
	}
}

func textOf(module tffiles.Module, b *hcl.Block) string {
	var texts []string
	for _, file := range module {
		for _, a := range arguments(b.Body) {
			if a.Range.Filename == file.Path {
				texts = append(texts, strings.Join(strings.Fields(string(a.Range.SliceBytes(file.Text))), ""))
			}
		}
	}
	slices.Sort(texts)
	return strings.Join(texts, "\n")
}

// hasReference reports whether a block refers to a variable or another named value. It assumes so for a block in JSON.
func hasReference(b *hcl.Block) (found bool) {
	native, ok := b.Body.(*hclsyntax.Body)
	if !ok {
		return true
	}
	_ = hclsyntax.VisitAll(native, func(n hclsyntax.Node) hcl.Diagnostics {
		_, is := n.(*hclsyntax.ScopeTraversalExpr)
		found = found || is
		return nil
	})
	return found
}

func (r *reader) fromEnv(env []string, name string) []string {
	var found []string
	for _, pair := range env {
		if text, ok := strings.CutPrefix(pair, "TF_VAR_"+name+"="); ok {
			found = append(found, text)
			if e, diags := tffiles.ParseExpression("TF_VAR_"+name, text); !diags.HasErrors() {
				found = append(found, leaves(r.value(e))...)
			}
		}
	}
	return found
}

// leaves are the strings and numbers in a value.
func leaves(value cty.Value) []string {
	var found []string
	for _, v := range cty.DeepValues(value) {
		switch {
		case v.IsNull() || !v.IsKnown():
		case v.Type() == cty.String:
			found = append(found, v.AsString())
		case v.Type() == cty.Number && v.AsBigFloat().IsInt() && v.AsBigFloat().MantExp(nil) <= 512:
			found = append(found, v.AsBigFloat().Text('f', -1))
		}
	}
	return found
}

func (r *reader) estate(body hcl.Body) {
	if e := tffiles.Argument(body, "estate"); e != nil {
		r.Estate = strings.Join(leaves(r.value(e)), "")
	}
}

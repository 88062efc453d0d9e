package rootconfig

import (
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

var credentialName = regexp.MustCompile(`(?i)token|password|secret|credential|kube_?config|(client|access|api|private)_?key`)

// TokenProviders returns the providers of a module that may take a credential from a data source.
// A module's output may come from one, and so may a variable unless the module is the root.
func TokenProviders(module tffiles.Module, root bool) (names []string) {
	for file := range slices.Chunk(module, 1) {
		for _, provider := range file.Blocks("provider") {
			if slices.ContainsFunc(arguments(provider.Body), func(a *hcl.Attribute) bool {
				return namesCredential(a, file[0].Text) && mayReadData(module, a.Expr, root, map[string]bool{})
			}) {
				names = append(names, provider.Labels[0])
			}
		}
	}
	return names
}

// namesCredential reports whether an argument's name suggests a credential. It ignores exec, whose program runs again in the apply.
func namesCredential(a *hcl.Attribute, text []byte) bool {
	object, ok := a.Expr.(*hclsyntax.ObjectConsExpr)
	if !ok {
		return credentialName.Match(a.Range.SliceBytes(text))
	}
	return credentialName.MatchString(a.Name) || slices.ContainsFunc(object.Items, func(item hclsyntax.ObjectConsItem) bool {
		return hcl.ExprAsKeyword(item.KeyExpr) != "exec" && credentialName.Match(hcl.RangeBetween(item.KeyExpr.Range(), item.ValueExpr.Range()).SliceBytes(text))
	})
}

// arguments returns the arguments of a body and of its nested blocks. It skips exec, whose program runs again in the
// apply.
func arguments(body hcl.Body) (all []*hcl.Attribute) {
	own, _ := body.JustAttributes() // JustAttributes returns the attributes even if it complains about blocks
	for name, a := range own {
		if name != "exec" {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, func(a, b *hcl.Attribute) int { return strings.Compare(a.Name, b.Name) })
	if native, ok := body.(*hclsyntax.Body); ok {
		for _, b := range native.Blocks {
			if b.Type != "exec" {
				all = append(all, arguments(b.Body)...)
			}
		}
	}
	return all
}

func mayReadData(module tffiles.Module, e hcl.Expression, root bool, seen map[string]bool) bool {
	return e != nil && slices.ContainsFunc(e.Variables(), func(ref hcl.Traversal) bool {
		if kind := ref.RootName(); kind != "local" || len(ref) < 2 {
			return kind == "data" || kind == "module" || kind == "var" && !root
		}
		local, _ := ref[1].(hcl.TraverseAttr)
		if seen[local.Name] {
			return false
		}
		seen[local.Name] = true
		return slices.ContainsFunc(module.Blocks("locals"), func(b *hcl.Block) bool {
			return mayReadData(module, tffiles.Argument(b.Body, local.Name), root, seen)
		})
	})
}

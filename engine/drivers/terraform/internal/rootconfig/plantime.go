package rootconfig

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

const planTime = "plantimestamp"

// MentionsPlanTime reports whether any file has the name of the function plantimestamp. It parses nothing.
func (modules Modules) MentionsPlanTime() bool {
	for _, module := range modules {
		for _, file := range module {
			if bytes.Contains(file.Text, []byte(planTime)) {
				return true
			}
		}
	}
	return false
}

// PlanTimeUses returns the arguments of resources, and the root's outputs, that may be computed from plantimestamp().
func (modules Modules) PlanTimeUses() (uses []Use) {
	f := modules.index().flow(func(string, string, []string) bool { return false })
	f.function = planTime
	for _, key := range slices.Sorted(maps.Keys(modules)) {
		for _, b := range modules[key].Blocks("resource") {
			groups := byTopName(b.Body)
			for _, name := range slices.Sorted(maps.Keys(groups)) {
				if slices.ContainsFunc(groups[name], func(a *hcl.Attribute) bool { return f.origin(scopeOf(key, b), a.Expr, nil) != "" }) {
					uses = append(uses, Use{Kind: Argument, Address: prefix(key) + strings.Join(b.Labels, "."), Argument: name})
				}
			}
		}
	}
	for _, b := range modules[""].Blocks("output") {
		if address := "output." + b.Labels[0]; f.lookup(symbol{name: address}, nil) != "" {
			uses = append(uses, Use{Kind: Argument, Address: address})
		}
	}
	return uses
}

// calls reports whether an expression in native syntax calls a function.
func calls(e hcl.Expression, function string) (found bool) {
	if native, ok := e.(hclsyntax.Expression); ok {
		_ = hclsyntax.VisitAll(native, func(n hclsyntax.Node) hcl.Diagnostics {
			if call, isCall := n.(*hclsyntax.FunctionCallExpr); isCall && strings.TrimPrefix(call.Name, "core::") == function {
				found = true
			}
			return nil
		})
	}
	return found
}

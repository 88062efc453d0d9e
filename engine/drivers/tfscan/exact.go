package tfscan

import (
	"slices"
	"strconv"

	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// narrowRemoteStates scans a root again if it is not clear which state a terraform_remote_state block reads. That scan is
// exact: it evaluates the functions and conditions whose arguments are known. Only its state locations are used, because
// stored approvals are bound to the inputs that the first scan finds.
func (t *Tree) narrowRemoteStates(req Request, states []*RemoteState) {
	unclear := func(s *RemoteState) bool { return len(s.Locations) != 1 || !s.Locations[0].Exact() }
	if !slices.ContainsFunc(states, unclear) {
		return
	}
	s := t.newScan(req)
	s.exact = true
	locations := map[string][]Location{}
	for _, state := range s.run().RemoteStates {
		locations[state.Address] = append(locations[state.Address], state.Locations...)
	}
	for _, state := range states {
		if found := locations[state.Address]; len(found) > 0 && s.budget >= 0 && unclear(state) {
			state.Locations = found
		}
	}
}

// exactCall evaluates a function call in an exact scan (see narrowRemoteStates). It returns nil in other scans, or if the
// result is not certain.
func (m *module) exactCall(call *hclsyntax.FunctionCallExpr, name string, args []value) value {
	if !m.exact || call.ExpandFinal || len(args) == 0 {
		return nil
	}
	first, certain := args[0].certain()
	// Only a regex call is known to succeed. Other expressions may fail although a scan has a value for them.
	matches := isCallOf(call.Args[0], "regex") && len(args[0]) == 1 && (certain || args[0][0].items != nil)
	switch {
	case name == "can" && (matches || slices.Equal(args[0], value{failed})):
		return text(strconv.FormatBool(matches))
	case name == "try" && matches, name == "coalesce" && first != "", name == "tobool" && certain:
		return args[0]
	case name == "lookup" && len(args) == 3:
		return exactLookup(args[0], args[1])
	case name == "contains" && len(args) == 2 && !isName(args[1]): // a scan cannot tell 1 from "1"
		return nil
	}
	return m.callPure(name, args)
}

// exactLookup returns the value of a key that a map certainly has, or nil.
func exactLookup(collection, key value) value {
	name, certain := key.certain()
	if !certain || len(collection) != 1 || !collection[0].exactKeys {
		return nil
	}
	return collection[0].items[name]
}

func isCallOf(e hclsyntax.Expression, function string) bool {
	call, ok := e.(*hclsyntax.FunctionCallExpr)
	return ok && call.Name == function
}

// compare decides comparisons of whole numbers in an exact scan. Otherwise it returns nil.
func (m *module) compare(e *hclsyntax.BinaryOpExpr, left, right value) value {
	if !m.exact {
		return nil
	}
	l, leftKnown := left.integer()
	r, rightKnown := right.integer()
	results := map[*hclsyntax.Operation]bool{
		hclsyntax.OpLessThan: l < r, hclsyntax.OpLessThanOrEqual: l <= r, hclsyntax.OpGreaterThan: l > r, hclsyntax.OpGreaterThanOrEqual: l >= r,
	}
	// Equality converts no string to a number.
	if _, literal := e.RHS.(*hclsyntax.LiteralValueExpr); l != r || literal && isCallOf(e.LHS, "length") {
		results[hclsyntax.OpEqual] = l == r
		results[hclsyntax.OpNotEqual] = l != r
	}
	if result, decided := results[e.Op]; decided && leftKnown && rightKnown {
		return text(strconv.FormatBool(result))
	}
	return nil
}

func (v value) integer() (n int, known bool) {
	s, _ := v.certain()
	n, err := strconv.Atoi(s)
	return n, err == nil
}

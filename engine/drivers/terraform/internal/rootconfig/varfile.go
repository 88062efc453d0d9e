package rootconfig

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// VarFile reads a variable file. public has its assignments to the root's variables that are not
// secret, in order of name. values are the strings and numbers of all assignments.
func (r Root) VarFile(name string, text []byte) (public string, values []string, ok bool) {
	text = bytes.TrimLeft(text, "\ufeff") // HCL's source ranges do not count a byte order mark
	body, syntax := tffiles.Parse(name, text)
	attributes, blocks := body.JustAttributes()
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(attributes)) {
		e := attributes[key].Expr
		value, diags := tffiles.Value(e)
		if tffiles.OverLimit(diags) != "" {
			return "", nil, false
		}
		values = append(values, leaves(value)...)
		if v, declared := r.Variables[key]; declared && !v.Secret() {
			fmt.Fprintf(&b, "%s = %s\n", key, e.Range().SliceBytes(text))
		}
	}
	return b.String(), values, !syntax.HasErrors() && !blocks.HasErrors()
}

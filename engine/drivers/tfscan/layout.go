package tfscan

import (
	"bytes"
	"path"
	"slices"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/project"
)

// HasLayout reports whether a file is in Terraform's own syntax, where comments and spacing mean nothing.
func HasLayout(file string) bool {
	return slices.Contains([]string{".tf", ".tofu", ".tfvars"}, path.Ext(file))
}

// SameCode reports whether two versions of such a file differ only in comments and spacing. A missing file is empty.
func SameCode(a, b []byte) bool {
	x, validX := codeOf(a)
	y, validY := codeOf(b)
	return validX && validY && slices.EqualFunc(x, y, func(x, y hclsyntax.Token) bool { return x.Type == y.Type && bytes.Equal(x.Bytes, y.Bytes) })
}

// codeOf returns the tokens of a file without comments and line ends. Line ends only separate items, so no two valid
// texts differ in them alone.
func codeOf(text []byte) (_ hclsyntax.Tokens, valid bool) {
	tokens, valid := tffiles.Tokens(text)
	return slices.DeleteFunc(tokens, func(t hclsyntax.Token) bool {
		return t.Type == hclsyntax.TokenComment || t.Type == hclsyntax.TokenNewline
	}), valid
}

// ReadsAsData reports whether the root may use the text of a file, because it names or watches the file
// or a directory above it.
func (in *Inputs) ReadsAsData(file string) bool {
	for top := range ancestors(file) {
		if in.paths[top] == withDocs {
			return true
		}
	}
	return in.namedByScript(file) || slices.ContainsFunc(in.globs, func(glob string) bool { return project.MatchGlob(glob, file) })
}

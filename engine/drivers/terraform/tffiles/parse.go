package tffiles

import (
	"bytes"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"
	"github.com/zclconf/go-cty/cty"
)

// Parse parses native syntax, or JSON if the name says so. After an error the body has what could be read.
// That is nothing if the text exceeds a limit: see OverLimit.
func Parse(name string, text []byte) (hcl.Body, hcl.Diagnostics) {
	text = withoutMark(text)
	if diags := check(name, text); diags != nil {
		return &hclsyntax.Body{}, diags
	}
	if isJSON(name) {
		file, diags := json.Parse(text, name)
		return file.Body, diags
	}
	file, diags := hclsyntax.ParseConfig(text, name, hcl.InitialPos)
	return file.Body, diags
}

func isJSON(name string) bool { return strings.HasSuffix(name, ".json") }

func check(name string, text []byte) hcl.Diagnostics {
	if isJSON(name) {
		return checkJSON(name, text)
	}
	return checkNative(name, text, hclsyntax.LexConfig, true)
}

func withoutMark(text []byte) []byte { return bytes.TrimPrefix(text, []byte("\ufeff")) }

// ParseExpression parses an expression in native syntax, with the limits of Parse.
func ParseExpression(name, text string) (hclsyntax.Expression, hcl.Diagnostics) {
	if diags := checkNative(name, []byte(text), hclsyntax.LexExpression, false); diags != nil {
		return &hclsyntax.LiteralValueExpr{Val: cty.DynamicVal}, diags
	}
	return hclsyntax.ParseExpression([]byte(text), name, hcl.InitialPos)
}

// ParseTemplate parses the content of a string, with the limits of Parse.
func ParseTemplate(name, text string) (hclsyntax.Expression, hcl.Diagnostics) {
	if diags := checkNative(name, []byte(text), hclsyntax.LexTemplate, false); diags != nil {
		return &hclsyntax.LiteralValueExpr{Val: cty.DynamicVal}, diags
	}
	return hclsyntax.ParseTemplate([]byte(text), name, hcl.InitialPos)
}

// Tokens returns the tokens of a file in native syntax, unless it has an error.
func Tokens(text []byte) (_ hclsyntax.Tokens, valid bool) {
	if _, diags := Parse("", text); diags.HasErrors() {
		return nil, false
	}
	tokens, _ := hclsyntax.LexConfig(text, "", hcl.InitialPos)
	return tokens, true
}

// Package tffiles finds and parses the files of a Terraform or OpenTofu module. All readers of
// configuration use it, so that they agree with each other and with the planner. It is the only caller of the
// HCL parser and evaluator, and keeps both within limits.
package tffiles

import (
	"bytes"
	"errors"
	"io/fs"
	"path"
	"strings"
	"sync"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"
	"github.com/zclconf/go-cty/cty"
)

// File is one configuration file.
type File struct {
	Path string
	Text []byte
	// Body parses the file when it is first called.
	Body func() (hcl.Body, hcl.Diagnostics)
}

// Module is the files of one directory, with overrides last.
type Module []File

// Names lists the files and links of a directory.
func Names(tree fs.FS, dir string) (names []string, err error) {
	entries, err := fs.ReadDir(tree, dir)
	for _, e := range entries {
		if !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// Load reads a module, following links. After an error, a file that could not be read is empty.
func Load(tree fs.FS, dir, planner string) (Module, error) {
	names, failed := Names(tree, dir)
	var module Module
	for _, name := range ConfigFiles(names, planner) {
		file := path.Join(dir, name)
		text, err := Read(tree, file)
		text, failed = withoutMark(text), errors.Join(failed, err)
		module = append(module, File{file, text, sync.OnceValues(func() (hcl.Body, hcl.Diagnostics) { return Parse(file, text) })})
	}
	return module, failed
}

// Schema gives the labels of each top-level block, which JSON syntax does not show.
func Schema() *hcl.BodySchema {
	schema := &hcl.BodySchema{}
	for labels, kinds := range [][]string{
		{"terraform", "locals", "import", "moved", "removed"},
		{"variable", "output", "module", "provider", "check"},
		{"resource", "data", "ephemeral", "action"},
	} {
		for _, kind := range kinds {
			schema.Blocks = append(schema.Blocks, hcl.BlockHeaderSchema{Type: kind, LabelNames: []string{"type", "name"}[2-labels:]})
		}
	}
	return schema
}

// Blocks returns the top-level blocks of one kind. It skips what does not parse, which the planner reports better.
func (m Module) Blocks(kind string) (blocks hcl.Blocks) {
	for _, file := range m {
		if strings.HasSuffix(file.Path, ".json") || bytes.Contains(file.Text, []byte(kind)) {
			body, _ := file.Body()
			content, _, _ := body.PartialContent(Schema())
			blocks = append(blocks, content.Blocks.OfType(kind)...)
		}
	}
	return blocks
}

// Nested returns the blocks of one kind inside other blocks.
func Nested(outer hcl.Blocks, kind string, labels ...string) (blocks hcl.Blocks) {
	for _, b := range outer {
		content, _, _ := b.Body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: kind, LabelNames: labels}}})
		blocks = append(blocks, content.Blocks...)
	}
	return blocks
}

// Argument returns an argument's expression, or nil.
func Argument(body hcl.Body, name string) hcl.Expression {
	content, _, _ := body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: name}}})
	if a := content.Attributes[name]; a != nil {
		return a.Expr
	}
	return nil
}

// Literal returns the value of a string literal. It evaluates nothing else, because its callers
// run outside the sandbox. e may be nil.
func Literal(e hcl.Expression) (string, bool) {
	if template, ok := e.(*hclsyntax.TemplateExpr); ok && template.IsStringLiteral() || json.IsJSONExpression(e) {
		if v, _ := e.Value(nil); v.Type() == cty.String {
			return v.AsString(), true
		}
	}
	return "", false
}

// Limits returns the error of a file that exceeds a limit. It parses only a long file.
func (f File) Limits() hcl.Diagnostics { return check(f.Path, f.Text) }

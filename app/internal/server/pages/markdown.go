package pages

import (
	"bytes"
	"fmt"
	"html"
	"html/template"
	"io"
	"regexp"
	"strings"
	"sync"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer"
	mdhtml "github.com/yuin/goldmark/v2/renderer/html"

	"github.com/chant-bot/chant/comments/changes"
)

var noteParser = sync.OnceValue(func() parser.Parser {
	return parser.New(parser.WithExtensions(extension.NewTableParser()))
})

// noteRenderer drops raw HTML and unsafe links. The pages' content security policy forbids the styles that align cells.
var noteRenderer = sync.OnceValue(func() mdhtml.Renderer {
	tables := extension.NewTableHTMLRenderer(extension.WithTableCellAlignMethod(extension.TableCellAlignNone))
	return mdhtml.New(mdhtml.WithExtensions(tables, noteBlocks{}))
})

// markdown shows the text of a note.
func markdown(text string) (template.HTML, error) {
	var b bytes.Buffer
	source := []byte(text)
	if err := noteRenderer().Render(&b, source, noteParser().Parse(source)); err != nil {
		return "", fmt.Errorf("converting a note: %w", err)
	}
	return template.HTML(b.String()), nil //nolint:gosec // the renderer escapes all text
}

// noteBlocks renders the folds, the diffs and the code of a note.
type noteBlocks struct{}

func (noteBlocks) RendererOptions(*mdhtml.Config) []mdhtml.Option {
	render := mdhtml.NodeRendererFunc(renderBlock)
	return []mdhtml.Option{mdhtml.WithNodeRenderer(ast.KindHTMLBlock, render), mdhtml.WithNodeRenderer(ast.KindCodeBlock, render)}
}

func renderBlock(w io.Writer, source []byte, n ast.Node, entering bool, _ renderer.Context) (ast.WalkStatus, error) {
	if !entering {
		return ast.WalkContinue, nil
	}
	var shown string
	switch n := n.(type) {
	case *ast.HTMLBlock:
		first, _, _ := strings.Cut(n.Value.Str(source), "\n")
		shown = foldTag(first)
	case *ast.CodeBlock:
		language, _ := n.Language(source)
		shown = codeBlock(language, strings.TrimSuffix(n.Value.Str(source), "\n"))
	}
	_, err := io.WriteString(w, shown)
	return ast.WalkContinue, err
}

var foldStart = regexp.MustCompile(`^<details><summary>(.*)</summary>$`)

// foldTag returns a line of a note as safe HTML if it opens or closes a folded section. It returns "" for any other HTML,
// such as a note's hidden lines.
func foldTag(line string) string {
	if match := foldStart.FindStringSubmatch(line); match != nil {
		return "<details><summary>" + html.EscapeString(match[1]) + "</summary>\n"
	}
	if line == "</details>" {
		return "</details>\n"
	}
	return ""
}

func codeBlock(language, code string) string {
	if language != "diff" {
		return `<pre class="copy">` + html.EscapeString(code) + "</pre>\n"
	}
	var b strings.Builder
	for line := range strings.SplitSeq(code, "\n") {
		fmt.Fprintf(&b, "<span class=%q>%s</span>\n", mark(changes.Op((line + " ")[0])), html.EscapeString(line))
	}
	return `<pre class="diff">` + b.String() + "</pre>\n"
}

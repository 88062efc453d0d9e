package web

import (
	"bytes"
	"fmt"
	"html"
	"html/template"
	"regexp"
	"strings"
	"sync"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/util"

	"github.com/chant-bot/chant/comments/changes"
)

// converter drops raw HTML and unsafe links. The pages' content security policy forbids the styles that align cells.
var converter = sync.OnceValue(func() goldmark.Markdown {
	return goldmark.New(
		goldmark.WithExtensions(extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignNone))),
		goldmark.WithRendererOptions(renderer.WithNodeRenderers(util.Prioritized(noteBlocks{}, 0))),
	)
})

// markdown shows the text of a note.
func markdown(text string) (template.HTML, error) {
	var b bytes.Buffer
	if err := converter().Convert([]byte(text), &b); err != nil {
		return "", fmt.Errorf("converting a note: %w", err)
	}
	return template.HTML(b.String()), nil //nolint:gosec // the converter escapes all text
}

// noteBlocks renders the folds and the diffs of a note.
type noteBlocks struct{}

func (noteBlocks) RegisterFuncs(r renderer.NodeRendererFuncRegisterer) {
	r.Register(ast.KindHTMLBlock, blockWith(foldTag))
	r.Register(ast.KindFencedCodeBlock, func(w util.BufWriter, source []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
		if fenced, _ := n.(*ast.FencedCodeBlock); string(fenced.Language(source)) == "diff" {
			return blockWith(diffBlock)(w, source, n, entering)
		}
		return blockWith(func(lines []string) string {
			return `<pre class="copy">` + html.EscapeString(strings.Join(lines, "\n")) + "</pre>\n"
		})(w, source, n, entering)
	})
}

func blockWith(render func(lines []string) string) renderer.NodeRendererFunc {
	return func(w util.BufWriter, source []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		lines := strings.Split(strings.TrimSuffix(string(n.Lines().Value(source)), "\n"), "\n")
		_, err := w.WriteString(render(lines))
		return ast.WalkContinue, err
	}
}

var foldStart = regexp.MustCompile(`^<details><summary>(.*)</summary>$`)

// foldTag drops any other HTML, such as a note's hidden lines.
func foldTag(lines []string) string {
	if match := foldStart.FindStringSubmatch(lines[0]); match != nil {
		return "<details><summary>" + html.EscapeString(match[1]) + "</summary>\n"
	}
	if lines[0] == "</details>" {
		return "</details>\n"
	}
	return ""
}

func diffBlock(lines []string) string {
	var b strings.Builder
	for _, line := range lines {
		fmt.Fprintf(&b, "<span class=%q>%s</span>\n", mark(changes.Op((line + " ")[0])), html.EscapeString(line))
	}
	return `<pre class="diff">` + b.String() + "</pre>\n"
}

package command

import (
	"bytes"
	"regexp"
	"sort"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	extast "github.com/yuin/goldmark/v2/extension/ast"
	"github.com/yuin/goldmark/v2/parser"
)

const (
	inCode      = "in a code block"
	inFormatted = "in formatted text"
)

// line is one source line that a reader sees.
type line struct {
	number int
	text   string // HTML comments removed
	quoted bool   // at any depth
	// plainStart is the text before its first formatting.
	plainStart string
	where      string // why it cannot be a command, such as "in a quote"; "" if it can
}

// lines returns the visible lines of a body in order, without those in HTML comments. Only a plain-text line of a
// paragraph can be a command, and not in a quote, list, table, heading or HTML element.
func lines(src []byte) []line {
	doc := parser.New(parser.WithExtensions(extension.NewTableParser(), extension.NewStrikethroughParser(), extension.NewFootnoteParser())).Parse(src)
	c := collector{src: src, starts: lineStarts(src)}
	_ = ast.Walk(doc, c.visit)
	sort.SliceStable(c.found, func(i, j int) bool { return c.found[i].number < c.found[j].number })
	return c.found
}

type collector struct {
	src    []byte
	starts []int // byte offset of each line
	open   int   // HTML elements opened and not closed so far
	found  []line
}

func (c *collector) visit(node ast.Node, entering bool) (ast.WalkStatus, error) {
	n, isBlock := node.(ast.BlockNode)
	if !entering || !isBlock {
		return ast.WalkContinue, nil
	}
	defer c.markQuoted(n, len(c.found))
	switch n := n.(type) {
	case *ast.Paragraph, *ast.Heading:
		c.paragraph(n)
		return ast.WalkSkipChildren, nil
	case *ast.CodeBlock:
		c.code(n)
	case *ast.HTMLBlock:
		c.html(n)
	case *extast.TableHeader, *extast.TableRow:
		c.row(n)
		return ast.WalkSkipChildren, nil
	case *extast.FootnoteDefinition: // forges hide a footnote that nothing refers to
		return ast.WalkSkipChildren, nil
	}
	return ast.WalkContinue, nil
}

// markQuoted marks the collected lines from index from onwards as quoted, if n is inside a block quote.
func (c *collector) markQuoted(n ast.Node, from int) {
	for n != nil && n.Kind() != ast.KindBlockquote {
		n = n.Parent()
	}
	for i := from; i < len(c.found); i++ {
		c.found[i].quoted = n != nil
	}
}

// paragraph yields the lines of a block of inline text.
func (c *collector) paragraph(n ast.BlockNode) {
	where := container(n)
	if where == "" && c.open > 0 {
		where = "inside an HTML element"
	}
	plain, comments, opened := c.inlines(n)
	for _, s := range n.Source() {
		l := line{number: c.lineOf(s.Start), where: where}
		formatted := false
		var b strings.Builder
		for at := s.Start; at < s.Stop; at++ {
			if comments.covers(at) {
				continue
			}
			if !formatted && !plain.covers(at) && !isSpace(c.src[at]) && c.src[at] != '\\' {
				formatted = true
				l.plainStart = b.String()
			}
			b.WriteByte(c.src[at])
		}
		l.text = b.String()
		if formatted && l.where == "" {
			l.where = inFormatted
		}
		c.found = append(c.found, l)
	}
	c.open = max(0, c.open+opened)
}

// inlines maps which bytes of a paragraph are plain text and which belong to
// HTML comments, and how many HTML elements it leaves open.
func (c *collector) inlines(n ast.Node) (plain, comments spans, opened int) {
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		switch child := child.(type) {
		case *ast.Text:
			plain = append(plain, span{child.Value.Index().Start, child.Value.Index().Stop})
		case *ast.RawHTML:
			all := child.Value.Bytes(c.src)
			var at spans
			for _, s := range child.Value.Indices() {
				at = append(at, span{s.Start, s.Stop})
			}
			if bytes.HasPrefix(all, []byte("<!--")) {
				comments = append(comments, at...)
				continue
			}
			opened += tags(all)
		}
	}
	return plain, comments, opened
}

// code yields the lines of a code block.
func (c *collector) code(n *ast.CodeBlock) {
	for _, s := range n.Value.Segments() {
		c.found = append(c.found, line{number: c.lineOf(s.Start), text: string(s.Bytes(c.src)), where: inCode})
	}
}

var htmlComment = regexp.MustCompile(`(?s)<!--.*?(?:-->|$)`)

func (c *collector) html(n *ast.HTMLBlock) {
	visible := htmlComment.ReplaceAllFunc(n.Value.Bytes(c.src), func(m []byte) []byte {
		return bytes.Repeat([]byte("\n"), bytes.Count(m, []byte("\n")))
	})
	c.open = max(0, c.open+tags(visible))
	segments := n.Value.Segments()
	if len(segments) == 0 {
		return
	}
	first := c.lineOf(segments[0].Start)
	for i, s := range strings.Split(string(visible), "\n") {
		if strings.TrimSpace(s) != "" {
			c.found = append(c.found, line{number: first + i, text: s, where: "inside an HTML element"})
		}
	}
}

// row yields a table row as one line.
func (c *collector) row(n ast.Node) {
	var b strings.Builder
	number := 0
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		cell, ok := child.(*extast.TableCell)
		if !ok {
			continue
		}
		for _, s := range cell.Source() {
			if number == 0 {
				number = c.lineOf(s.Start)
			}
			b.Write(s.Bytes(c.src))
			b.WriteByte(' ')
		}
	}
	if number > 0 {
		c.found = append(c.found, line{number: number, text: b.String(), where: "in a table"})
	}
}

// container returns a phrase for where a block is, such as "in a list", or "" at the top level of the body.
func container(n ast.Node) string {
	if n.Kind() == ast.KindHeading {
		return "in a heading"
	}
	for p := n.Parent(); p != nil; p = p.Parent() {
		switch p.Kind() {
		case ast.KindDocument:
			return ""
		case ast.KindBlockquote:
			return "in a quote"
		case ast.KindListItem:
			return "in a list"
		}
	}
	return "in another block"
}

var htmlTag = regexp.MustCompile(`<(/?)([A-Za-z][A-Za-z0-9-]*)[^<>]*?(/?)>`)

// tags returns how many elements a piece of HTML opens, minus those it closes.
func tags(html []byte) int {
	depth := 0
	for _, m := range htmlTag.FindAllSubmatch(html, -1) {
		switch {
		case len(m[1]) > 0:
			depth--
		case len(m[3]) > 0 || void(strings.ToLower(string(m[2]))):
		default:
			depth++
		}
	}
	return depth
}

func void(name string) bool {
	switch name {
	case "area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "source", "track", "wbr":
		return true
	}
	return false
}

type span struct{ start, stop int }

// spans are in ascending order and do not overlap.
type spans []span

func (s spans) covers(at int) bool {
	i := sort.Search(len(s), func(i int) bool { return s[i].stop > at })
	return i < len(s) && s[i].start <= at
}

func isSpace(b byte) bool { return b == ' ' || b == '\t' || b == '\n' }

func lineStarts(src []byte) []int {
	starts := []int{0}
	for i, b := range src {
		if b == '\n' {
			starts = append(starts, i+1)
		}
	}
	return starts
}

func (c *collector) lineOf(offset int) int {
	return sort.Search(len(c.starts), func(i int) bool { return c.starts[i] > offset })
}

package manual_test

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/text"
)

const top = "../../../.."

var repository = os.DirFS(top)

// page is a parsed Markdown file.
type page struct {
	links   []string
	anchors []string
	blocks  []block
}

// block is a code block. info is the text after the opening fence, if there is one.
type block struct {
	info, text string
}

// files lists the regular files of a tree, without test data, build results and caches.
func files(t *testing.T, tree fs.FS) []string {
	t.Helper()
	var found []string
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case slices.Contains([]string{".git", ".cache", "bin", "dist"}, name), d.Name() == "testdata", d.Name() == "node_modules":
			if d.IsDir() {
				return fs.SkipDir
			}
		case d.Type().IsRegular():
			found = append(found, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func read(t *testing.T, tree fs.FS, name string) []byte {
	t.Helper()
	data, err := fs.ReadFile(tree, name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// pages parses every Markdown file of a tree.
func pages(t *testing.T, tree fs.FS) map[string]page {
	t.Helper()
	found := map[string]page{}
	for _, name := range files(t, tree) {
		if path.Ext(name) == ".md" {
			found[name] = parse(read(t, tree, name))
		}
	}
	return found
}

func parse(source []byte) page {
	var p page
	document := parser.New(parser.WithExtensions(extension.NewTableParser())).Parse(source)
	_ = ast.Walk(document, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // the visitor returns no error
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := n.(type) {
		case *ast.Link:
			p.links = append(p.links, n.Destination.Value(source))
		case *ast.Image:
			p.links = append(p.links, n.Destination.Value(source))
		case *ast.Heading:
			p.anchors = append(p.anchors, anchor(text.NewLinesFromSegments(n.Source()).Bytes(source), p.anchors))
		case *ast.CodeBlock:
			p.blocks = append(p.blocks, block{text: n.Value.Str(source), info: n.Info.Str(source)})
		}
		return ast.WalkContinue, nil
	})
	return p
}

// anchor is the ID that GitHub gives a heading. A repeated one gets a number.
func anchor(heading []byte, earlier []string) string {
	id := strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, string(bytes.TrimSpace(heading)))
	unique := id
	for n := 1; slices.Contains(earlier, unique); n++ {
		unique = id + "-" + strconv.Itoa(n)
	}
	return unique
}

package manual_test

import (
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

func TestLinksHaveTargets(t *testing.T) {
	t.Parallel()
	for _, link := range brokenLinks(t, repository) {
		t.Errorf("%s: no such file or heading", link)
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	t.Parallel()
	tree := fstest.MapFS{
		"docs/a.md": {Data: []byte("# `chant init`: a b\n## Limits\n## Limits\n[1](#chant-init-a-b) [2](#limits-1) [3](#limits-2)\n" +
			"[4](../main.go) [5](b.md) ![6](c.png) [7](https://example.com/x.md) `[8](code.md)`\n\n| x |\n|---|\n| [9](a.md#gone) |\n")},
		"main.go": {Data: []byte(`"see docs/a.md#limits." "see docs/b.md, or https://example.com/docs/c.md"`)},
	}
	want := []string{"docs/a.md: #limits-2", "docs/a.md: b.md", "docs/a.md: c.png", "docs/a.md: a.md#gone", "main.go: docs/b.md"}
	if diff := cmp.Diff(want, brokenLinks(t, tree)); diff != "" {
		t.Error(diff)
	}
}

func TestEveryPageIsInAnIndex(t *testing.T) {
	t.Parallel()
	all := pages(t, repository)
	listed := []string{"docs/README.md"}
	for _, index := range []string{"docs/README.md", "docs/adr/README.md"} {
		for _, link := range all[index].links {
			file, _, _ := strings.Cut(link, "#")
			listed = append(listed, path.Join(path.Dir(index), file))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if strings.HasPrefix(name, "docs/") && !slices.Contains(listed, name) {
			t.Errorf("%s: add it to docs/README.md, or to docs/adr/README.md", name)
		}
	}
}

// mention matches the path of a page in a message or a comment.
var mention = regexp.MustCompile(`(?:^|[\s("` + "`" + `])(docs/[\w/.-]+\.(?:md|yaml)(?:#[\w-]+)?)`)

// exists reports whether a tree has a file, and the heading that may follow its path.
func exists(tree fs.FS, all map[string]page, target string) bool {
	file, heading, _ := strings.Cut(target, "#")
	_, err := fs.Stat(tree, path.Clean(file))
	return err == nil && (heading == "" || slices.Contains(all[file].anchors, heading))
}

// brokenLinks checks the relative links of pages, and the paths of pages in other files. It fetches no URL.
func brokenLinks(t *testing.T, tree fs.FS) (broken []string) {
	t.Helper()
	all := pages(t, tree)
	for _, name := range files(t, tree) {
		for _, link := range all[name].links {
			target := path.Join(path.Dir(name), link)
			if strings.HasPrefix(link, "#") {
				target = name + link
			}
			if !strings.Contains(link, "://") && !exists(tree, all, target) {
				broken = append(broken, name+": "+link)
			}
		}
		// Tests make up repositories with a docs folder.
		if path.Ext(name) == ".md" || strings.HasSuffix(name, "_test.go") {
			continue
		}
		for _, match := range mention.FindAllSubmatch(read(t, tree, name), -1) {
			if target := string(match[1]); !exists(tree, all, target) {
				broken = append(broken, name+": "+target)
			}
		}
	}
	return broken
}

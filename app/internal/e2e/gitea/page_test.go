//go:build e2e || soak

package gitea_test

import (
	"fmt"
	"html"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// hostile is a title and a resource's key that try to become part of a page.
const hostile = `</code></td></table></details><img src=x onerror=alert(1)><script id=y>alert(2)</script>`

func TestANoteOnItsPageShowsItsDiffAndNoMarkupOfOthers(t *testing.T) {
	t.Parallel()
	w := newJourney(t)
	w.serve()
	files := w.edits(appTF, `output "address"`, fmt.Sprintf("resource \"terraform_data\" \"hostile\" {\n  for_each = toset([%q])\n  input    = each.key\n}\n\noutput \"address\"", hostile))
	p := w.propose("hostile", hostile, files)
	w.status(p.head, "chant/plan", "success", "1 root, 1 resource to change")
	w.noted(p, "terraform_data.hostile")
	dom := w.evaluateOnPage(p, "note", "document.documentElement.outerHTML")
	_, note, found := strings.Cut(dom, fmt.Sprintf(`id="issuecomment-%d"`, w.note(p).ID))
	if !found {
		w.t.Fatalf("the note is not on its page: %s", dom)
	}
	note, _, _ = strings.Cut(note, `class="raw-content`) // drop the note's Markdown source
	open, _, _ := strings.Cut(note, "<details><summary>")
	if _, diff, _ := strings.Cut(open, "language-diff"); !strings.Contains(diff, "+ terraform_data.hostile") || !strings.Contains(open, "<code>app</code>") {
		w.t.Errorf("the note's diff is not unfolded on its page: %s", note)
	}
	if seen := html.UnescapeString(tags.ReplaceAllString(note, "")); !strings.Contains(seen, hostile) {
		w.t.Errorf("the key of the resource is not on the page as it is: %s", seen)
	}
	for _, element := range []string{`<img src="x"`, `<script id="y"`} { // in escaped text, these quotes would be entities
		if strings.Contains(dom, element) {
			w.t.Errorf("hostile text became %s", element)
		}
	}
}

var tags = regexp.MustCompile(`<[^>]*>`)

// evaluateOnPage runs a script on the page of a pull request, as somebody who is not signed in.
func (w *world) evaluateOnPage(p pull, screenshot, script string) string {
	w.t.Helper()
	w.as(giteatest.Admin, "PATCH", "", object{"private": false}, nil)
	b := browsertest.Start(w.t)
	b.Open(fmt.Sprintf("%s/%s/pulls/%d", w.api.URL, w.repo, p.number))
	b.Screenshot(screenshot)
	return browsertest.Run(b, "reading the page", chromedp.Evaluate[string](script))
}

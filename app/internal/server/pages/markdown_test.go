package pages

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/comments/note"
)

func TestANoteOnAPageHasOnlyItsOwnMarkup(t *testing.T) {
	t.Parallel()
	const hostile = `</details></pre><script>alert(1)</script>`
	got, err := markdown(strings.Join([]string{
		"<!-- chant-hidden -->", "| a |\n|--:|\n| " + note.Inline(hostile) + " |", note.Fence("diff", "+ "+hostile), note.Fence("", hostile),
		"<details><summary>" + hostile + "</summary>", "</details>", "<img src=x onerror=alert(1)>", "text <b onclick=x> [link](javascript:alert(1))",
	}, "\n\n"))
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{
		"&lt;script&gt;": 4, "<details>": 1, "</details>": 1, `<span class="added">`: 1, "<table>": 1,
		"<script": 0, "<img": 0, "onclick": 0, "javascript:": 0, "style=": 0, "chant-hidden": 0,
	} {
		if n := strings.Count(string(got), text); n != want {
			t.Errorf("%q is there %d times, want %d:\n%s", text, n, want, got)
		}
	}
}

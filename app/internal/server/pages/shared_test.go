package pages

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
)

func TestPlanPageStartsWithDestroysAndGroups(t *testing.T) {
	t.Parallel()
	doc := &changeset.Document{Entries: []changeset.Entry{{Member: "m7", Address: "t.old", Action: changeset.Delete}}}
	for i := range 8 {
		name := fmt.Sprint("m", i)
		doc.Members = append(doc.Members, changeset.Member{Member: name, Status: changeset.Planned})
		doc.Entries = append(doc.Entries, changeset.Entry{Member: name, Address: "t.<b>", Action: changeset.Create})
	}
	var page Plan
	page.Fill(doc, nil)
	top, _, _ := strings.Cut(render(t, page), `<section class="member"`)
	groups := summary.Of(doc).Groups
	for _, want := range []string{
		"destroy</strong> <code>t.old</code>", groups[0].ID + "</code> in 7 steps", "t.&lt;b&gt;",
		groups[1].ID + "</code> in 1 step: <code>" + groups[0].ID + "</code> plus", `<a href="?q=m3">`,
	} {
		if !strings.Contains(top, want) {
			t.Errorf("the top of the page lacks %s:\n%s", want, top)
		}
	}
	filtered := Plan{Query: "m3"}
	if filtered.Fill(doc, nil); len(filtered.Shared) > 0 {
		t.Error("a filtered page shows all groups")
	}
}

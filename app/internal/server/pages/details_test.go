package pages

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

func TestPlanPageShowsDetails(t *testing.T) {
	t.Parallel()
	doc := &changeset.Document{Members: []changeset.Member{{Member: "a", Status: changeset.Planned}, {Member: "b", Status: changeset.Failed}}}
	page := Plan{Warnings: []string{"of the change"}}
	page.Fill(doc, map[string]report.Details{"a": report.NewDetails(terraform.Details{
		Outputs:  []terraform.OutputChange{{Name: "url", Action: changeset.Delete}},
		Moved:    []terraform.Move{{From: "x.old", To: "x.new"}},
		Volatile: []string{"x.new.tags"},
	}, []string{"<b>"})})
	html := render(t, page)
	for text, want := range map[string]bool{
		"of the change": true, "a: &lt;b&gt;": true, "output.url": true, "x.old to x.new": true, "x.new.tags": true,
		"No change": false, "nothing to destroy": false,
	} {
		if strings.Contains(html, text) != want {
			t.Errorf("page contains %q: want %t", text, want)
		}
	}
}

func TestPlanPageShowsKnownParts(t *testing.T) {
	t.Parallel()
	plan, err := digest.Decode([]byte(`{"resource_changes":[{"address":"a.b","change":{"actions":["create"],
		"after":{"block":{"status":"<Enabled>","password":"hunter2","v":"ghp_hunter2hunter2hunter2"},"marked":{"v":"hunter2"}},
		"after_unknown":{"block":{"id":true},"marked":{"id":true}},"after_sensitive":{"marked":{"v":true}}}}],
		"output_changes":{"o":{"actions":["create"],"after":[2,null],"after_unknown":[false,true]}}}`))
	if err != nil {
		t.Fatal(err)
	}
	part, err := terraform.Part("a", plan, terraform.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var page Plan
	page.Fill(&changeset.Document{Members: []changeset.Member{part.Member}, Entries: part.Entries},
		map[string]report.Details{"a": report.NewDetails(terraform.DetailsOf(plan, nil), nil)})
	html := render(t, page)
	for text, want := range map[string]bool{"&lt;Enabled&gt;": true, "id&#34;: (known after apply),": true, "o: [2, (known after apply)]": true, "hunter2": false} {
		if strings.Contains(html, text) != want {
			t.Errorf("page contains %q: want %t", text, want)
		}
	}
}

package changes

import (
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

func rendered(t *testing.T, planJSON string, complete bool) string {
	t.Helper()
	plan := value(t, planJSON)
	part, err := terraform.Part("net", plan, terraform.Options{})
	if err != nil {
		t.Fatal(err)
	}
	r := NewRenderer(&changeset.Document{Entries: part.Entries}, map[string]report.Details{"net": {Details: terraform.DetailsOf(plan, nil)}})
	r.Complete = complete
	var lines []string
	for _, b := range r.Blocks(part.Entries) {
		lines = append(lines, r.Text(b)...)
	}
	return strings.Join(lines, "\n") + "\n"
}

func TestResourcesAreShownWithTheirContext(t *testing.T) {
	t.Parallel()
	cases, err := txtar.ParseFile("testdata/resources.txtar")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases.Files {
		resources, want, _ := strings.Cut(string(c.Data), "\n\n")
		got := rendered(t, `{"resource_changes":[`+strings.ReplaceAll(resources, "\n", ",")+`]}`, false)
		if got = redact.Text(got); got != want { // notes, pages and the terminal all redact the lines
			t.Errorf("%s: got\n%swant\n%s", c.Name, got, want)
		}
	}
}

func TestATitleNamesEveryForcingAttribute(t *testing.T) {
	t.Parallel()
	e := changeset.Entry{Action: changeset.Replace, Attributes: make([]changeset.Attribute, 20)}
	e.Attributes[19] = changeset.Attribute{Path: "zone", ForcesReplacement: true}
	if got := Title(e); !strings.HasSuffix(got, "zone (forces replacement) and 7 more") {
		t.Error(got)
	}
}

//go:build e2e

package gitea_test

import (
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// fleetReport has 300 members with 4 distinct changes, one of which destroys a queue in 3 members.
func fleetReport(t *testing.T) report.Report {
	t.Helper()
	const (
		retag   = `{"address":"aws_iam_role.app","change":{"actions":["update"],"before":{"tags":{}},"after":{"tags":{"Name":"%s"}}}}`
		alarm   = `,{"address":"aws_cloudwatch_metric_alarm.errors","change":{"actions":["create"],"after":{"threshold":5}}}`
		destroy = `,{"address":"aws_sqs_queue.legacy","change":{"actions":["delete"]}}`
	)
	r := report.Report{
		Stage: report.Plan, Status: report.Planned, PR: new(1), Env: "prod", Op: "pr-1", Gate: "pr-apply",
		Head: strings.Repeat("4e1c9a0b7d", 4), Approval: report.Approval{Status: report.Pending},
	}
	var parts []changeset.Part
	for i := range 300 {
		name := fmt.Sprintf("shop-%03d", i)
		changes, counts := fmt.Sprintf(retag, "app-"+name), report.Counts{Update: 1}
		switch {
		case i%100 == 99:
			changes, counts.Delete = changes+destroy, 1
		case i%10 == 5:
			changes, counts.Create = changes+alarm, 1
		case i == 250:
			changes = fmt.Sprintf(retag, "other")
		}
		part := must(terraform.Part(name, must(digest.Decode([]byte(`{"resource_changes":[`+changes+`]}`)))(t), terraform.Options{}))(t)
		parts = append(parts, part)
		r.Members = append(r.Members, report.Member{Member: name, Component: name, Status: report.MemberPlanned, PlanDigest: part.Member.PlanDigest, Counts: counts})
	}
	r.ChangeSet = must(changeset.Compose(parts, ""))(t)
	r.Digest = r.ChangeSet.Digest
	return r
}

// firstScreen replaces the page by the text of the note's items and rows that end within
// 600 pixels of its top, which is about what a laptop's browser shows.
const firstScreen = `<script>addEventListener("load", () => {
  const note = document.getElementById("issuecomment-%d"), top = note.getBoundingClientRect().top;
  const shown = [...note.querySelectorAll(".markup li, .markup tr")].filter(e =>
    !e.closest("details") && e.offsetHeight > 0 && e.getBoundingClientRect().bottom - top <= 600);
  const styled = getComputedStyle(note.querySelector("td")).borderTopStyle;
  document.body.textContent = "border " + styled + "\n" + shown.map(e => e.innerText).join("\n");
})</script>`

var scripts = regexp.MustCompile(`(?is)<script.*?</script>|<meta http-equiv[^>]*>`)

func TestTheFirstScreenOfALargeNoteShowsDestroysAndGroups(t *testing.T) {
	w := journey{world: newWorld(t, t.TempDir(), map[string]string{"main.tf": "# before\n"})}
	w.as(giteatest.Admin, "PATCH", "", object{"private": false}, nil)
	p := w.propose("fleet", "Tag every role", map[string]string{"main.tf": "# after\n"})
	r := fleetReport(t)
	body := note.Render(note.Input{Report: r, Marker: "<!-- chant-pr:prod -->"}, note.Limit(engine.Forgejo))
	var comment struct{ ID int }
	w.as("chant", "POST", fmt.Sprintf("issues/%d/comments", p.number), object{"body": body}, &comment)

	url := fmt.Sprintf("%s/%s/pulls/%d", w.api.URL, w.repo, p.number)
	w.shot(url, filepath.Join(t.ArtifactDir(), "grouped-note.png"))
	// Chromium's command line runs no script of ours, so a copy of the page measures itself.
	page := scripts.ReplaceAllString(w.chromium("--dump-dom", url), "")
	page = strings.Replace(page, "<head>", `<head><base href="`+url+`">`+fmt.Sprintf(firstScreen, comment.ID), 1)
	file := filepath.Join(t.TempDir(), "page.html")
	if err := os.WriteFile(file, []byte(page), 0o600); err != nil {
		t.Fatal(err)
	}
	_, screen, _ := strings.Cut(w.chromium("--window-size=1280,800", "--dump-dom", "file://"+file), "<body")
	screen = html.UnescapeString(screen)

	groups := summary.Of(r.ChangeSet).Groups
	if len(groups) != 4 {
		t.Fatalf("%d groups, want 4", len(groups))
	}
	wanted := []string{"border solid"} // Gitea's styles were loaded
	for _, member := range []string{"shop-099", "shop-199", "shop-299"} {
		wanted = append(wanted, "destroy aws_sqs_queue.legacy in "+member)
	}
	for i, members := range []int{266, 30, 3, 1} {
		wanted = append(wanted, fmt.Sprintf("%s\t%d: %s", groups[i].ID, members, groups[i].Units[0]))
	}
	for _, want := range wanted {
		if !strings.Contains(screen, want) {
			t.Errorf("the first screen lacks %q:\n%.3000s", want, screen)
		}
	}
}

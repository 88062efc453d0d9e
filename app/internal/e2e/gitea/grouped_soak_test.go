//go:build soak

package gitea_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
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

// firstScreen returns the text of the note's items and rows that end within
// 600 pixels of its top, which is about what a laptop's browser shows.
const firstScreen = `{
  const note = document.getElementById("issuecomment-%d"), top = note.getBoundingClientRect().top;
  const shown = [...note.querySelectorAll(".markup li, .markup tr")].filter(e =>
    !e.closest("details") && e.offsetHeight > 0 && e.getBoundingClientRect().bottom - top <= 600);
  const styled = getComputedStyle(note.querySelector("td")).borderTopStyle;
  "border " + styled + "\n" + shown.map(e => e.innerText).join("\n");
}`

func TestTheFirstScreenOfALargeNoteShowsDestroysAndGroups(t *testing.T) {
	t.Parallel()
	w := newWorld(t, t.TempDir(), nil)
	p := w.propose("fleet", "Tag every role", map[string]string{"main.tf": "# after\n"})
	r := fleetReport(t)
	body := note.Render(note.Input{Report: r, Marker: "<!-- chant-pr:prod -->"}, note.Limit(engine.Forgejo))
	screen := w.evaluateOnPage(p, "grouped-note", fmt.Sprintf(firstScreen, w.post("chant", p, body).ID))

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

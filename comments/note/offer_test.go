package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

func TestAnOfferedLineStandsBesideAllThatItApproves(t *testing.T) {
	t.Parallel()
	other := report.Merge{Commit: strings.Repeat("a", 40), PR: new(1)}
	plan := Asked{
		Document: &changeset.Document{
			Members: []changeset.Member{{Member: "app"}, {Member: "db"}, {Member: "dns"}},
			Entries: []changeset.Entry{
				{Member: "app", Address: "terraform_data.web", Action: changeset.Create},
				{Member: "db", Address: "terraform_data.access", Action: changeset.Update},
			},
		},
		Origins: Origins{Parts: map[Part][]report.Merge{{Root: "db"}: {other}}, Approvals: []report.Merge{other}},
	}
	refused := Refused{Kind: MergedAlready, Op: "green-1", Gate: "pr-apply", Now: digestOf(t, "9b1f"), Plan: &plan}
	reply := Refusal(refused)
	for _, want := range []string{
		"the code of `app`; `db` from #1 (no valid approval); `dns`.",
		"**update** `terraform_data.access` in `db`, from #1 (no valid approval)",
		"**create** `terraform_data.web` in `app`\n",
		"\nchant approve green-1 pr-apply",
	} {
		if !strings.Contains(reply, want) {
			t.Errorf("the reply lacks %q:\n%s", want, reply)
		}
	}
	if summary := NewOffer(report.Line{}, plan).Summary(); !strings.Contains(summary, "update terraform_data.access in db") {
		t.Errorf("the summary lacks the update: %s", summary)
	}
	refused.Overtaken = true
	if reply := Refusal(refused); strings.Contains(reply, "chant approve") {
		t.Errorf("a merged pull request is offered its own line:\n%s", reply)
	}
}

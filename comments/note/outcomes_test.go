package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func TestAFailedRootListsItsOwnOutcomes(t *testing.T) {
	t.Parallel()
	in := Input{Report: report.Report{Stage: report.Apply, Status: report.Failed, Members: []report.Member{{
		Member: "db", Status: report.MemberFailed, Resources: []record.ResourceChange{
			{Address: "a.late", Action: "create", Result: record.Result{Outcome: record.OutcomeNotStarted}},
			{Address: "a.old", Action: "delete", Result: record.Result{Outcome: record.OutcomeApplied}},
			{Address: "a.theirs", Action: "delete", Result: record.Result{Outcome: record.OutcomeApplied}},
		},
	}}}}
	in.Story.Inherited = map[Part][]report.Merge{{Root: "db", Name: "a.theirs"}: nil}
	const rows = "- **applied:** destroy `a.old` in `db`\n- **not started:** create `a.late` in `db`\n"
	if body := Render(in, minLimit); !strings.Contains(body, rows) || strings.Contains(body, "a.theirs") {
		t.Errorf("got the note\n%s", body)
	}
	if _, got := StatusOf(in, false); !strings.HasSuffix(got, "db; 0 changed, 1 destroyed or replaced") {
		t.Errorf("got the status %q", got)
	}
}

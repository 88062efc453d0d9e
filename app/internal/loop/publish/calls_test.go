package publish

import (
	"testing"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

func TestOnlyOnePersonOrTeamIsCalled(t *testing.T) {
	t.Parallel()
	forge := engine.Instance{Kind: engine.GitHub, Host: "github.com"}
	waiting := report.Report{Status: report.Planned, Approval: report.Approval{Status: report.Pending}}
	approved := waiting
	approved.Approval = report.Approval{Status: report.Approved, ApprovedBy: []string{"github:dana"}}
	round := report.Report{Status: report.Waiting, Rounds: []report.Round{{Round: 2, Status: report.WaveWaiting}}}
	over := report.Report{Status: report.Applied, Rounds: []report.Round{{Round: 2, Status: report.WaveApplied}}}
	refused := report.Report{Status: report.Refused, Refusal: report.NotApproved}
	notGreen := report.Report{Status: report.Refused, Refusal: report.NotGreen}
	ask := func(approvers ...string) note.Ask { return note.Ask{Approvers: approvers} }
	for name, c := range map[string]struct {
		in   note.Input
		want string
	}{
		"one person":                   {note.Input{Report: waiting, Ask: ask("github:dana")}, "dana"},
		"one team":                     {note.Input{Report: waiting, Ask: ask("github:@org/platform")}, "org/platform"},
		"one person at the green gate": {note.Input{Report: refused, Ask: ask("github:dana")}, "dana"},
		"one person at a round":        {note.Input{Report: round, Ask: ask("github:dana")}, "dana"},
		"a round that is over":         {note.Input{Report: over, Ask: ask("github:dana")}, ""},
		"two":                          {note.Input{Report: waiting, Ask: ask("github:dana", "github:@org/platform")}, ""},
		"anybody":                      {note.Input{Report: waiting}, ""},
		"approved already":             {note.Input{Report: approved, Ask: ask("github:dana")}, ""},
		"nothing is due":               {note.Input{Report: waiting, NothingDue: true, Ask: ask("github:dana")}, ""},
		"it did not plan":              {note.Input{Report: report.Report{Status: report.PlanFailed}, Ask: ask("github:dana")}, ""},
		"it is not green":              {note.Input{Report: notGreen, Ask: ask("github:dana")}, ""},
		"who wrote the change":         {note.Input{Report: waiting, Ask: note.Ask{Approvers: []string{"github:dana"}, Excluded: []string{"github:dana"}}}, ""},
		"a gate that cannot be opened": {note.Input{Report: waiting, Ask: note.Ask{Approvers: []string{"github:dana"}, Unenforced: []string{"minApprovals: 2"}}}, ""},
		"an account of another forge":  {note.Input{Report: waiting, Ask: ask("gitlab:dana")}, ""},
	} {
		if got, ok := onlyApprover(forge, c.in); got != c.want || ok != (c.want != "") {
			t.Errorf("%s: %q, %v; want %q", name, got, ok, c.want)
		}
	}
}

package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

func TestEveryMissingOwnerIsCalled(t *testing.T) {
	t.Parallel()
	in := estate(t)
	in.Report.Approval.Code = gate.CodeNoOwner
	in.Report.Approval.Missing = []gate.Need{
		{Member: "net", Rule: "leads", Owners: []string{"github:lead"}, Count: 1},
		{Member: "net", Rule: "CODEOWNERS", Owners: []string{"@acme/network", "@lead"}, Count: 1},
	}
	if call := CallOwners(in); !strings.HasPrefix(call, "@acme/network @lead: ") {
		t.Errorf("got %q", call)
	}
}

func TestANoteDoesNotInviteAnyoneWhereAnOwnerIsMissing(t *testing.T) {
	t.Parallel()
	for count, want := range map[int]string{
		1: "Needs the approval of its owners (`@acme/platform`), not `@dana`",
		2: "Needs the approval of its owners (`@acme/platform`), and 2 in all from people with write permission",
	} {
		in := queueIn(t, "prod", "a1")
		in.Ask.MinApprovals = count
		in.Report.Approval.Missing = []gate.Need{{Member: "prod-app", Rule: "CODEOWNERS", Owners: []string{"@acme/platform"}, Count: 1}}
		if got := Render(in, 65_536); !strings.Contains(got, want) || strings.Contains(got, "anyone") {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}

func TestANoteNamesPeopleAsTheirForgeDoes(t *testing.T) {
	t.Parallel()
	in := queueIn(t, "prod", "a1")
	in.Forge = engine.Instance{Kind: engine.Forgejo, Host: "localhost:3000"}
	cancelled := "cancelled by " + in.Forge.Principal("lead")
	in.Report.Stage = report.Apply
	in.Report.Status = report.Failed
	in.Report.Message = cancelled
	in.Report.Cancelled = cancelled
	in.Report.Members[0].Status = report.MemberFailed
	in.Report.Members[0].Error = "its apply was " + cancelled
	_, status := StatusOf(in, true)
	waiting := Input{Forge: in.Forge, Progress: cancelled, Blocked: cancelled, Report: report.Report{Stage: report.Apply, Env: "prod"}}
	for _, text := range []string{Render(in, 65_536), status, Render(waiting, 65_536), Refusal(Refused{Kind: NotDone, Forge: in.Forge, Detail: cancelled})} {
		if !strings.Contains(text, "cancelled by lead") || strings.Contains(text, "localhost") {
			t.Errorf("got:\n%s", text)
		}
	}
}

package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// mergedQueue is queueIn after the merge, in a run with a status.
func mergedQueue(t *testing.T, status report.Status) Input {
	t.Helper()
	in := queueIn(t, "prod", "c3")
	in.ByReview = false
	in.Story.Merged = true
	in.Report.Stage = report.Apply
	in.Report.Status = status
	return in
}

// destroysInRound is a merge whose root waits in a round that destroys two queues.
func destroysInRound(t *testing.T) Input {
	t.Helper()
	in := mergedQueue(t, report.Waiting)
	in.Report.Rounds = []report.Round{{Round: 2, Op: "green-1", Gate: "r2", Digest: digestOf(t, "d4"), Status: report.WaveWaiting, Members: []report.RoundMember{{Member: "prod-app"}}}}
	in.Asked = []Asked{{Gate: "r2", Document: &changeset.Document{Members: in.Report.ChangeSet.Members, Entries: []changeset.Entry{
		{Member: "prod-app", Address: "queue.a", Action: changeset.Delete}, {Member: "prod-app", Address: "queue.b", Action: changeset.Delete},
	}}}}
	return in
}

func TestAMergeNamesOnlyItsOwnApprovers(t *testing.T) {
	t.Parallel()
	in := mergedQueue(t, report.Applied)
	in.Report.Members[0].Status = report.MemberApplied
	in.Report.Approval = report.Approval{Status: report.Approved, ApprovedBy: []string{"ann", "bob"}}
	in.Report.Green = &report.Green{
		Cover:  []report.Cover{{Member: "prod-app", Status: report.Covered, By: &report.CoverBy{PR: 2}}},
		Merges: []report.Merge{{PR: new(2), ApprovedBy: []string{"ann"}}},
	}
	in.ApprovedBy = map[string][]string{"prod-app": {"ann"}}
	in.Story.Credits = credit.Roots{{Root: "prod-app", Approvals: credit.Approvals{{Op: "pr-1", By: []string{"bob"}}}}}
	for _, text := range []string{RowOf(in, PhaseApplied).ApprovedBy, Verdict(in), remarks(in, in.Report.Members[0])} {
		if !strings.Contains(text, "bob") || strings.Contains(text, "ann") {
			t.Errorf("got %q, want only bob", text)
		}
	}
}

func TestADenialThatNobodyCanWaiveAsksForNothing(t *testing.T) {
	t.Parallel()
	for owner, asks := range map[string]bool{"carol": true, project.Nobody: false} {
		in := destroysInRound(t)
		in.Ask.Missing = []gate.Need{{Member: "prod-app", Rule: "open", Denied: true, Owners: []string{owner}, Count: 1}}
		_, status := StatusOf(in, false)
		mention := Stopped(in, []Stop{{Roots: []string{"prod-app"}}}, "dana", "")
		steps := map[string]string{
			status: "or waive it", nextStep(in): "have the denial waived", mention: "waits for a waiver", Render(in, 65_536): "chant approve",
		}
		for text, step := range steps {
			if strings.Contains(text, step) != asks {
				t.Errorf("if %s can waive it: got %q", owner, text)
			}
		}
	}
}

func TestAWaitingRoundCountsAndListsEachChangeOnce(t *testing.T) {
	t.Parallel()
	in := destroysInRound(t)
	in.Story.Inherited = map[Part][]report.Merge{{Root: "prod-app", Name: "queue.b"}: {{PR: new(2)}}}
	if got := countCells(in, in.Report.Members[0]); got != "0 | 0 | 0 | 2" {
		t.Errorf("the table counts %s", got)
	}
	body := RenderPull(pullOf([]Input{in}, PhaseApproval), 65_536)
	for _, address := range []string{"queue.a", "queue.b"} {
		if n := strings.Count(body, "**destroy** `"+address+"`"); n != 1 {
			t.Errorf("%s is listed %d times:\n%s", address, n, body)
		}
	}
}

func TestANoteSaysWhoRevoked(t *testing.T) {
	t.Parallel()
	const revoked = "the approval was revoked by carol"
	open := estate(t)
	open.Report.Approval.Rejected = []gate.Rejection{{Approver: "bob", Digest: open.Report.Digest, Code: gate.CodeRevoked, Message: revoked}}
	frozen := greenApply(t)
	frozen.Report.Status = report.Waiting
	frozen.Report.Members[0].Cause = record.Frozen
	frozen.Report.Green.Cover = []report.Cover{{Member: frozen.Report.Members[0].Member, Status: report.Uncovered, Code: cover.CodeInvalid, Reason: revoked}}
	for phase, in := range map[Phase]Input{PhaseApproval: open, PhaseHeld: frozen} {
		if body := RenderPull(pullOf([]Input{in}, phase), 65_536); !strings.Contains(body, revoked) {
			t.Errorf("%s:\n%s", phase, body)
		}
	}
}

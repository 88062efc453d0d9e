package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// withInherited gives the root access, and a replacement in net, to other merges.
func withInherited(in Input) Input {
	in.Story.Inherited = map[Part][]report.Merge{{Root: "access"}: {{PR: new(9)}}, {"net", "aws_subnet.b"}: {{Commit: "c0ffee"}}}
	return in
}

func TestInheritedChangesAreLabelled(t *testing.T) {
	t.Parallel()
	open := withInherited(estate(t))
	open.ByReview = true
	golden(t, "plan-inherited", Render(open, 65_536))
	if _, description := StatusOf(open, false); !strings.Contains(description, "3 roots, 2 resources to change, 1 to destroy or replace") {
		t.Errorf("the status is %q", description)
	}
	if short := Short(open, 2000); !strings.Contains(short, "**Inherited from #9**, and approved with this plan: **1 to destroy") {
		t.Errorf("the short note is\n%s", short)
	}

	merged := withInherited(greenApply(t))
	merged.Story.Merged, merged.Story.Blockers = true, []Blocker{{"access", []report.Merge{{PR: new(9)}}, record.Stop{Cause: record.NotApproved}}}
	golden(t, "apply-inherited", Render(merged, 65_536))

	merged.Report.Status, merged.Report.Refusal = report.Waiting, "" // no line approves them
	if body := Render(merged, 65_536); strings.Contains(body, "aws_iam_role.legacy") || strings.Contains(body, "**replace**") {
		t.Errorf("the note is\n%s", body)
	}
}

func TestStatusNamesWhatIsMissing(t *testing.T) {
	t.Parallel()
	owner, denial := gate.Need{Member: "net", Owners: []string{"lead"}, Count: 1}, gate.Need{Member: "net", Rule: "guard", Denied: true}
	inherited := gate.Need{Member: "access", Rule: "guard", Denied: true}
	for _, tt := range []struct {
		need        gate.Need
		state, text string
	}{{owner, Success, "; needs owner lead"}, {denial, Failure, "denied by policy guard in net"}, {inherited, Success, "planned: "}} {
		in := withInherited(estate(t))
		in.Report.Approval.Missing = []gate.Need{tt.need}
		if state, description := StatusOf(in, false); state != tt.state || !strings.Contains(description, tt.text) {
			t.Errorf("for %+v, got %s %q", tt.need, state, description)
		}
	}
}

func TestAGateMentionsWhoCanOpenIt(t *testing.T) {
	t.Parallel()
	owner := []gate.Need{{Member: "net", Owners: []string{"lead"}, Count: 1}}
	for want, ask := range map[string]Ask{
		"@lead: ":                    {Missing: owner, Reviewers: []string{"rita"}},
		"@lead @org/platform: ":      {Missing: owner, Approvers: []string{"org/platform", "lead"}},
		"@rita: ":                    {Reviewers: []string{"dana", "rita"}, Excluded: []string{"dana"}},
		"approval from someone else": {Excluded: []string{"dana"}},
	} {
		in := greenApply(t)
		in.Ask = ask
		if got := Stopped(in, []Stop{{Roots: []string{"net"}}}, "dana", ""); !strings.Contains(got, want) {
			t.Errorf("%q is not in %q", want, got)
		}
	}
}

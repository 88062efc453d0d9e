package note

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// withInherited gives the root access, and a replacement in net, to other merges.
func withInherited(in Input) Input {
	in.Story.Inherited = map[Part][]report.Merge{{Root: "access"}: {{PR: new(9)}}, {Root: "net", Name: "aws_subnet.b"}: {{Commit: "c0ffee"}}}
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

	merged.Report.Status, merged.Report.Refusal = report.Waiting, "" // without an approve command, they are not shown
	if body := Render(merged, 65_536); strings.Contains(body, "aws_iam_role.legacy") || strings.Contains(body, "**replace**") {
		t.Errorf("the note is\n%s", body)
	}
}

func TestAGateWarnsOfInheritedLossesAboveItsPlan(t *testing.T) {
	t.Parallel()
	for name, round := range map[string]report.Round{"the gate of roots": {Roots: true}, "a round": {Round: 2}} {
		in := withInherited(greenApply(t))
		in.Story.Merged, in.Report.Status, in.Report.Refusal = true, report.Waiting, ""
		round.Gate, round.Status, round.Members = "g", report.WaveWaiting, []report.RoundMember{{Member: "net"}}
		in.Report.Rounds, in.Asked = []report.Round{round}, []Asked{{Gate: "g", Document: only(in.Report.ChangeSet, "net")}}

		above, _, found := strings.Cut(Render(in, 65_536), "**Inherited from")
		if !found || !strings.Contains(above, "**Inherited changes destroy or replace 1 resource.**") {
			t.Errorf("%s: the note starts\n%s", name, above)
		}
	}
}

func TestARootOfSeveralMerges(t *testing.T) {
	t.Parallel()
	in := withInherited(estate(t))
	in.Report.RunsCode = map[string]report.RunsCode{"net": {Provisioners: []report.Provisioner{{Address: "aws_subnet.b", Type: "local-exec"}}}}
	in.Report.Approval.Missing = []gate.Need{{Member: "net", Rule: "guard", Denied: true}}
	entries := in.Story.Own(in.Report).ChangeSet.Entries
	shared := report.PartOf(entries[slices.IndexFunc(entries, changes.Changing)]).Share()
	in.Story.Inherited[shared] = []report.Merge{{PR: new(7)}}

	own, inherited, _ := strings.Cut(Render(in, 65_536), "**Inherited from")
	if strings.Contains(own, "provisioner") || !strings.Contains(inherited, "(provisioner `local-exec`)") {
		t.Errorf("the provisioner is not with its resource:\n%s\n%s", own, inherited)
	}
	if !strings.Contains(own, "**Shared with #7:** the diff of `"+shared.Name+"`") || !strings.Contains(inherited, "The cause may be") {
		t.Errorf("the other merges are not named:\n%s\n%s", own, inherited)
	}
}

func TestAGateNamesTheMergesThatLackAnApprover(t *testing.T) {
	t.Parallel()
	in := greenApply(t)
	in.Ask.Merges = []cover.Included{{Name: "#1", Authors: []string{"ann"}}, {Name: "#2", Authors: []string{"bob"}}}
	for approver, want := range map[string]string{"": "it: `#1` is by `@ann`; `#2` is by `@bob`.", "ann": "it: `#1` is by `@ann`."} {
		in.Report.Approval.Partial = strings.Fields(approver)
		if body := Render(in, 65_536); !strings.Contains(body, want) {
			t.Errorf("with an approval by %q, the note is\n%s", approver, body)
		}
	}
}

func TestReasonsHavePlainNames(t *testing.T) {
	t.Parallel()
	in := withInherited(estate(t))
	in.Forge = engine.Instance{Kind: engine.Forgejo, Host: "git.example.org"}
	in.Report.Approval.Code, in.Report.Approval.Partial = gate.CodeAuthor, []string{in.Forge.Principal("ann")}
	in.Report.Approval.Uncovered = []report.Cover{{Member: "access", Reason: "not " + in.Forge.Principal("ann")}}
	if body := Render(in, 65_536); !strings.Contains(body, "covered: not ann") || !strings.Contains(body, ": only an inherited change needs another approver\n") {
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

func TestALineNamesTheOtherMergesThatItApproves(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*Input){
		"the whole plan": func(*Input) {},
		"a signed line":  func(in *Input) { in.Ask.SignFlags = " --sign" },
		"the gate of roots": func(in *Input) {
			in.Report.Status = report.Waiting
			in.Report.Rounds = []report.Round{{Gate: in.Report.Gate, Digest: in.Report.Digest, Roots: true, Status: report.WaveWaiting}}
		},
	} {
		in := greenApply(t)
		in.Story = Story{Merged: true, AlsoApproved: map[string][]report.Merge{in.Report.Gate: {{PR: new(77)}}, "another": {{PR: new(88)}}}}
		change(&in)
		for _, body := range []string{Render(in, 65_536), Short(in, 2000)} {
			above, _, found := strings.Cut(body, "chant approve")
			if !found || !strings.Contains(above, "also approves the code of #77") || strings.Contains(body, "#88") {
				t.Errorf("%s: the note is\n%s", name, body)
			}
		}
	}
}

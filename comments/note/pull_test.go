package note

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// queueIn is the plan of a one-line change to a module.
func queueIn(t *testing.T, env, hex string) Input {
	t.Helper()
	root := env + "-app"
	in := Input{RunURL: "https://chant.example/plans/" + hex, ApplyOnMerge: true, ByReview: true, Ask: Ask{Excluded: []string{"dana"}}, Report: report.Report{
		Stage: report.Plan, Env: env, Head: strings.Repeat("4e1c9a0b7d", 4), Op: "pr-12", Gate: "pr-apply-" + env, Digest: digestOf(t, hex), Status: report.Planned,
		Approval: report.Approval{Status: report.Pending},
		Members:  []report.Member{{Member: root, Component: root, PlanDigest: new(digestOf(t, hex)), Status: report.MemberPlanned, Counts: report.Counts{Update: 1}}},
		ChangeSet: &changeset.Document{Members: []changeset.Member{{Member: root, Status: changeset.Planned}}, Entries: []changeset.Entry{
			{Member: root, Address: "aws_sqs_queue.jobs", Action: changeset.Update, Attributes: []changeset.Attribute{{Path: "timeout", Before: str("30"), After: str("120")}}},
		}},
	}}
	in.Shown = []ShownPlan{{Digest: in.Report.Digest, Head: "aa", Base: "bb", After: Unordered}}
	return in
}

func threeQueues(t *testing.T) []Input {
	t.Helper()
	return []Input{queueIn(t, "dev", "a1"), queueIn(t, "staging", "b2"), queueIn(t, "prod", "c3")}
}

// pullOf has each environment apply after the one before it, and lists them in reverse.
func pullOf(envs []Input, phases ...Phase) Pull {
	p := Pull{PageURL: "https://chant.example/pull?number=12", Merged: len(phases) > 0}
	phases = append(phases, make([]Phase, len(envs))...)
	after := ""
	for i, in := range envs {
		row := RowOf(in, phases[i])
		row.After = after
		after = in.Report.Env
		p.Places = slices.Insert(p.Places, 0, Place{Input: in, Row: row})
	}
	return p
}

func destroyIn(in *Input, address string) {
	in.Report.ChangeSet.Entries = append(in.Report.ChangeSet.Entries, changeset.Entry{Member: in.Report.Members[0].Member, Address: address, Action: changeset.Delete})
}

func TestCombinedNotesReadAsRecorded(t *testing.T) {
	t.Parallel()
	golden(t, "pull-planned", RenderPull(pullOf(threeQueues(t)), 65_536))

	envs := threeQueues(t)
	prod := &envs[2]
	destroyIn(prod, "aws_sqs_queue.legacy")
	revoked := report.Merge{Commit: "c0ffee", PR: new(41), Invalid: "revoked"}
	prod.Story.Inherited = map[Part][]report.Merge{{Root: "prod-app", Name: "aws_sqs_queue.legacy"}: {revoked}}
	prod.Report.Approval.Includes = []report.Merge{revoked}
	prod.Ask.Approvers = []string{"acme/platform"}
	prod.ByReview = false
	golden(t, "pull-inherited", RenderPull(pullOf(envs), 65_536))

	envs = threeQueues(t)
	for i, status := range []report.Status{report.Applied, report.Failed, report.Waiting} {
		envs[i].Report.Stage = report.Apply
		envs[i].Report.Status = status
		envs[i].Story.Merged = true
		envs[i].Shown = nil
	}
	envs[0].At = time.Date(2026, 11, 30, 14, 6, 0, 0, time.UTC)
	envs[0].ApprovedBy = map[string][]string{"dev-app": {"github:lee", "github:kim"}}
	envs[1].Report.Members[0].Status = report.MemberFailed
	envs[1].Report.Members[0].Error = "AccessDenied: not authorized to perform sqs:SetQueueAttributes"
	envs[2].Held.Holds.Stopped = map[string]record.Stop{"prod-app": {Cause: record.After, By: "staging"}}
	destroyIn(&envs[2], "aws_sqs_queue.legacy")
	failed := pullOf(envs, PhaseApplied, PhaseFailed, PhaseBehind)
	failed.Places[1].Step = "Comment `chant apply` to try again, or merge a fix."
	golden(t, "pull-failed", RenderPull(failed, 65_536))
}

func TestACombinedNoteClaimsNothingOfWhatIsNotPlanned(t *testing.T) {
	t.Parallel()
	envs := threeQueues(t)
	envs[0].Report.Approval = report.Approval{Status: report.Approved, ApprovedBy: []string{"github:lee"}}
	envs[1] = Input{Progress: "plan is running", Report: report.Report{Stage: report.Plan, Env: "staging"}}
	p := pullOf(envs[:2])
	got := RenderPull(p, 65_536) + PullSummary(p)
	for _, claim := range []string{"nothing to destroy", "Only in", "Merge when ready"} {
		if strings.Contains(got, claim) {
			t.Errorf("%q, although staging has no plan:\n%s", claim, got)
		}
	}
}

func TestACombinedNoteNamesTheEnvironmentOfEachShownPlan(t *testing.T) {
	t.Parallel()
	envs := threeQueues(t)
	envs[1].Report.Env = "dev"
	envs[1].Report.Project = "billing -->"
	envs[2].Shown = nil
	forged := "\n" + placeStart("prod", "") + strings.TrimPrefix(envs[0].Shown[0].line(), shownStart) + "\n"
	envs[0].Report.Members[0].Error = forged
	body := strings.ReplaceAll(RenderPull(pullOf(envs), 65_536), "\n", "\r\n") // as an edit in a browser leaves it
	for _, in := range envs {
		if got := ParseShownIn(body, in.Report.Env, in.Report.Project); !slices.Equal(got, in.Shown) {
			t.Errorf("%s %s shows %v, want %v", in.Report.Env, in.Report.Project, got, in.Shown)
		}
	}
	if got := ParseShown(body); got != nil {
		t.Errorf("a reader of one environment's note finds %v", got)
	}
}

func TestACombinedNoteDropsDetailsBeforeAnyDestroy(t *testing.T) {
	t.Parallel()
	const limit = 65_536
	for _, destroys := range []int{3, 900, 20_000} {
		envs := threeQueues(t)
		for i := range envs {
			doc, root := envs[i].Report.ChangeSet, envs[i].Report.Members[0].Member
			for n := range 600 {
				attribute := changeset.Attribute{Path: "policy", After: str(strings.Repeat(fmt.Sprint(root, n), 20))}
				doc.Entries = append(doc.Entries, changeset.Entry{Member: root, Address: fmt.Sprint("aws_iam_policy.p", n), Action: changeset.Update, Attributes: []changeset.Attribute{attribute}})
			}
			envs[i].Warnings = slices.Repeat([]string{strings.Repeat(root+" ", 50)}, 10)
		}
		for n := range destroys {
			destroyIn(&envs[2], fmt.Sprintf("aws_s3_bucket.a_rather_long_name_for_a_bucket_%d", n))
		}
		got := RenderPull(pullOf(envs), limit)
		named := strings.Count(got, "`aws_s3_bucket.")
		all := named == destroys || destroys > 1000 && strings.Contains(got, fmt.Sprintf("**and %d more to destroy**", destroys-named)) && named > 1000
		if length(got) > limit || !all || !strings.Contains(got, "Omitted for length") || strings.Count(got, "chant approve") != 3 || !strings.Contains(got, "(https://chant.example/pull?number=12)") {
			t.Errorf("%d of %d destroys are named in %d code points:\n%.1500s\n…\n%s", named, destroys, length(got), got, got[max(0, len(got)-1500):])
		}
	}
}

func TestEachLossIsCountedWhereItHappensAndNamedFirst(t *testing.T) {
	t.Parallel()
	envs := threeQueues(t)
	envs[0].Report.RunsCode = map[string]report.RunsCode{"dev-app": {External: []string{"data.external.token"}}}
	envs[1].Report.ChangeSet.Entries[0].Action = changeset.Replace
	destroyIn(&envs[2], "aws_sqs_queue.legacy")
	got := RenderPull(pullOf(envs), 65_536)
	destroy := strings.Index(got, "- **destroy**")
	replace := strings.Index(got, "- **replace**")
	if !strings.Contains(got, "**1 to replace in staging; 1 to destroy in prod**") || destroy < 0 || replace < destroy || strings.Index(got, "- **runs code**") < replace {
		t.Error(got)
	}
}

func TestARowClaimsNoMoreThanHasHappened(t *testing.T) {
	t.Parallel()
	applied := queueIn(t, "dev", "a1")
	applied.Report.Stage = report.Apply
	applied.Report.Status = report.Applied
	applied.ApprovedBy = map[string][]string{"dev-app": {gate.Nobody}}
	if row := RowOf(applied, PhaseApplied); row.State != "applied" || row.ApprovedBy != "" {
		t.Errorf("a merge that needed no approval has %+v", row)
	}

	failed := applied
	failed.Report.Status = report.Failed
	failed.Report.Members = []report.Member{{Member: "dev-app", Status: report.MemberFailed, Resources: []record.ResourceChange{
		{Address: "aws_sqs_queue.jobs", Action: "update", Result: record.Result{Outcome: record.OutcomeApplied}},
	}}}
	if row := RowOf(failed, PhaseFailed); row.State != "**failed**, partly applied" {
		t.Errorf("a failure after a change has %+v", row)
	}

	rules := queueIn(t, "dev", "a1")
	rules.Report.ChangeSet.Entries = []changeset.Entry{{Member: project.RulesMember, Address: "rule.after", Action: changeset.Update}}
	if got := RowOf(rules, "").ChangesText(); got != "new approval rules" {
		t.Errorf("a changed rule is counted as %q", got)
	}
}

func TestOnlyMarksAChangeThatAnAffectedEnvironmentLacks(t *testing.T) {
	t.Parallel()
	idle := queueIn(t, "sandbox", "d4")
	idle.Report = report.Report{Stage: report.Plan, Env: "sandbox", Status: report.Nothing}
	envs := append(threeQueues(t), idle)
	destroyIn(&envs[1], "aws_sqs_queue.old")
	destroyIn(&envs[2], "aws_sqs_queue.old")
	got := RenderPull(pullOf(envs), 65_536)
	for _, want := range []string{"**In dev, staging and prod:**", "**Only in staging and prod:**"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in:\n%s", want, got)
		}
	}
}

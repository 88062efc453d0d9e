package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

func TestOnlyMergesThatLackAnApproverAreAskedFor(t *testing.T) {
	t.Parallel()
	in := estate(t)
	in.Report.Approval = report.Approval{Status: report.Pending, Partial: []string{"github:bob"}, Includes: []report.Merge{
		{PR: new(6), Authors: []string{"github:alice"}}, {PR: new(7), Authors: []string{"github:bob"}},
	}}
	got := Render(in, 65_536)
	if strings.Contains(got, "#6 needs") || !strings.Contains(got, "#7 needs") || !strings.Contains(got, "So far: `bob`") {
		t.Errorf("bob's approval counts for #6 only:\n%s", got)
	}
}

func TestTheCoverageLineNamesWhatCovers(t *testing.T) {
	t.Parallel()
	r := greenApply(t).Report
	r.Green.Cover[0].By = &report.CoverBy{Op: "green-0f9e8d7c6b0f"}
	if got := coverage(r); !strings.HasSuffix(got, "covered by earlier approvals.") {
		t.Errorf("with an earlier gate: %s", got)
	}
	r.Status, r.Green.Cover = report.PlanFailed, nil
	if got := coverage(r); !strings.HasSuffix(got, "merge a fix or a revert.") {
		t.Errorf("after a failed plan: %s", got)
	}
}

package applying

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// A merge's authors are known only once it is recorded. Before that, its author could approve at the commit's gate.
func TestUnderTheReviewRuleNobodyApprovesAMergeThatIsNotRecorded(t *testing.T) {
	t.Parallel()
	const one, two = "1111111111111111111111111111111111111111", "2222222222222222222222222222222222222222"
	a := &Apply{Merges: []record.Merge{{Commit: one, Authors: []string{"github:bob"}}}}
	a.Set = &planning.PlanSet{}
	a.Included = []report.Merge{{Commit: two}, {Commit: one}}
	writeReport(a)
	if rule := a.Scope().WholeRule(); rule != nil {
		t.Errorf("without the review rule there is one: %+v", rule)
	}
	a.Policy.ReviewRules = true
	rule := a.Scope().WholeRule()
	if diff := cmp.Diff(&gate.ReviewRule{Authors: []string{"github:bob"}, Unrecorded: []string{two[:12]}}, rule); diff != "" {
		t.Errorf("rule (-want +got):\n%s", diff)
	}
	if (gate.Approvers{Review: rule}).Check("github:alice").Code == "" {
		t.Error("alice may be who wrote it, and counts")
	}
	v := gate.Decide(gate.Query{}, gate.Facts{Approvers: gate.Approvers{Review: rule}})
	if v.Code != gate.CodeUnrecorded {
		t.Errorf("code %q, want %q", v.Code, gate.CodeUnrecorded)
	}
	refuseAt(a, applygates.Closure{Verdict: v}, cover.Report{})
	writeReport(a)
	want := "No approval counts yet, so nothing was applied: no merge record says who wrote 222222222222, so any approver could be an author; " +
		"chant ci run record with --forge writes it. Then run the apply again."
	if diff := cmp.Diff(want, a.Report.Message); diff != "" || a.Report.Refusal != report.NotApproved {
		t.Errorf("refused as %s (-want +got):\n%s", a.Report.Refusal, diff)
	}
}

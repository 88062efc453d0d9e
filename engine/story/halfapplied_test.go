package story

import (
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lineage/lineagetest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// failedRun is a run at c1 with one change of #1, to app.x.
func failedRun(action string, outcome record.Outcome, partly record.Partly) []record.Changes {
	c := record.ResourceChange{Address: "x", Action: action, Pulls: []int{1}, Result: record.Result{Outcome: outcome, Partly: partly}}
	return []record.Changes{{Commit: "c1", Roots: []record.RootChanges{{Root: "app", Outcome: record.OutcomeFailed, Resources: []record.ResourceChange{c}}}}}
}

func TestAStoryCountsWhatAFailedRunDid(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		runs       []record.Changes
		plan, want string
		counts     report.Counts
	}{
		{failedRun("delete", record.OutcomeApplied, ""), "", "applied, x", report.Counts{Delete: 1}},
		{failedRun("delete", record.OutcomeFailed, ""), "", "applied, x failed", report.Counts{}},
		{failedRun("create", record.OutcomeFailed, ""), "", "nothing, x superseded", report.Counts{}},
		{failedRun("delete", record.OutcomeNotStarted, ""), "", "nothing, x superseded", report.Counts{}},
		{failedRun("delete", record.OutcomeUnknown, ""), "", "applied, x outcome unknown", report.Counts{}},
		{failedRun("create", record.OutcomeFailed, record.PartlyTainted), "", "applied, x, x failed, leaving a tainted object", report.Counts{Create: 1}},
		{failedRun("replace", record.OutcomeFailed, record.PartlyDestroyed), "", "applied, x, x failed after destroying the old object", report.Counts{Delete: 1}},
		{failedRun("replace", record.OutcomeFailed, record.PartlyDestroyed), "app.x=1", "applied, x", report.Counts{Replace: 1}},
	} {
		r := lineagetest.History("app: app.x=1", "app: "+tt.plan)
		past := Past{Merge: r.Merges[1], Later: r.Merges[:1], Runs: tt.runs}
		s := Tell(past, runOf(t, r, tt.plan, nil))
		if got := describe(s); got != tt.want || s.Report.Members[0].Counts != tt.counts {
			t.Errorf("%+v: got %q, %+v", tt, got, s.Report.Members)
		}
		if done := past.DoneDespite("c2"); (len(done) > 0) != (s.Report.Status == report.Applied) {
			t.Errorf("%+v: done before a revert: %v", tt, done)
		}
	}
}

func TestAnEarlierReviewDoesNotCoverTheRestOfAPartialApply(t *testing.T) {
	t.Parallel()
	sources := map[string]string{"app": "s", "net": "s"}
	includes := []report.Merge{{Commit: "c1", Approved: &digest.Digest{}}}
	for plan, want := range map[string]bool{"net.dns=1 app.x=1": true, "net.dns=1 app.x=2": false} {
		_, others := lineage.Plan{Doc: lineagetest.Document(plan), Changed: []string{"net"}, Base: lineagetest.History("app: app.x=1"), Runs: failedRun("update", record.OutcomeFailed, "")}.Split()
		now := Reviewed{Side: cover.Side{Doc: lineagetest.Document(plan), Sources: sources}, Includes: includes, Inherited: map[Part][]report.Merge{}}
		for part := range others {
			now.Inherited[part] = includes
		}
		if got := now.IsCoveredBy(cover.Side{Doc: lineagetest.Document("net.dns=1"), Sources: sources}); got != want || !others.HasRoot("app") {
			t.Errorf("%s: got %t with %v", plan, got, others)
		}
	}
}

func TestAnAppliedChangeIsNotShared(t *testing.T) {
	t.Parallel()
	r := lineagetest.History("app: app.x=1", "app: app.x=2")
	for outcome, want := range map[record.Outcome]int{record.OutcomeApplied: 0, record.OutcomeNotStarted: 1} {
		run := runOf(t, r, "app.x=2", nil)
		run.Earlier = failedRun("update", outcome, "")
		if got := Tell(Past{Merge: r.Merges[0]}, run).Others.Sharing(); len(got) != want {
			t.Errorf("%s: shared with %v", outcome, got)
		}
	}
}

func TestAMergeFinishesWithItsOwnRoots(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		reserved, upstream []string
		status             report.MemberStatus
		want               bool
	}{
		"an unrelated root runs":  {[]string{"app"}, nil, report.MemberApplied, true},
		"a dependent runs":        {[]string{"app"}, []string{"net"}, report.MemberApplied, false},
		"it may be planned again": {[]string{"app", "net"}, nil, report.MemberApplied, false},
		"it has failed":           {[]string{"app"}, nil, report.MemberFailed, false},
		"only the record remains": {nil, nil, report.MemberApplied, false},
	} {
		r := lineagetest.History("net: net.dns=1", "app: app.x=1")
		r.Upstream["app"] = tt.upstream
		run := runOf(t, r, "net.dns=1 app.x=1", nil)
		run.Running = true
		run.Reserved = tt.reserved
		run.Report.Status = report.Planned
		run.Report.Members[0].Status = report.MemberPlanned
		run.Report.Members[1].Status = tt.status
		if s := Tell(Past{Merge: r.Merges[1]}, run); s.Finished != tt.want || tt.want && describe(s) != "applied, dns" {
			t.Errorf("%s: got %q, finished %t", name, describe(s), s.Finished)
		}
		if s := Tell(Past{Merge: r.Merges[0]}, run); !s.Applying {
			t.Errorf("%s: the other merge is %q", name, describe(s))
		}
	}
}

func TestAMergeFailsWithItsOwnRoots(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		reserved []string
		moved    bool
		want     report.Status
	}{
		"an unrelated root runs":   {[]string{"app"}, false, report.Failed},
		"it is planned again":      {[]string{"app"}, true, report.Planned},
		"its process may continue": {[]string{"app", "net"}, false, report.Planned},
		"no apply can join":        {nil, false, report.Planned},
	} {
		r := lineagetest.History("net: net.dns=1", "app: app.x=1")
		r.Upstream["app"] = nil
		run := runOf(t, r, "net.dns=1 app.x=1", nil)
		run.Running = true
		run.Reserved = tt.reserved
		run.Report.Status = report.Planned
		run.Report.Members[0].Status = report.MemberPlanned
		run.Report.Members[1].Status = report.MemberFailed
		run.Report.Members[1].Moved = tt.moved
		if s := Tell(Past{Merge: r.Merges[1]}, run); s.Report.Status != tt.want || s.Applying != (tt.want == report.Planned) {
			t.Errorf("%s: got %q, applying %t", name, describe(s), s.Applying)
		}
	}
}

func TestAFinalNoteHasItsOwnValues(t *testing.T) {
	t.Parallel()
	r := lineagetest.History("app: app.x=1", "app: app.x=2")
	approved := lineagetest.Document("app.x=1").Entries[0]
	for op, values := range map[string]int{"pr-1": 1, "green-c1": 0} {
		past := Past{Merge: r.Merges[1], Later: r.Merges[:1], Runs: failedRun("update", record.OutcomeApplied, ""), Approved: map[Part]changeset.Entry{report.PartOf(approved): approved}}
		past.Runs[0].Roots[0].Op = op
		run := runOf(t, r, "app.x=2", nil)
		run.Earlier = past.Runs
		run.Report.Details = map[string]report.Details{"app": {Details: terraform.Details{Outputs: []terraform.OutputChange{{Name: "x"}}}}}
		s := Tell(past, run)
		if got := s.Report.ChangeSet.Entries[0].Attributes; len(got) != values || values > 0 && !got[0].After.Equal(approved.Attributes[0].After) {
			t.Errorf("%s: %v", op, got)
		}
		if len(s.Others[report.OutputsOf("app").Share()]) != 1 {
			t.Errorf("%s: the outputs are not marked as shared", op)
		}
	}
}

func TestARevertedMergeListsWhatTheRevertsRunFinishedForIt(t *testing.T) {
	t.Parallel()
	r := lineagetest.History("app: app.x=1", "app: app.x=2")
	reverting := record.Changes{Commit: "c2", Roots: []record.RootChanges{{Root: "app", Outcome: record.OutcomeApplied, Resources: []record.ResourceChange{
		{Address: "x", Action: "replace", Pulls: []int{1, 2}}, {Address: "x", Deposed: "00ff", Action: "delete", Pulls: []int{1}},
	}}}}
	done := Past{Merge: r.Merges[1], Later: r.Merges[:1], Runs: []record.Changes{reverting}}.DoneDespite("c2")
	if len(done) != 1 || done[0].Deposed != "00ff" || done[0].Fate != Applied {
		t.Errorf("got %+v", done)
	}
}

func TestWhatADirectPushOverwroteIsNotListedAsApplied(t *testing.T) {
	t.Parallel()
	r := lineagetest.History("app: app.x=1", "app: app.x=2")
	r.Merges[0].PR = nil
	pushed := record.Changes{Commit: "c2", Roots: []record.RootChanges{{Root: "app", Outcome: record.OutcomeApplied, Resources: []record.ResourceChange{
		{Address: "x", Action: "update", Pulls: []int{1}},
	}}}}
	past := Past{Merge: r.Merges[1], Later: r.Merges[:1], Runs: []record.Changes{pushed}}
	if done := past.DoneDespite("c2"); len(done) > 0 {
		t.Errorf("got %+v", done)
	}
}

package note

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func TestStatusesSayTheDecisionFirst(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change             func(*report.Report)
		state, description string
	}{
		"planned": {func(*report.Report) {}, Success, "planned: 4 roots, 4 resources to change, 2 to destroy or replace"},
		"plan failed": {func(r *report.Report) {
			r.Status, r.Members[2].Status = report.PlanFailed, report.MemberPlanFailed
		}, Failure, "failed: 1 of 4 roots did not plan: data, plan 9b1f04c2a7d3"},
		"conflict": {func(r *report.Report) {
			r.Status, r.Members, r.Message = report.PlanFailed, nil, "the head does not merge\ninto main"
		}, Failure, "failed: the head does not merge into main"},
		"nothing to plan": {func(r *report.Report) { r.Status = report.Nothing }, Success, "nothing to plan: no root is affected"},
		"applied":         {func(r *report.Report) { r.Stage, r.Status = report.Apply, report.Applied }, Success, "applied: 4 roots, 4 resources changed, 3 destroyed or replaced"},
		"applied nothing": {func(r *report.Report) { r.Stage, r.Status, r.Members = report.Apply, report.Applied, nil }, Success, "nothing to apply"},
		"failed and blocked": {func(r *report.Report) {
			r.Stage, r.Status = report.Apply, report.Failed
			r.Members[3].Status, r.Members[1].Status = report.MemberFailed, report.MemberBlocked
		}, Failure, "failed: 1 of 4 roots failed: net; 1 blocked, plan 9b1f04c2a7d3"},
		"plan changed": {func(r *report.Report) {
			r.Stage, r.Status, r.Refusal = report.Apply, report.Refused, report.PlanChanged
			d := r.Digest
			r.Approval.Approved = &d
		}, Failure, "refused: the plan changed after review, approved 9b1f04c2a7d3, now 9b1f04c2a7d3"},
		"not green":    {func(r *report.Report) { r.Status, r.Refusal = report.Refused, report.NotGreen }, Failure, "refused: the commit is not green"},
		"no request":   {func(r *report.Report) { r.Status, r.Refusal = report.Refused, report.NoPullRequest }, Failure, "refused: no pull request merged this commit"},
		"reviewer":     {func(r *report.Report) { r.Status, r.Refusal = report.Refused, report.NotAReviewer }, Failure, "refused: the approval does not count, plan 9b1f04c2a7d3"},
		"not approved": {func(r *report.Report) { r.Status, r.Refusal = report.Refused, report.NotApproved }, Pending, "waits for approval of plan 9b1f04c2a7d3 at pr-12"},
		"waits, a wave": {func(r *report.Report) {
			r.Status = report.Waiting
			r.Waves = []report.Wave{{Wave: 2, Gate: "w-2", Status: report.WaveWaiting, Digest: r.Digest}}
		}, Pending, "waits: wave 2 needs approval at w-2, plan 9b1f04c2a7d3"},
		"waits, a round": {func(r *report.Report) {
			r.Status = report.Waiting
			r.Rounds = []report.Round{{Round: 2, Gate: "pr-apply-round-2", Status: report.WaveWaiting, Digest: r.Digest, Members: []report.RoundMember{{Member: "app"}}}}
		}, Pending, "waits: 1 root held back, approval at pr-apply-round-2, plan 9b1f04c2a7d3"},
		"a status this version does not know": {func(r *report.Report) { r.Status = "x" }, Pending, "waits: 4 roots still to plan: access, app, data, net"},
	} {
		r := estate(t).Report
		c.change(&r)
		state, description := Status(r)
		if state != c.state || !strings.HasPrefix(description, strings.TrimSuffix(c.description, "2 to destroy or replace")) {
			t.Errorf("%s: %s %q, want %s %q", name, state, description, c.state, c.description)
		}
	}
}

func TestAnUncoveredGreenApplyCountsMembersInItsStatus(t *testing.T) {
	t.Parallel()
	state, description := Status(greenApply(t).Report)
	if state != Pending || description != "waits: 2 of 3 roots not covered, approval at green-1a2b3c4d5e6f, plan 9b1f04c2a7d3" {
		t.Errorf("%s %q", state, description)
	}
}

func TestAnApplyAskedForBeforeItsPlansIsPendingAndNamesWhoIsAwaited(t *testing.T) {
	t.Parallel()
	state, description := PendingStatus("plan", []string{"net", "data"})
	if state != Pending || description != "waits: 2 roots still to plan: net, data" {
		t.Errorf("%s %q", state, description)
	}
	r := report.Report{Stage: report.Apply, Members: []report.Member{{Member: "net"}, {Member: "data", Status: report.MemberApplied}}}
	if state, description := Status(r); state != Pending || description != "waits: 1 root still to apply: net" {
		t.Errorf("%s %q", state, description)
	}
	if state, description := PendingStatus("apply", nil); state != Pending || description != "apply is queued" {
		t.Errorf("%s %q", state, description)
	}
}

func TestABlockingPlanIsPendingUntilItsDigestIsApproved(t *testing.T) {
	t.Parallel()
	r := estate(t).Report
	state, description := BlockingStatus(r, false)
	if state != Pending || !strings.HasPrefix(description, "waits for approval of plan 9b1f04c2a7d3: 4 roots") {
		t.Errorf("%s %q", state, description)
	}
	if state, _ := BlockingStatus(r, true); state != Success {
		t.Error("nothing to apply still blocks")
	}
	r.Approval.Status = report.Approved
	if state, _ := BlockingStatus(r, false); state != Success {
		t.Error("an approved plan still blocks")
	}
	r.Status, r.Approval.Status = report.PlanFailed, report.Pending
	if state, _ := BlockingStatus(r, false); state != Failure {
		t.Error("a failed plan is pending")
	}
}

func TestLongDescriptionsAndContextsAreCutOnARuneAndTheSameEveryTime(t *testing.T) {
	t.Parallel()
	r := report.Report{Status: report.PlanFailed, Message: strings.Repeat("é", 141)}
	_, description := Status(r)
	if n := utf8.RuneCountInString(description); n != 140 || !utf8.ValidString(description) || !strings.HasSuffix(description, "é...") {
		t.Errorf("%d: %q", n, description)
	}
	long := "chant/plan/" + strings.Repeat("ü", 243)
	a, b := Context(long+"aa"), Context(long+"bb")
	if a == b || a != Context(long+"aa") || utf8.RuneCountInString(a) != MaxContext || !utf8.ValidString(a) {
		t.Errorf("%q and %q", a, b)
	}
	if exact := long + "a"; Context(exact) != exact {
		t.Errorf("%d code points were cut", utf8.RuneCountInString(exact))
	}
}

func TestNoNewApprovalIsAskedForUntilThePlanIsCurrent(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change       func(*Input)
		status, next string
	}{
		"current":  {func(*Input) {}, "planned: needs a new approval", "Review, then approve"},
		"outdated": {func(in *Input) { in.BaseMoved = "be" }, "planned: outdated, waits for a new plan", "Wait for the new plan."},
		"applying": {func(in *Input) { in.Applying = []string{"app"} }, "planned: waits for a running apply", "Wait. An apply is changing `app`"},
	} {
		in := estate(t)
		in.Report.Approval = report.Approval{Status: report.Changed, Approved: new(digestOf(t, "ab"))}
		c.change(&in)
		if _, description := StatusOf(in, false); !strings.HasPrefix(description, c.status) {
			t.Errorf("%s: the status is %q", name, description)
		}
		if state, _ := StatusOf(in, true); state != Pending {
			t.Errorf("%s: the blocking status is %s", name, state)
		}
		text := Render(in, 65536)
		if !strings.Contains(text, nextStart+c.next) || strings.Contains(text, "does not count") != (name == "current") {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}

func TestAnApprovalPromisesNoApplyOfARootThatIsHeld(t *testing.T) {
	t.Parallel()
	for cause, promised := range map[record.Cause]bool{record.NotApproved: true, record.Failed: true, record.Frozen: false, record.After: false} {
		in := estate(t)
		in.Then = "Once approved, it applies automatically."
		in.Held.Holds.Stopped = map[string]record.Stop{"net": {Cause: cause}}
		text := Render(in, 65536)
		if strings.Contains(text, in.Then) != promised || strings.Contains(text, "does not end the other wait of `net`") == promised {
			t.Errorf("%s:\n%s", cause, text)
		}
	}
}

//go:build e2e || soak

package stages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

const unreviewedWarning = "#1 changed b with nothing to apply"

// passIdle merges a change to the code of b that nobody approves, and that has nothing to apply.
func passIdle(e *estate) {
	e.mergeUnapproved(1, rootB, "# b = 1", "# b = 1\n#\n#\n# runs something")
	e.ends(0, "11111")
}

// namesIdle opens a pull request that changes b, and checks whether its plan names that merge.
func namesIdle(e *estate, number int, from, to string, want bool) {
	e.t.Helper()
	e.edit(number, rootB, from, to)
	if warnings := strings.Join(e.plan(number).Report.Warnings, "\n"); strings.Contains(warnings, "with nothing to apply") != want {
		e.t.Errorf("the warnings are %q", warnings)
	}
}

func TestAnEmptyPlanApprovesNothing(t *testing.T) {
	t.Parallel()
	runByRoot(t, `, "requireReview": true`, map[string]func(*estate){
		"two people review each other's code": inSoak(func(e *estate) {
			passIdle(e)
			namesIdle(e, 2, "b = 1", "b = 2", true)
			e.forge.pulls[2].Author.Login = "alice"
			e.check(e.approvePull("bob", 2))
			if a := e.plan(2).Report.Approval; a.Status == report.Approved || len(a.Uncovered) != 1 || !strings.Contains(a.Uncovered[0].Reason, "unapproved code of #1") {
				e.t.Errorf("with only its author's approval: %+v", a)
			}
			e.approveAndMerge(2)
			e.ends(0, "11121")
			e.contains(fmt.Sprintf("%+v", e.audit().Applies), "Approver:github:alice")
			namesIdle(e, 3, "b = 2", "b = 3", false)
		}),
		"its author cannot approve a correction alone": func(e *estate) {
			passIdle(e)
			e.planner.state["b"] = "7"
			a := correctB(e)
			e.contains(strings.Join(runview.AllWarnings(a), ""), unreviewedWarning)
			e.check(e.approveAs("bob", a))
			e.contains(correctB(e).Report.Message, "did not write #1")
			e.check(e.approveAs("alice", a))
			if correctB(e); e.planner.state["b"] != "1" {
				e.t.Error("the drift remains")
			}
			namesIdle(e, 2, "b = 1", "b = 2", false)
		},
		"a replacement runs it too": inSoak(func(e *estate) {
			passIdle(e)
			e.askToReplace("a.b")
			r := e.repairs(record.RepairWaiting, 0)
			e.contains(strings.Join(runview.AllWarnings(r.Apply), ""), unreviewedWarning)
			e.check(e.approveRepair("bob", r))
			e.repairs(record.RepairWaiting, 0)
			e.check(e.approveRepair("carol", r)) // who asked for it
			e.repairs(record.RepairDone, 1)
			namesIdle(e, 2, "b = 1", "b = 2", false)
		}),
		"a revert ends it": inSoak(func(e *estate) {
			passIdle(e)
			e.mergeUnapproved(2, rootB, "\n#\n#\n# runs something", "")
			e.ends(0, "11111")
			namesIdle(e, 3, "b = 1", "b = 2", false)
		}),
		"its approval counts until it is revoked": func(e *estate) {
			e.mergeApproved(1, rootB, "# b = 1", "# b = 1\n# runs something")
			e.ends(0, "11111")
			namesIdle(e, 2, "b = 1", "b = 2", false)
			e.approveAndMerge(2)
			e.revoke("pr-1")
			a := e.waits("111", cover.CodeHeld)
			e.contains(strings.Join(runview.AllWarnings(a), ""), unreviewedWarning)
			e.check(e.approveRoot("alice", "", a))
			e.ends(0, "11121")
			namesIdle(e, 3, "b = 2", "b = 3", false)
		},
		"a revocation during the apply that would run it": inSoak(func(e *estate) {
			e.mergeApproved(1, rootC, "# c = 1", "# c = 1\n# runs something")
			e.ends(0, "11111")
			e.mergeForBoth(2, "= 1", "= 2")
			e.planner.before = func(string) error {
				e.revoke("pr-1")
				return nil
			}
			e.ends(3, "11121")
		}),
		"a plan from before its apply names it afterwards": inSoak(func(e *estate) {
			e.mergeUnapproved(1, rootB, "# b = 1", "# b = 1\n# runs something")
			e.edit(2, rootB, "b = 1", "b = 2")
			p := e.plan(2)
			e.ends(0, "11111")
			now, err := approving.PullApproval(e.t.Context(), e.Stage, e.client(), p, func() (engine.Change, error) { return *e.forge.pulls[2], nil })
			if err != nil || len(p.Report.Approval.Includes) != 1 || len(now.Unreviewed) != 1 {
				e.t.Errorf("before: %+v; after: %+v, %v", p.Report.Approval, now, err)
			}
		}),
		"a plan from before its record names it": inSoak(func(e *estate) {
			e.ends(0, "11111")
			e.push(rootB, "# b = 1", "# b = 1\n# runs something")
			e.edit(1, rootB, "b = 1", "b = 2")
			e.edit(2, rootC, "c = 1", "c = 2")
			e.contains(strings.Join(e.plan(1).Report.Warnings, ""), "changed b, and is not recorded yet")
			if named := e.plan(2).Report.Approval.Unreviewed; len(named) > 0 {
				e.t.Errorf("the plan of another root names %+v", named)
			}
		}),
		"it follows the root's state": inSoak(func(e *estate) {
			passIdle(e)
			e.edit(2, configFile, `"b":`, `"bb":`)
			e.mergeApproved(2, "b.component.json", `"root":"b"`, `"root":"bb"`)
			e.ends(0, "11111")
			namesIdle(e, 3, "b = 1", "b = 2", true)
		}),
	})
}

func correctB(e *estate) *applying.Apply {
	a, err := e.tryApply(applying.ApplyInput{Env: "prod", Correct: []string{"b"}})
	e.check(err)
	return a
}

func TestACommentIsNoCode(t *testing.T) {
	t.Parallel()
	const file, plain, commented = "roots/b/text.tf", "locals {", "# Ask the web team.\nlocals   {"
	runByRoot(t, `, "requireReview": true`, map[string]func(*estate){
		"before the approved merge": func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.check(e.approvePull("alice", 1))
			e.mergeUnapproved(2, file, plain, commented)
			e.ends(0, "11111")
			namesIdle(e, 3, "b = 1", "b = 3", false)
			e.merge(1)
			e.ends(0, "11121")
		},
		"after it": inSoak(func(e *estate) {
			e.mergeApproved(1, rootB, "1", "2")
			e.mergeUnapproved(2, file, plain, commented)
			if e.ends(0, "11121"); len(e.audit().Gaps) > 0 {
				e.t.Errorf("gaps: %+v", e.audit().Gaps)
			}
		}),
		"pushed to it": inSoak(func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.check(e.approvePull("alice", 1))
			e.mergeUnapproved(1, file, plain, commented)
			e.ends(0, "11121")
		}),
		"with code beside it": func(e *estate) {
			e.mergeApproved(1, rootB, "1", "2")
			e.edit(2, file, plain, commented)
			e.mergeUnapproved(2, file, "text =", "other =")
			e.ends(3, "11111")
		},
	})
}

func TestARevertAppliesAlthoughAnotherCommandDeployedTheMerge(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b", "c")
	e.mergeApproved(1, rootB, "1", "2")
	e.planner.state["b"] = "2"
	e.mergeApproved(2, rootB, "2", "1")
	e.ends(0, "11111")
}

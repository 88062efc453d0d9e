//go:build soak

package stages_test

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/report"
)

func TestAQuorumAddsUpAcrossPlans(t *testing.T) {
	t.Parallel()
	runInModes(t, twoApprovers, map[string]func(*estate){
		"two gates": func(e *estate) {
			e.half()
			a := e.ends(3, "11111")
			e.contains(a.Report.Message, "1 of 2 approvals, by github:alice")
			soFar(e, a, "alice")
			vote(e, "carol", a)
			snap, err := e.client().Ledger.Snapshot(e.t.Context())
			e.check(err)
			if due, err := applying.CanResume(e.t.Context(), e.Stage, e.client(), snap, a); !due {
				e.t.Errorf("the second approval resumes nothing: %v", err)
			}
			e.contains(loginsOf(e.ends(0, "21111").Report.Approval.ApprovedBy), "alice carol")
			e.audited("alice carol")
		},
		"a review and a gate": func(e *estate) {
			e.mergeApproved(1, estateTF, "x = 1", "x = 2")
			a := e.ends(3, "11111")
			soFar(e, a, "alice")
			vote(e, "carol", a)
			e.ends(0, "21111")
			e.audited("alice carol")
			e.changeApprover("pr-1", "alice", "dave")
			e.contains(fmt.Sprint(e.audit().Gaps), "the approval of github:alice does not count")
		},
		"the same person twice": func(e *estate) {
			e.half()
			vote(e, "alice", e.ends(3, "11111"))
			soFar(e, e.ends(3, "11111"), "alice")
		},
		"a revoked half": func(e *estate) {
			op := e.half()
			a := e.ends(3, "11111")
			e.revokeAt(op)
			soFar(e, a, "")
			vote(e, "carol", a)
			soFar(e, e.ends(3, "11111"), "carol")
		},
		"a review from before a revocation at the gate": func(e *estate) {
			e.mergeApproved(1, estateTF, "x = 1", "x = 2")
			e.revokeAt(e.ends(3, "11111").Op)
			vote(e, "carol", e.ends(3, "11111"))
			soFar(e, e.ends(3, "11111"), "carol")
		},
		"a half for other code": func(e *estate) {
			e.half()
			e.mergeUnapproved(3, estateTF, "runs reviewed", "runs other")
			a := e.ends(3, "11111")
			soFar(e, a, "")
			vote(e, "carol", a)
			e.ends(3, "11111")
		},
		"a half for other effects": func(e *estate) {
			e.half()
			e.planner.state["x"] = "7"
			vote(e, "carol", e.ends(3, "71111"))
			soFar(e, e.ends(3, "71111"), "carol")
		},
		"a review by the author of an included merge": func(e *estate) {
			e.by("alice", 1, estateTF, "x = 1", "x = 2")
			e.merge(1)
			e.edit(2, estateTF, "y = 1", "y = 2")
			e.check(e.approvePull("carol", 2))
			e.changeApprover("pr-2", "carol", "alice")
			e.merge(2)
			vote(e, "carol", e.ends(3, "11111"))
			e.ends(3, "11111")
		},
		"a half that is revoked during the apply": func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.mergeUnapproved(1, rootC, "1", "2")
			first := e.ends(3, "11111")
			vote(e, "alice", first)
			e.mergeDocs(2)
			vote(e, "carol", e.ends(3, "11111"))
			e.planner.before = func(string) error {
				e.revokeAt(first.Op)
				return nil
			}
			e.ends(3, "11121")
		},
		"a failed apply": func(e *estate) {
			e.half()
			vote(e, "carol", e.ends(3, "11111"))
			e.failRoot("app")
			e.ends(1, "11111")
			if gaps := e.audit().Gaps; len(gaps) > 0 {
				e.t.Errorf("gaps: %+v", gaps)
			}
			e.failRoot("")
			e.ends(0, "21111")
			e.audited("alice carol")
		},
	})
}

func TestHalvesOfAHotfixAddUp(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b", "c")
	e.declare(`{"name": "prod", "applyOnMerge": true, "components": ["c"], "after": "dev", "applyBy": "root"`+twoApprovers+`}`,
		`{"name": "dev", "gate": "dev", "applyOnMerge": true, "components": ["b"]}`)
	e.mergeForBoth(1, "1", "2")
	e.check(e.approveHotfix("carol", "outage", e.ends(3, "11111")))
	e.mergeDocs(2)
	// The review completes the quorum of the plan, but not that of the hotfix.
	e.check(e.approveHotfix("dave", "outage", e.ends(3, "11111")))
	e.ends(0, "11112")
	e.audited("alice carol dave")
}

func TestAGateApprovesTheMergesInItsPlan(t *testing.T) {
	t.Parallel()
	// carol's #1 is approved by alice at its gate, and has not applied. It returns the op of that gate.
	approvedAtGate := func(e *estate) string {
		e.by("carol", 1, estateTF, "x = 1", "x = 2")
		e.merge(1)
		a := e.ends(3, "11111")
		vote(e, "alice", a)
		e.edit(2, estateTF, "y = 1", "y = 2")
		return a.Op
	}
	runInModes(t, reviewed, map[string]func(*estate){
		"its author approves the next pull request": func(e *estate) {
			approvedAtGate(e)
			if row := e.plan(2).Report.Approval.Includes[0]; loginsOf(row.ApprovedBy) != "alice" || len(row.Authors) > 0 {
				e.t.Errorf("the note has %+v", row)
			}
			e.check(e.approvePull("carol", 2))
			e.merge(2)
			e.contains(loginsOf(e.ends(0, "22111").Report.Green.Merges[1].ApprovedBy), "alice")
			e.audited("alice carol")
		},
		"not once it is revoked": func(e *estate) {
			e.revokeAt(approvedAtGate(e))
			if e.approvePull("carol", 2) == nil {
				e.t.Error("carol approved her own merge")
			}
		},
		"nor if it is revoked after the merge": func(e *estate) {
			op := approvedAtGate(e)
			e.check(e.approvePull("carol", 2))
			e.merge(2)
			e.revokeAt(op)
			e.waits("111", cover.CodeAuthor)
		},
		"nor for a later merge": func(e *estate) {
			approvedAtGate(e)
			e.by("carol", 3, estateTF, "z = 1", "z = 2")
			e.merge(3)
			if e.approvePull("carol", 2) == nil {
				e.t.Error("carol approved her own merge")
			}
		},
		"unreviewed code": func(e *estate) {
			e.by("carol", 1, estateTF, "runs reviewed", "runs other")
			e.merge(1)
			e.ends(0, "11111")
			e.mergeUnapproved(2, estateTF, "x = 1", "x = 2")
			vote(e, "alice", e.ends(3, "11111"))
			e.edit(3, estateTF, "y = 1", "y = 2")
			e.check(e.approvePull("carol", 3))
			e.merge(3)
			e.ends(0, "22111")
		},
	})
	runByRoot(t, reviewed, map[string]func(*estate){
		"its author approves at the next gate": func(e *estate) {
			approvedAtGate(e)
			e.merge(2)
			e.opensWith("22111", "carol")
		},
		"only for the roots of that plan": func(e *estate) {
			e.by("carol", 1, rootB, "1", "2")
			e.mergeUnapproved(1, rootC, "1", "2")
			e.check(e.approveRoot("alice", "b", e.ends(3, "11111")))
			e.edit(2, rootC, "2", "3")
			if e.approvePull("carol", 2) == nil {
				e.t.Error("carol approved her own merge")
			}
		},
	})
}

func TestARevertCancelsAMergeForItsAuthors(t *testing.T) {
	t.Parallel()
	// The approved #1 has not applied, carol's #2 is revoked, and #3 is open to change it back.
	revoked := func(e *estate, back string) {
		e.mergeApproved(1, estateTF, "x = 1", "x = 2")
		e.by("carol", 2, estateTF, "y = 1", "y = 2")
		e.approveAndMerge(2)
		e.revoke("pr-2")
		e.edit(3, estateTF, "y = 2", back)
	}
	runInModes(t, reviewed, map[string]func(*estate){
		"on a later pull request": func(e *estate) {
			revoked(e, "y = 1")
			e.approveAndMerge(3)
			e.edit(4, estateTF, "z = 1", "z = 2")
			e.check(e.approvePull("carol", 4))
			e.merge(4)
			e.opensWith("21211")
		},
		"on the revert": func(e *estate) {
			revoked(e, "y = 1")
			e.check(e.approvePull("carol", 3))
			e.merge(3)
			e.opensWith("21111")
		},
		"at a gate": func(e *estate) {
			revoked(e, "y = 1")
			e.merge(3)
			e.mergeUnapproved(4, estateTF, "z = 1", "z = 2")
			vote(e, "carol", e.ends(3, "11111"))
			e.opensWith("21211")
		},
		"an older approval counts again": func(e *estate) {
			revoked(e, "y = 1")
			e.merge(3)
			e.opensWith("21111")
		},
		"code that was deployed with an empty plan": func(e *estate) {
			e.by("carol", 1, estateTF, "runs reviewed", "runs other")
			e.merge(1)
			e.ends(0, "11111")
			e.mergeApproved(2, estateTF, "x = 1", "x = 2")
			e.mergeApproved(3, estateTF, "runs other", "runs reviewed")
			e.edit(4, estateTF, "z = 1", "z = 2")
			e.check(e.approvePull("carol", 4))
			e.merge(4)
			e.opensWith("21211")
		},
		"not for a file that the root begins to use": func(e *estate) {
			e.mergeApproved(1, estateTF, "x = 1", "x = 2")
			e.by("carol", 2, estateTF, "y = 1", "y = 2")
			e.mergeUnapproved(2, sharedScript, "reviewed", "edited")
			e.mergeApproved(3, estateTF, "y = 2", "y = 1")
			e.write(4, "roots/app/script.tf", readsScript)
			if e.approvePull("carol", 4) == nil {
				e.t.Error("carol approved her own merge")
			}
			e.merge(4)
			a := e.ends(3, "11111")
			vote(e, "alice", a)
			e.changeApprover(a.Op, "alice", "carol")
			e.ends(3, "11111")
		},
		"not if it is inexact": func(e *estate) {
			revoked(e, "y = 1\n# runs more")
			e.approveAndMerge(3)
			e.edit(4, estateTF, "z = 1", "z = 2")
			if e.approvePull("carol", 4) == nil {
				e.t.Error("carol approved her own merge")
			}
		},
		"not if the merge was deployed": func(e *estate) {
			revoked(e, "y = 1")
			e.planner.state["y"] = "2"
			if e.approvePull("carol", 3) == nil {
				e.t.Error("carol approved the plan although her merge has run")
			}
		},
	})
}

func TestDevRevertsOneOfTwoRoots(t *testing.T) {
	t.Parallel()
	names := map[string]string{"d": "dev-app", "e": "dev-db", "b": "prod-app", "c": "prod-db"}
	for reverted, want := range map[string]string{"e": "21", "d": "11"} {
		t.Run("of "+names[reverted], func(t *testing.T) {
			t.Parallel()
			e := newEstate(t, "dev-app", "dev-db", "prod-app", "prod-db")
			e.declare(`{"name": "prod", "applyOnMerge": true, "components": ["prod-*"], "after": "dev", "applyBy": "root"}`,
				`{"name": "dev", "gate": "dev", "applyOnMerge": true, "components": ["dev-*"]}`)
			file := func(value string) string { return "roots/" + names[value] + "/main.tf" }
			for value, root := range names {
				e.planner.state[value] = "1"
				e.edit(98, file(value), root, value)
			}
			e.merge(98)
			e.applyIn("dev", report.Nothing)
			e.ends(0, "11111")
			for value := range names {
				e.edit(1, file(value), "1", "2")
			}
			e.approveAndMerge(1)
			e.shipToDev()
			e.edit(2, file(reverted), "2", "1")
			e.mergeUnapproved(2, file("c"), "2", "1")
			e.ends(map[string]int{"21": 0, "11": 3}[want], "111"+want)
		})
	}
}

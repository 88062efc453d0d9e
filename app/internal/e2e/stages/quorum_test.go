package stages_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

const twoApprovers = reviewed + `, "minApprovals": 2`

// runInModes plays histories on the roots app, b and c, by root and as a whole.
func runInModes(t *testing.T, settings string, cases map[string]func(e *estate)) {
	t.Helper()
	for name, play := range cases {
		for _, mode := range bothModes {
			t.Run(name+" by "+mode, func(t *testing.T) {
				t.Parallel()
				e := newEstate(t, "b", "c")
				e.edit(99, workspaceFile, `"applyOnMerge": true`, `"applyOnMerge": true, "applyBy": "`+mode+`"`+settings)
				e.merge(99)
				e.apply("111")
				play(e)
			})
		}
	}
}

// vote approves the first gate that an apply waits at.
func (e *estate) vote(login string, a *applying.Apply) {
	e.t.Helper()
	e.check(e.approveLine(login, applying.LineAt(a, applying.ClosedGates(a)[0])))
}

// soFar compares the approvers that a note would name at the first gate of a stored apply.
func (e *estate) soFar(a *applying.Apply, logins string) {
	e.t.Helper()
	site := e.site()
	snap, err := site.Ledger.Snapshot(e.t.Context())
	e.check(err)
	v, err := applying.VerdictNow(e.t.Context(), e.Stage, site, snap, a, applying.ClosedGates(a)[0])
	e.check(err)
	if got := loginsOf(gate.Names(v.Partial)); got != logins {
		e.t.Errorf("so far %q, want %q: %s", got, logins, v.Message)
	}
}

func loginsOf(principals []string) string {
	return strings.ReplaceAll(strings.Join(slices.Compact(slices.Sorted(slices.Values(principals))), " "), "github:", "")
}

// audited checks that the audit has no gap, and compares the approvers of the newest apply.
func (e *estate) audited(logins string) {
	e.t.Helper()
	audit := e.audit()
	last := slices.MaxFunc(audit.Applies, func(a, b auditing.Apply) int { return strings.Compare(a.Timestamp, b.Timestamp) })
	var names []string
	for _, a := range last.Approvals {
		names = append(names, a.Approver)
	}
	if got := loginsOf(names); got != logins || len(audit.Gaps) > 0 {
		e.t.Errorf("the audit names %q, want %q; gaps: %+v", got, logins, audit.Gaps)
	}
}

// revokeAt revokes at one gate only.
func (e *estate) revokeAt(op string) {
	_, err := approving.Revoke(e.t.Context(), e.Stage, e.site(), approving.Revocation{Act: gate.Act{Op: op, Gate: "pr-apply", Env: "prod", By: "github:alice"}})
	e.check(err)
}

// half merges #1, which alice approves at its gate, and then a document. It returns the op of that gate.
func (e *estate) half() string {
	e.t.Helper()
	e.mergeUnapproved(1, estateTF, "x = 1", "x = 2")
	first := e.ends(3, "11111")
	e.vote("alice", first)
	e.mergeDocs(2)
	return first.Op
}

func TestAQuorumAddsUpAcrossPlans(t *testing.T) {
	t.Parallel()
	runInModes(t, twoApprovers, map[string]func(*estate){
		"two gates": func(e *estate) {
			e.half()
			a := e.ends(3, "11111")
			e.contains(a.Report.Message, "1 of 2 approvals, by github:alice")
			e.soFar(a, "alice")
			e.vote("carol", a)
			snap, err := e.site().Ledger.Snapshot(e.t.Context())
			e.check(err)
			if due, err := applying.CanResume(e.t.Context(), e.Stage, e.site(), snap, a); !due {
				e.t.Errorf("the second approval resumes nothing: %v", err)
			}
			e.contains(loginsOf(e.ends(0, "21111").Report.Approval.ApprovedBy), "alice carol")
			e.audited("alice carol")
		},
		"a review and a gate": func(e *estate) {
			e.mergeApproved(1, estateTF, "x = 1", "x = 2")
			a := e.ends(3, "11111")
			e.soFar(a, "alice")
			e.vote("carol", a)
			e.ends(0, "21111")
			e.audited("alice carol")
			e.changeApprover("pr-1", "alice", "dave")
			e.contains(fmt.Sprint(e.audit().Gaps), "the approval of github:alice does not count")
		},
		"the same person twice": func(e *estate) {
			e.half()
			e.vote("alice", e.ends(3, "11111"))
			e.soFar(e.ends(3, "11111"), "alice")
		},
		"a revoked half": func(e *estate) {
			op := e.half()
			a := e.ends(3, "11111")
			e.revokeAt(op)
			e.soFar(a, "")
			e.vote("carol", a)
			e.soFar(e.ends(3, "11111"), "carol")
		},
		"a review from before a revocation at the gate": func(e *estate) {
			e.mergeApproved(1, estateTF, "x = 1", "x = 2")
			e.revokeAt(e.ends(3, "11111").Op)
			e.vote("carol", e.ends(3, "11111"))
			e.soFar(e.ends(3, "11111"), "carol")
		},
		"a half for other code": func(e *estate) {
			e.half()
			e.mergeUnapproved(3, estateTF, "runs reviewed", "runs other")
			a := e.ends(3, "11111")
			e.soFar(a, "")
			e.vote("carol", a)
			e.ends(3, "11111")
		},
		"a half for other effects": func(e *estate) {
			e.half()
			e.planner.state["x"] = "7"
			e.vote("carol", e.ends(3, "71111"))
			e.soFar(e.ends(3, "71111"), "carol")
		},
		"a review by the author of an included merge": func(e *estate) {
			e.by("alice", 1, estateTF, "x = 1", "x = 2")
			e.merge(1)
			e.edit(2, estateTF, "y = 1", "y = 2")
			e.check(e.approvePull("carol", 2))
			e.changeApprover("pr-2", "carol", "alice")
			e.merge(2)
			e.vote("carol", e.ends(3, "11111"))
			e.ends(3, "11111")
		},
		"a half that is revoked during the apply": func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.mergeUnapproved(1, rootC, "1", "2")
			first := e.ends(3, "11111")
			e.vote("alice", first)
			e.mergeDocs(2)
			e.vote("carol", e.ends(3, "11111"))
			e.planner.before = func(string) error {
				e.revokeAt(first.Op)
				return nil
			}
			e.ends(3, "11121")
		},
		"a failed apply": func(e *estate) {
			e.half()
			e.vote("carol", e.ends(3, "11111"))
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

func TestAQuorumAddsUpRootByRoot(t *testing.T) {
	t.Parallel()
	runByRoot(t, twoApprovers, map[string]func(*estate){
		"the line of all roots and the line of one": func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.mergeUnapproved(1, rootC, "1", "2")
			a := e.ends(3, "11111")
			e.check(e.approveRoot("alice", "", a))
			e.check(e.approveRoot("carol", "b", a))
			e.ends(3, "11121")
			a = e.ends(3, "11121")
			e.soFar(a, "alice")
			e.vote("dave", a)
			e.ends(0, "11122")
			e.audited("alice dave")
		},
		"a root that joins the gate starts from none": func(e *estate) {
			e.half()
			e.mergeUnapproved(3, rootB, "1", "2")
			a := e.ends(3, "11111")
			e.soFar(a, "")
			e.vote("carol", a)
			e.soFar(e.ends(3, "21111"), "carol")
			e.audited("alice carol")
		},
		"an owner is still needed": func(e *estate) {
			e.addRules(`"owners": [{"name": "app", "roots": ["app"], "approvers": ["github:dave"]}]`)
			e.mergeApproved(1, estateTF, "x = 1", "x = 2")
			e.vote("carol", e.ends(3, "11111"))
			e.vote("dave", e.ends(3, "11111"))
			e.ends(0, "21111")
		},
		"a frozen root shows that a half is revoked": func(e *estate) {
			op := e.half()
			e.vote("carol", e.ends(3, "11111"))
			e.freeze("app")
			a := e.ends(3, "11111")
			for _, want := range []report.CoverStatus{report.Covered, report.Uncovered} {
				snap, err := e.site().Ledger.Snapshot(e.t.Context())
				e.check(err)
				shown, err := applying.WithoutLapsed(e.t.Context(), e.Stage, e.site(), snap, a, a.Merges[1])
				e.check(err)
				if row := shown.Report.Green.Cover[0]; row.Status != want {
					e.t.Errorf("%+v, want %s", row, want)
				}
				e.revokeAt(op)
			}
		},
		"an open pull request keeps its approval": func(e *estate) {
			e.edit(5, estateTF, "z = 1", "z = 2")
			e.check(e.approvePull("alice", 5))
			e.check(e.approvePull("carol", 5))
			e.half()
			if a := e.plan(5).Report.Approval; a.Status == report.Approved {
				e.t.Errorf("with half a quorum below it: %+v", a)
			}
			e.vote("carol", e.ends(3, "11111"))
			e.ends(0, "21111")
			e.merge(5)
			e.ends(0, "21211")
		},
		"but not once a half below it is revoked": func(e *estate) {
			e.edit(5, estateTF, "z = 1", "z = 2")
			e.check(e.approvePull("alice", 5))
			e.check(e.approvePull("carol", 5))
			op := e.half()
			e.vote("carol", e.ends(3, "11111"))
			e.ends(0, "21111")
			e.merge(5)
			e.revokeAt(op)
			e.waits("211", cover.CodeInvalid)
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
		e.vote("alice", a)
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
			e.vote("alice", e.ends(3, "11111"))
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
			e.vote("carol", e.ends(3, "11111"))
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
			e.vote("alice", a)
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

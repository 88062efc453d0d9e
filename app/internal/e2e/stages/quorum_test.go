//go:build e2e || soak

package stages_test

import (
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
	for name, play := range ofLevel(cases) {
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
func vote(e *estate, login string, a *applying.Apply) {
	e.t.Helper()
	e.check(e.approveLine(login, applying.LineAt(a, applying.ClosedGates(a)[0])))
}

// soFar compares the approvers that a note would name at the first gate of a stored apply.
func soFar(e *estate, a *applying.Apply, logins string) {
	e.t.Helper()
	client := e.client()
	snap, err := client.Ledger.Snapshot(e.t.Context())
	e.check(err)
	v, err := applying.VerdictNow(e.t.Context(), e.Stage, client, snap, a, applying.ClosedGates(a)[0])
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
	_, err := approving.Revoke(e.t.Context(), e.Stage, e.client(), approving.Revocation{Act: gate.Act{Op: op, Gate: "pr-apply", Env: "prod", By: "github:alice"}})
	e.check(err)
}

// half merges #1, which alice approves at its gate, and then a document. It returns the op of that gate.
func (e *estate) half() string {
	e.t.Helper()
	e.mergeUnapproved(1, estateTF, "x = 1", "x = 2")
	first := e.ends(3, "11111")
	vote(e, "alice", first)
	e.mergeDocs(2)
	return first.Op
}

// ownerApprovesPull makes alice the owner of app, and merges #1 with only her approval.
func ownerApprovesPull(e *estate) {
	e.t.Helper()
	e.addRules(`"owners": [{"name": "app", "roots": ["app"], "approvers": ["github:alice"]}]`)
	e.mergeApproved(1, estateTF, "x = 1", "x = 2")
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
			soFar(e, a, "alice")
			vote(e, "dave", a)
			e.ends(0, "11122")
			e.audited("alice dave")
		},
		"a root that joins the gate starts from none": inSoak(func(e *estate) {
			e.half()
			e.mergeUnapproved(3, rootB, "1", "2")
			a := e.ends(3, "11111")
			soFar(e, a, "")
			vote(e, "carol", a)
			soFar(e, e.ends(3, "21111"), "carol")
			e.audited("alice carol")
		}),
		"an owner is still needed": func(e *estate) {
			e.addRules(`"owners": [{"name": "app", "roots": ["app"], "approvers": ["github:dave"]}]`)
			e.mergeApproved(1, estateTF, "x = 1", "x = 2")
			vote(e, "carol", e.ends(3, "11111"))
			vote(e, "dave", e.ends(3, "11111"))
			e.ends(0, "21111")
		},
		"an owner on the pull request, and another person at the gate": func(e *estate) {
			ownerApprovesPull(e)
			vote(e, "carol", e.ends(3, "11111"))
			e.ends(0, "21111")
			e.audited("alice carol")
		},
		"an owner whose approval of the pull request is revoked": inSoak(func(e *estate) {
			ownerApprovesPull(e)
			e.revokeAt("pr-1")
			vote(e, "carol", e.ends(3, "11111"))
			vote(e, "dave", e.ends(3, "11111"))
			vote(e, "alice", e.ends(3, "11111"))
			e.ends(0, "21111")
		}),
		"an owner who saw another plan": inSoak(func(e *estate) {
			ownerApprovesPull(e)
			e.mergeUnapproved(2, estateTF, "x = 2", "x = 3")
			vote(e, "carol", e.ends(3, "11111"))
			vote(e, "dave", e.ends(3, "11111"))
			vote(e, "alice", e.ends(3, "11111"))
			e.ends(0, "31111")
		}),
		"a frozen root shows that a half is revoked": inSoak(func(e *estate) {
			op := e.half()
			vote(e, "carol", e.ends(3, "11111"))
			e.freeze("app")
			a := e.ends(3, "11111")
			for _, want := range []report.CoverStatus{report.Covered, report.Uncovered} {
				snap, err := e.client().Ledger.Snapshot(e.t.Context())
				e.check(err)
				shown, err := applying.WithoutLapsed(e.t.Context(), e.Stage, e.client(), snap, a, a.Merges[1])
				e.check(err)
				if row := shown.Report.Green.Cover[0]; row.Status != want {
					e.t.Errorf("%+v, want %s", row, want)
				}
				e.revokeAt(op)
			}
		}),
		"an open pull request keeps its approval": inSoak(func(e *estate) {
			e.edit(5, estateTF, "z = 1", "z = 2")
			e.check(e.approvePull("alice", 5))
			e.check(e.approvePull("carol", 5))
			e.half()
			if a := e.plan(5).Report.Approval; a.Status == report.Approved {
				e.t.Errorf("with half a quorum below it: %+v", a)
			}
			vote(e, "carol", e.ends(3, "11111"))
			e.ends(0, "21111")
			e.merge(5)
			e.ends(0, "21211")
		}),
		"but not once a half below it is revoked": inSoak(func(e *estate) {
			e.edit(5, estateTF, "z = 1", "z = 2")
			e.check(e.approvePull("alice", 5))
			e.check(e.approvePull("carol", 5))
			op := e.half()
			vote(e, "carol", e.ends(3, "11111"))
			e.ends(0, "21111")
			e.merge(5)
			e.revokeAt(op)
			e.waits("211", cover.CodeInvalid)
		}),
	})
}

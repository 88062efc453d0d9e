//go:build soak

package stages_test

import (
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestAGateOpensAlthoughAComputedValueMoves(t *testing.T) {
	t.Parallel()
	for path, prepare := range guardedPaths {
		if path == "fan-out" { // its gates approve the code, not a plan
			continue
		}
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			play := func(moving string) (asked []string, state string) {
				e := newEstate(t, "b", "c")
				run := prepare(e)
				e.Drivers = queuedPlanner{e.planner, func() {}}
				if moving != "" {
					e.refreshes(moving)
				}
				for _, waits := run(); waits != nil && len(asked) < 4; _, waits = run() {
					asked = append(asked, waits.Gate)
					e.approveAnswer(*waits)
				}
				return asked, e.planner.state["b"] + e.planner.state["c"]
			}
			usual, _ := play("")
			if asked, state := play("size"); state != "22" || len(asked) > len(usual) {
				t.Errorf("b and c are at %s after approvals at %q; usually %q", state, asked, usual)
			}
			if asked, state := play("resource_id"); state != "11" {
				t.Errorf("other objects were replaced after approvals at %q: %s", asked, state)
			}
		})
	}
}

func TestTheAuditTracesARefreshedReplacement(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b")
	e.refreshes("size")
	e.approved(1, "x = 1", "x = 2")
	e.counts("211")
	e.edit(2, estateTF, "y = 1", "y = 2")
	e.merge(2)
	e.open(e.apply("211"))
	e.apply("221")
	e.approvedReplacement()
	e.repairs(record.RepairDone, 3)
	if audit := e.audit(); len(audit.Gaps) > 0 {
		t.Errorf("%+v", audit.Gaps)
	}
}

func TestAnApprovalAndAConflict(t *testing.T) {
	t.Parallel()
	for name, run := range map[string]func(*estate){
		"it survives the resolution": func(e *estate) {
			approvedWithConflict(e)
			resolve(e, "README.md", "both")
			if r := e.plan(1).Report; len(r.Warnings) > 0 {
				e.t.Errorf("%q", r.Warnings)
			}
			e.counts("211")
		},
		"it survives an approved merge that adds to the conflict": func(e *estate) {
			approvedWithConflict(e)
			e.edit(3, "README.md", "more", "yet more")
			e.approved(3, "z = 1", "z = 2")
			e.merge(3)
			e.apply("112")
			resolve(e, "README.md", "both")
			e.counts("212")
		},
		"it ends if the resolution changes the root": func(e *estate) {
			approvedWithConflict(e)
			resolve(e, "README.md", "both")
			e.edit(1, estateTF, "runs reviewed", "runs other")
			e.lost("111", "after the approval")
		},
		"it ends if an input conflicts": func(e *estate) {
			const input = "roots/app/data.txt"
			e.write(9, input, "old")
			e.approveAndMerge(9)
			e.write(1, input, "mine")
			e.approved(1, "x = 1", "x = 2")
			e.write(2, input, "")
			e.approved(2, "z = 1", "z = 2")
			e.merge(2)
			e.apply("112")
			e.refused(1, "conflict in "+input)
			resolve(e, input, "mine")
			e.lost("112", "no longer merge")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(newEstate(t))
		})
	}
}

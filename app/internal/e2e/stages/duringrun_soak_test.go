//go:build soak

package stages_test

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

func TestRulesThatChangeDuringARun(t *testing.T) {
	t.Parallel()
	const approvers = `, "approvers": ["github:alice", "github:carol"]`
	runByRoot(t, approvers, map[string]func(*estate){
		"a removed approver stops the rest until another approves": func(e *estate) {
			merge := mergeAllRoots(e)
			changed := "the rules changed in "
			whileAppApplies(e, func() {
				e.mergeDocs(2)
				e.push(workspaceFile, `"github:alice", `, "")
				changed += project.Short(e.tip)
				e.push("README.md", "text", "other")
			})
			e.earlier = e.ends(3, "21111")
			e.contains(e.earlier.Report.Message, changed)
			if !e.earlier.Fresh {
				e.t.Error("a server would not plan again")
			}
			a := endsAt(e, merge, 3, "21111")
			e.contains(fmt.Sprint(runview.AllWarnings(a)), changed)
			e.check(e.approveRoot("carol", "", a))
			endsAt(e, merge, 0, "21122")
		},
		"a higher quorum stops the rest": func(e *estate) {
			mergeAllRoots(e)
			whileAppApplies(e, func() { e.push(workspaceFile, approvers, approvers+`, "minApprovals": 2`) })
			e.ends(3, "21111")
		},
		"a new policy checks a new plan": func(e *estate) {
			merge := mergeAllRoots(e)
			e.planner.denied = "b"
			whileAppApplies(e, func() { e.push(workspaceFile, `"tick"`, `"policies": [{"name": "p", "command": "true"}], "tick"`) })
			e.ends(3, "21111")
			endsAt(e, merge, 3, "21112")
		},
		"owners of a finished root stop nothing": func(e *estate) {
			mergeAllRoots(e)
			whileAppApplies(e, func() {
				e.push(workspaceFile, `"tick"`, `"owners": [{"name": "o", "roots": ["app"], "approvers": ["github:carol"]}], "tick"`)
			})
			e.ends(0, "21122")
		},
		"an invalid declaration adds no rules": func(e *estate) {
			mergeAllRoots(e)
			whileAppApplies(e, func() { e.push(workspaceFile, "{", "") })
			e.ends(0, "21122")
		},
		"an invalid declaration hides no earlier change": func(e *estate) {
			mergeAllRoots(e)
			whileAppApplies(e, func() {
				e.push(workspaceFile, `"github:alice", `, "")
				e.push(workspaceFile, "{", "")
			})
			e.ends(3, "21111")
		},
	})
}

func TestRevertsDuringARun(t *testing.T) {
	t.Parallel()
	runByRoot(t, "", map[string]func(*estate){
		"only the reverted root waits, until the revert is green": func(e *estate) {
			merge := mergeAllRoots(e)
			var revert string
			whileAppApplies(e, func() {
				e.mergeUnapproved(2, rootB, "2", "1")
				revert = project.Short(e.tip)
				e.mergeDocs(3)
			})
			a := e.ends(3, "21112")
			e.contains(a.Report.Message, "b has a change that "+revert+" undoes")
			e.due(false)
			endsAt(e, merge, 3, "21112")
			e.ends(0, "21112")
		},
		"a further change stops nothing": func(e *estate) {
			mergeAllRoots(e)
			whileAppApplies(e, func() { e.mergeUnapproved(2, rootB, "2", "3") })
			e.ends(0, "21122")
		},
		"a reverted revert stops nothing": func(e *estate) {
			mergeAllRoots(e)
			whileAppApplies(e, func() {
				e.mergeUnapproved(2, rootB, "2", "1")
				e.mergeUnapproved(3, rootB, "1", "2")
			})
			e.ends(0, "21122")
		},
		"a renamed file stops nothing": func(e *estate) {
			e.write(1, "roots/b/new.tf", "locals { a = 1 }")
			mergeAllRoots(e)
			whileAppApplies(e, func() {
				e.write(2, "roots/b/new.tf", "", "roots/b/other.tf", "locals { a = 1 }")
				e.merge(2)
			})
			e.ends(0, "21122")
		},
		"a root that is declared again is not destroyed": func(e *estate) {
			e.declareRoots(1, "c")
			e.approveAndMerge(1)
			merge := e.tip
			e.tip = e.git("-c", "user.name=bob", "-c", "user.email=bob@example.com", "commit-tree", merge+"~^{tree}", "-p", merge, "-m", "Revert")
			e.git("update-ref", "refs/heads/main", e.tip)
			endsAt(e, merge, 3, "11111")
			e.ends(0, "11111")
		},
	})
}

func TestARevertStopsAWholeApply(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b", "c")
	merge := mergeAllRoots(e)
	whileAppApplies(e, func() { e.mergeApproved(2, rootC, "2", "1") })
	e.ends(3, "21111")
	if a := endsAt(e, merge, 3, "21111"); a.Fresh || a.Stops["c"].Cause != record.Reverted {
		t.Errorf("fresh is %v, with the stops %v", a.Fresh, a.Stops)
	}
	e.ends(0, "21121")
}

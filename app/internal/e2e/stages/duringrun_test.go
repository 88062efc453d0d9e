package stages_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// mergeAllRoots merges and returns an approved change of app, b and c, which apply in that order.
func (e *estate) mergeAllRoots() string {
	e.edit(1, estateTF, "x = 1", "x = 2")
	e.edit(1, rootB, "1", "2")
	e.mergeApproved(1, rootC, "1", "2")
	return e.tip
}

// whileAppApplies calls act once, when the first root has started.
func (e *estate) whileAppApplies(act func()) {
	e.planner.before = func(string) error {
		e.planner.before = nil
		saved := maps.Clone(e.planner.next) // another plan would replace them
		act()
		e.planner.next = saved
		return nil
	}
}

// endsAt is ends for an older commit, while the tip is not green.
func (e *estate) endsAt(commit string, code int, values string) *applying.Apply {
	e.t.Helper()
	tip := e.tip
	e.tip = commit
	defer func() { e.tip = tip }()
	return e.ends(code, values)
}

func (e *estate) cancelMerge(merge string, roots ...string) {
	e.check(repository.EditHolds(e.t.Context(), e.site(), "Test", "", "prod", func(env *rootstate.Env) {
		env.CancelMerge(merge, roots, "github:bob", gate.Timestamp(e.Now()))
	}))
}

func TestRulesThatChangeDuringARun(t *testing.T) {
	t.Parallel()
	const approvers = `, "approvers": ["github:alice", "github:carol"]`
	runByRoot(t, approvers, map[string]func(*estate){
		"a removed approver stops the rest until another approves": func(e *estate) {
			merge := e.mergeAllRoots()
			changed := "the rules changed in "
			e.whileAppApplies(func() {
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
			a := e.endsAt(merge, 3, "21111")
			e.contains(fmt.Sprint(a.AllWarnings()), changed)
			e.check(e.approveRoot("carol", "", a))
			e.endsAt(merge, 0, "21122")
		},
		"a higher quorum stops the rest": func(e *estate) {
			e.mergeAllRoots()
			e.whileAppApplies(func() { e.push(workspaceFile, approvers, approvers+`, "minApprovals": 2`) })
			e.ends(3, "21111")
		},
		"a new policy checks a new plan": func(e *estate) {
			merge := e.mergeAllRoots()
			e.planner.denied = "b"
			e.whileAppApplies(func() { e.push(workspaceFile, `"tick"`, `"policies": [{"name": "p", "command": "true"}], "tick"`) })
			e.ends(3, "21111")
			e.endsAt(merge, 3, "21112")
		},
		"owners of a finished root stop nothing": func(e *estate) {
			e.mergeAllRoots()
			e.whileAppApplies(func() {
				e.push(workspaceFile, `"tick"`, `"owners": [{"name": "o", "roots": ["app"], "approvers": ["github:carol"]}], "tick"`)
			})
			e.ends(0, "21122")
		},
		"an invalid declaration adds no rules": func(e *estate) {
			e.mergeAllRoots()
			e.whileAppApplies(func() { e.push(workspaceFile, "{", "") })
			e.ends(0, "21122")
		},
		"an invalid declaration hides no earlier change": func(e *estate) {
			e.mergeAllRoots()
			e.whileAppApplies(func() {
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
			merge := e.mergeAllRoots()
			var revert string
			e.whileAppApplies(func() {
				e.mergeUnapproved(2, rootB, "2", "1")
				revert = project.Short(e.tip)
				e.mergeDocs(3)
			})
			a := e.ends(3, "21112")
			e.contains(a.Report.Message, "b has a change that "+revert+" undoes")
			e.due(false)
			e.endsAt(merge, 3, "21112")
			e.ends(0, "21112")
		},
		"a further change stops nothing": func(e *estate) {
			e.mergeAllRoots()
			e.whileAppApplies(func() { e.mergeUnapproved(2, rootB, "2", "3") })
			e.ends(0, "21122")
		},
		"a reverted revert stops nothing": func(e *estate) {
			e.mergeAllRoots()
			e.whileAppApplies(func() {
				e.mergeUnapproved(2, rootB, "2", "1")
				e.mergeUnapproved(3, rootB, "1", "2")
			})
			e.ends(0, "21122")
		},
		"a renamed file stops nothing": func(e *estate) {
			e.write(1, "roots/b/new.tf", "locals { a = 1 }")
			e.mergeAllRoots()
			e.whileAppApplies(func() {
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
			e.endsAt(merge, 3, "11111")
			e.ends(0, "11111")
		},
	})
}

func TestARevertStopsAWholeApply(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b", "c")
	merge := e.mergeAllRoots()
	e.whileAppApplies(func() { e.mergeApproved(2, rootC, "2", "1") })
	e.ends(3, "21111")
	if a := e.endsAt(merge, 3, "21111"); a.Fresh || a.Stops["c"].Cause != record.Reverted {
		t.Errorf("fresh is %v, with the stops %v", a.Fresh, a.Stops)
	}
	e.ends(0, "21121")
}

func TestCancellingOneMerge(t *testing.T) {
	t.Parallel()
	resume := func(e *estate, askedAt string) {
		e.check(applying.EndHolds(e.t.Context(), e.site(), "", "prod", rootstate.Scope{Roots: []string{"b"}, AskedAt: askedAt}))
	}
	runByRoot(t, "", map[string]func(*estate){
		"the run continues without its root, which only a later request resumes": func(e *estate) {
			merge := e.mergeAllRoots()
			before := gate.Timestamp(e.Now())
			e.whileAppApplies(func() { e.cancelMerge(merge, "b") })
			e.earlier = e.ends(1, "21112")
			resume(e, before)
			e.mergeDocs(2)
			e.ends(1, "21112")
			resume(e, gate.Timestamp(e.Now()))
			e.ends(0, "21122")
		},
		"an older run of the same root neither stops nor ends the cancel": func(e *estate) {
			e.mergeAllRoots()
			e.whileAppApplies(func() {
				e.mergeApproved(2, rootB, "2", "3")
				e.cancelMerge(e.tip, "b")
			})
			e.ends(0, "21122")
			if a := e.ends(1, "21122"); a.Stops["b"].Cause != record.Cancelled {
				e.t.Errorf("the stops are %v", a.Stops)
			}
			e.mergeApproved(3, rootB, "3", "4")
			e.ends(0, "21142")
		},
		"only unfinished roots count": func(e *estate) {
			first := e.mergeAllRoots()
			e.freeze("b")
			e.ends(3, "21112")
			e.mergeApproved(2, rootC, "2", "3")
			target, err := applying.GreenTarget(e.t.Context(), e.Stage, applying.ApplyInput{Site: e.site(), Branch: "main", Env: "prod"})
			e.check(err)
			for merge, want := range map[string][]string{first: {"b"}, e.tip: {"c"}, e.git("rev-parse", first+"^"): nil} {
				if got, err := applying.UnfinishedRoots(target, merge, []string{"c"}, nil); err != nil || !slices.Equal(got, want) {
					e.t.Errorf("got %v, %v, want %v", got, err, want)
				}
			}
		},
	})
}

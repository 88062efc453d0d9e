//go:build e2e || soak

package stages_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// mergeAllRoots merges and returns an approved change of app, b and c, which apply in that order.
func mergeAllRoots(e *estate) string {
	e.edit(1, estateTF, "x = 1", "x = 2")
	e.edit(1, rootB, "1", "2")
	e.mergeApproved(1, rootC, "1", "2")
	return e.tip
}

// whileAppApplies calls act once, when the first root has started.
func whileAppApplies(e *estate, act func()) {
	e.planner.before = func(string) error {
		e.planner.before = nil
		saved := maps.Clone(e.planner.next) // a plan made by act would replace them
		act()
		e.planner.next = saved
		return nil
	}
}

// endsAt is ends for an older commit, while the tip is not green.
func endsAt(e *estate, commit string, code int, values string) *applying.Apply {
	e.t.Helper()
	tip := e.tip
	e.tip = commit
	defer func() { e.tip = tip }()
	return e.ends(code, values)
}

func cancelMerge(e *estate, merge string, roots ...string) {
	e.check(repository.EditHolds(e.t.Context(), e.client(), "Test", "", "prod", func(env *rootstate.Env) {
		env.CancelMerge(merge, roots, "github:bob", gate.Timestamp(e.Now()))
	}))
}

func TestCancellingOneMerge(t *testing.T) {
	t.Parallel()
	resume := func(e *estate, askedAt string) {
		e.check(applying.EndHolds(e.t.Context(), e.client(), "", "prod", rootstate.Scope{Roots: []string{"b"}, AskedAt: askedAt}))
	}
	runByRoot(t, "", map[string]func(*estate){
		"the run continues without its root, which only a later request resumes": func(e *estate) {
			merge := mergeAllRoots(e)
			before := gate.Timestamp(e.Now())
			whileAppApplies(e, func() { cancelMerge(e, merge, "b") })
			e.earlier = e.ends(1, "21112")
			resume(e, before)
			e.mergeDocs(2)
			e.ends(1, "21112")
			resume(e, gate.Timestamp(e.Now()))
			e.ends(0, "21122")
		},
		"an older run of the same root neither stops nor ends the cancel": inSoak(func(e *estate) {
			mergeAllRoots(e)
			whileAppApplies(e, func() {
				e.mergeApproved(2, rootB, "2", "3")
				cancelMerge(e, e.tip, "b")
			})
			e.ends(0, "21122")
			if a := e.ends(1, "21122"); a.Stops["b"].Cause != record.Cancelled {
				e.t.Errorf("the stops are %v", a.Stops)
			}
			e.mergeApproved(3, rootB, "3", "4")
			e.ends(0, "21142")
		}),
		"only unfinished roots count": inSoak(func(e *estate) {
			first := mergeAllRoots(e)
			e.freeze("b")
			e.ends(3, "21112")
			e.mergeApproved(2, rootC, "2", "3")
			target, err := applying.GreenTarget(e.t.Context(), e.Stage, applying.ApplyInput{Client: e.client(), Branch: "main", Env: "prod"})
			e.check(err)
			for merge, want := range map[string][]string{first: {"b"}, e.tip: {"c"}, e.git("rev-parse", first+"^"): nil} {
				if got, err := applying.UnfinishedRoots(target, merge, []string{"c"}, nil); err != nil || !slices.Equal(got, want) {
					e.t.Errorf("got %v, %v, want %v", got, err, want)
				}
			}
		}),
	})
}

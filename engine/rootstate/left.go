package rootstate

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// LeftOut describes the roots that a commit's root rules (the patterns that declare roots) no longer declare.
type LeftOut struct {
	// States are the states whose roots the commit has stopped declaring since the last apply.
	States map[string]record.LeftState
	// Missed has, for each merge of the apply, the roots that stopped being declared before they applied it.
	Missed   map[string][]string
	Abandons func(root string) bool
	// Awaited maps each state of the commit to the environment that has yet to approve its move here, or to "".
	Awaited map[string]string
}

// KeepLeft updates the records of the states whose roots the root rules no longer declare. roots are the roots that the
// commit has.
func (e *Env) KeepLeft(now LeftOut, roots []Identity) {
	states := map[string]record.LeftState{}
	maps.Copy(states, e.States.Left)
	maps.Copy(states, now.States)
	for state, left := range states {
		left.Successor = ""
		if i := slices.IndexFunc(roots, func(root Identity) bool { return root.State == state }); i >= 0 {
			left.Successor = roots[i].Name
		}
		states[state] = left
		if left.Successor == "" && now.Abandons(left.Root) {
			delete(states, state)
		}
	}
	e.States.Left = states

	missed := map[string][]string{}
	maps.Copy(missed, e.States.Missed)
	maps.Copy(missed, now.Missed)
	maps.DeleteFunc(missed, func(_ string, roots []string) bool { return len(roots) == 0 })
	e.States.Missed = missed

	awaited := map[string]string{}
	maps.Copy(awaited, e.States.Awaited) // keep the old ones: a commit that undoes a move may never apply
	maps.Copy(awaited, now.Awaited)
	maps.DeleteFunc(awaited, func(_, owner string) bool { return owner == "" })
	e.States.Awaited = awaited
}

// releaseLeft removes the record of each state that had lost its root, once a root with that state has applied again.
func (e *Env) releaseLeft(a Apply, finished func(root string) bool) {
	maps.DeleteFunc(e.States.Left, func(_ string, left record.LeftState) bool {
		return slices.Contains(a.Roots, left.Successor) && finished(left.Successor)
	})
}

// HasRun reports whether a root has applied a merge of a range, or is doing so. If all roots apply together, it can be
// true before the root's recorded commit advances.
func (e Env) HasRun(r Range, name, merge string) bool {
	root := e.Root(name)
	started := root.State.Started == merge || older(r.Commits, merge, root.State.Started)
	stopped := root.Stop.Cause != "" && root.Stop.Cause != record.Applying
	return r.HasApplied(name, merge) || (started && !stopped)
}

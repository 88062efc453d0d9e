package rootstate

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// Identity says what a root is at one commit.
type Identity struct {
	Name, Component string
	// State is a hash of its state's location. It is "" for a member without a state, such as a command.
	State string
	// Kind is the step kind of a member without a state. It is "" for other members, and for one that has been removed.
	Kind string
}

// Follow updates the freezes, running steps and idle merges for the roots that a commit has. Each record keeps its
// root's name, and also applies to the root that now has the same Terraform state.
func (e *Env) Follow(roots []Identity) {
	e.Holds.Holds = slices.Clone(e.Holds.Holds)
	for i, hold := range e.Holds.Holds {
		switch {
		case hold.Cause != record.Frozen:
		case len(hold.Members) == 0:
			e.Holds.Holds[i].Except = withCommands(hold.Except, roots)
		default:
			e.Holds.Holds[i] = followFreeze(followSteps(hold, roots), roots)
		}
	}
	e.Holds.Running = followRunning(e.Holds.Running, roots)
	e.States.Idle = followIdle(e.States.Idle, roots)
}

// Act applies a freeze or an unfreeze to the roots that it names now; see [record.Holds.Act].
func (e *Env) Act(act record.FreezeAct, roots []Identity) (overruled bool) {
	if len(act.Members) == 0 {
		return e.Holds.Act(act)
	}
	e.Follow(roots)
	defer e.Follow(roots)
	return e.Holds.Act(act)
}

// withCommands adds to the roots that are exempt from a freeze the stateless steps of their components, which could not
// finish otherwise.
func withCommands(exempt []string, roots []Identity) []string {
	exempt = slices.Clone(exempt)
	for _, root := range roots {
		if root.State == "" || !slices.Contains(exempt, root.Name) {
			continue
		}
		for _, other := range roots {
			if other.State == "" && other.Component == root.Component {
				exempt = lists.Union(exempt, []string{other.Name})
			}
		}
	}
	return exempt
}

// followSteps keeps a step that has no state frozen when it is renamed. Nothing identifies such a step, so when a frozen
// one disappears, every new step of its kind is frozen.
func followSteps(hold record.Hold, roots []Identity) record.Hold {
	before := hold.Steps
	now := map[string]string{}
	for _, root := range roots {
		if root.Kind != "" {
			now[root.Name] = root.Kind
		}
	}
	var lostKinds []string
	for _, name := range hold.Members {
		if before[name] != "" && now[name] == "" {
			lostKinds = append(lostKinds, before[name])
		}
	}
	for _, root := range roots {
		if before[root.Name] == "" && slices.Contains(lostKinds, root.Kind) {
			hold.Members = lists.Union(slices.Clone(hold.Members), []string{root.Name})
		}
	}
	hold.Steps = nil
	if slices.ContainsFunc(hold.Members, func(name string) bool { return now[name] != "" }) {
		hold.Steps = now
	}
	return hold
}

// followFreeze extends a freeze to the roots that now have a frozen state, and to the other steps of their
// components.
func followFreeze(hold record.Hold, roots []Identity) record.Hold {
	states := map[string]string{}
	components := map[string]string{} // by component, one of its frozen roots
	for _, name := range hold.Members {
		if hold.States[name] != "" {
			states[name] = hold.States[name]
		}
	}
	frozen := slices.Collect(maps.Values(states))
	for _, root := range roots {
		if slices.Contains(hold.Members, root.Name) || slices.Contains(frozen, root.State) {
			hold.Members = lists.Union(slices.Clone(hold.Members), []string{root.Name})
			components[root.Component] = root.Name
			if root.State != "" {
				states[root.Name] = root.State
			}
		}
	}
	hold.States = states
	hold.Covers = map[string]string{}
	for _, root := range roots {
		if by := components[root.Component]; by != "" && !slices.Contains(hold.Members, root.Name) {
			hold.Covers[root.Name] = by
		}
	}
	return hold
}

func followIdle(before map[string]record.Idle, roots []Identity) map[string]record.Idle {
	after := map[string]record.Idle{}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		idle := before[name]
		followed := false
		for _, root := range roots {
			sameState := root.State != "" && root.State == idle.State
			if root.Name == name || sameState {
				after[root.Name] = record.Idle{State: root.State, Merges: joinIdle(after[root.Name].Merges, idle.Merges)}
				followed = true
			}
		}
		if !followed { // keep the record of a missing root, which may be enabled again
			after[name] = idle
		}
	}
	return after
}

func joinIdle(merges, more []record.IdleMerge) []record.IdleMerge {
	for _, m := range more {
		if indexOfIdle(merges, m.Commit) < 0 {
			merges = append(slices.Clip(merges), m)
		}
	}
	return merges
}

// Inherit copies records from a former environment whose states moved to this one: its freezes, the merges whose code
// has not run, and the states that no root declares. It does so only once.
func (e *Env) Inherit(former Env) {
	if slices.Contains(e.Holds.Inherited, former.Name) {
		return
	}
	e.Holds.Inherited = append(slices.Clone(e.Holds.Inherited), former.Name)
	e.Holds.Holds = slices.Concat(former.Holds.Freezes(), e.Holds.Holds)
	idle := map[string]record.Idle{}
	maps.Copy(idle, former.States.Idle)
	maps.Copy(idle, e.States.Idle)
	e.States.Idle = idle
	left := map[string]record.LeftState{}
	maps.Copy(left, former.States.Left)
	maps.Copy(left, e.States.Left)
	e.States.Left = left
}

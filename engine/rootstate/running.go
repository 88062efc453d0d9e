package rootstate

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// Unended returns the steps of a root whose end nobody has recorded. It omits those of running applies, and of groups
// that an administrator has unlocked.
func (a Apply) Unended(root string) (steps []record.Running) {
	for _, step := range a.Holds.Running {
		unlocked := func(g record.ReleasedGroup) bool { return g.Run == step.Token && slices.Contains(g.Members, root) }
		if step.Member == root && !slices.Contains(a.Beside, step.Token) && !slices.ContainsFunc(a.Unlocked, unlocked) {
			steps = append(steps, step)
		}
	}
	return steps
}

// lost returns why a root must wait for an earlier step whose end was never recorded, or the zero Stop.
func (a Apply) lost(root string) (stop record.Stop) {
	p := a.Plans[root]
	for _, step := range a.Unended(root) {
		sameCode := p.Source == step.Source
		sameApply := a.Commit == step.Commit
		switch {
		case p.Empty && sameCode: // it has finished
		case p.Hole && sameCode && sameApply && !step.Started: // its upstream has not applied, so it cannot have started
		case a.mayOverlap(step, p):
			return record.Stop{Cause: record.Unreachable, By: step.Host, Started: step.Commit}
		case a.ByHand && sameApply: // a user has run this apply again
		case p.Once || (!sameCode && !step.Repeatable): // a plan of other code cannot show the step's effect
			stop = record.Stop{Cause: record.Interrupted, Started: step.Commit}
		}
	}
	return stop
}

// mayOverlap reports whether a plan could apply while a step still runs. An expired lease does not end the processes of
// another machine. On this one, the driver refuses to start beside a running step.
func (a Apply) mayOverlap(step record.Running, p Plan) bool {
	locked := p.Runs && p.Locks && step.Locks // the state lock then keeps the two applies apart
	return step.Machine != a.Machine && !step.Group && !locked
}

// stopUpstreamOfLost also stops the changed roots whose outputs are read by a step that may still be running on another
// machine. It skips steps of this same commit, which start only after their upstream roots have applied.
func (a Apply) stopUpstreamOfLost(stops Stops) Stops {
	for _, lost := range slices.Sorted(maps.Keys(stops)) {
		if stop := stops[lost]; stop.Cause != record.Unreachable || stop.Started == a.Commit {
			continue
		}
		for _, root := range a.Upstream[lost] {
			if a.Plans[root].Runs && stops[root].Cause == "" {
				stops[root] = record.Stop{Cause: record.Dependency, By: lost}
			}
		}
	}
	return stops
}

// Tracked is what an apply knows about its own steps.
type Tracked struct {
	Token, Machine string
	// Open are the steps that the apply may still start or finish on Machine.
	Open []record.Running
	// Unknown are the roots whose steps started, and left no result. Unsure are those that another machine
	// may have started before the apply was resumed here.
	Unknown, Unsure []string
}

// Track updates Holds.Running so that it lists only the apply's steps that have not ended. A step in t.Open also
// replaces its root's earlier steps on this machine, which would have blocked it if they were still running.
func (e *Env) Track(t Tracked) {
	e.Holds.Running = e.runningWithout(func(s record.Running) bool {
		if s.Token != t.Token {
			return s.Machine == t.Machine && slices.ContainsFunc(t.Open, func(open record.Running) bool { return open.Member == s.Member })
		}
		mayRunElsewhere := s.Machine != t.Machine && slices.Contains(t.Unsure, s.Member)
		return !slices.Contains(t.Unknown, s.Member) && !mayRunElsewhere
	})
	for i, s := range e.Holds.Running {
		if s.Token == t.Token && slices.Contains(t.Unknown, s.Member) {
			e.Holds.Running[i].Started = true
		}
	}
	e.Holds.Running = append(e.Holds.Running, t.Open...)
}

// recordRunning removes from Holds.Running the steps of roots that the apply has brought up to date or no longer has. It
// marks as Lost the steps that stopped a root in this apply.
func (e *Env) recordRunning(a Apply, end End, own func(root string) bool) {
	left := a.Left(end)
	ran := end.Record != nil || end.Results != nil
	e.Holds.Running = e.runningWithout(func(s record.Running) bool {
		_, planned := a.Plans[s.Member]
		included := s.Commit == a.Commit || s.Commit == a.Base || slices.Contains(a.Commits, s.Commit) // not a step of a newer apply
		finished := own(s.Member) && left[s.Member].Cause == ""
		removed := end.Record != nil && !slices.Contains(a.Roots, s.Member)
		return ran && included && finished && (planned || removed)
	})
	for i, s := range e.Holds.Running {
		if own(s.Member) && left[s.Member].Cause.Lost() {
			e.Holds.Running[i].Lost = true
		}
	}
}

// Lost returns the roots that wait for a person to check a step whose result is unknown.
func (e Env) Lost() (roots []string) {
	for _, s := range e.Holds.Running {
		if s.Lost && !slices.Contains(roots, s.Member) {
			roots = append(roots, s.Member)
		}
	}
	return roots
}

// ReleaseLost forgets the steps with an unknown result, because a user says that they have ended. It keeps those
// that no apply has reported yet, since the user cannot have checked them.
func (e *Env) ReleaseLost(s Scope) {
	e.Holds.Running = e.runningWithout(func(step record.Running) bool {
		return step.Lost && (s.All || slices.Contains(s.Roots, step.Member))
	})
}

func (e Env) runningWithout(drop func(record.Running) bool) []record.Running {
	return slices.DeleteFunc(slices.Clone(e.Holds.Running), drop)
}

// followRunning gives each step the name of the root that now has its state.
func followRunning(steps []record.Running, roots []Identity) []record.Running {
	steps = slices.Clone(steps)
	for i, s := range steps {
		if slices.ContainsFunc(roots, func(r Identity) bool { return r.Name == s.Member && r.State == s.State }) {
			continue
		}
		if at := slices.IndexFunc(roots, func(r Identity) bool { return r.State != "" && r.State == s.State }); at >= 0 {
			steps[i].Member = roots[at].Name
		}
	}
	return steps
}

// LockedAt returns the commit whose approved code may have left a lock on a root's state, or "".
func (e Env) LockedAt(root string) string {
	for _, step := range slices.Backward(e.Holds.Running) {
		if step.Member == root && (step.Started || step.Locks) { // skip a step that still awaited an output: it may be unapproved
			return step.Commit
		}
	}
	return e.Root(root).LastRun()
}

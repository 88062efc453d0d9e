package rootstate

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// unreachable returns the stop of a root whose step may still be running on another machine, or the zero
// Stop. That machine's lease has lapsed, which does not end its processes. On this machine, the driver
// refuses to start beside a running step.
func (a Apply) unreachable(root string) record.Stop {
	p := a.Plans[root]
	for _, step := range a.Holds.Running {
		switch {
		case step.Member != root || step.Machine == a.Machine:
		case (p.Empty || p.Hole) && p.Source == step.Source: // it has finished, or cannot have started
		case p.Runs && p.Locks && step.Locks: // the apply takes the lock, and refuses a plan of an older state
		default:
			return record.Stop{Cause: record.Unreachable, By: step.Host, Started: step.Commit}
		}
	}
	return record.Stop{}
}

// stopUpstreamOfLost adds the changed roots that an unreachable step reads. A step of this same commit
// starts only after those have applied.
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

// Track replaces the steps that an apply may be running on a machine. Of those that it had on other
// machines, before it was resumed here, only the unknown ones remain.
func (e *Env) Track(token, machine string, steps []record.Running, unknown []string) {
	e.Holds.Running = append(e.runningWithout(func(s record.Running) bool {
		return s.Token == token && (s.Machine == machine || !slices.Contains(unknown, s.Member))
	}), steps...)
}

// recordRunning forgets the steps of the roots that an apply has brought up to date or no longer has, and
// marks those that have stopped it.
func (e *Env) recordRunning(a Apply, end End, own func(root string) bool) {
	left, ran := a.Left(end), end.Record != nil || end.Results != nil
	e.Holds.Running = e.runningWithout(func(s record.Running) bool {
		_, planned := a.Plans[s.Member]
		included := s.Commit == a.Commit || s.Commit == a.Base || slices.Contains(a.Commits, s.Commit) // a newer apply may be running
		return ran && included && own(s.Member) && left[s.Member].Cause == "" && (planned || end.Record != nil && !slices.Contains(a.Roots, s.Member))
	})
	for i, s := range e.Holds.Running {
		e.Holds.Running[i].Lost = s.Lost || own(s.Member) && left[s.Member].Cause == record.Unreachable
	}
}

// Lost returns the roots that wait for a person to check a step on another machine.
func (e Env) Lost() (roots []string) {
	for _, s := range e.Holds.Running {
		if s.Lost && !slices.Contains(roots, s.Member) {
			roots = append(roots, s.Member)
		}
	}
	return roots
}

// ReleaseLost forgets lost steps, because a person says that they have ended. A request releases no step
// that nobody has been told about.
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

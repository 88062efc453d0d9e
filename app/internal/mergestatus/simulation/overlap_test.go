package simulation

import (
	"iter"
	"slices"

	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// This file lets the applies of a random history overlap. Each is a coroutine that may pause during a step or between
// two steps.

// begin runs an apply until it ends or pauses, and reports whether its commit must be planned again.
func (x *execution) begin(roots []string, beside []*execution) (again bool) {
	ended := false
	next, stop := iter.Pull(func(yield func(bool) bool) {
		x.pause = yield
		again = x.run(roots, beside)
		ended = true
	})
	x.resume = func() (bool, bool) {
		if next(); ended {
			stop()
			x.env.running = slices.DeleteFunc(x.env.running, func(other *execution) bool { return other == x })
		}
		return again, ended
	}
	x.env.running = append(x.env.running, x)
	again, _ = x.resume()
	return again
}

func (x *execution) linger() {
	if x.state.Independent && x.unlucky(2) {
		x.note("the apply of " + x.commit.id + " takes its time")
		x.pause(false)
	}
}

func (w *world) proceed(x *execution) {
	w.note("the apply of " + x.commit.id + " continues")
	if again, _ := x.resume(); again {
		x.env.leftBusy = true
	}
}

func tokensOf(all []*execution) (tokens []string) {
	for _, x := range all {
		tokens = append(tokens, x.token)
	}
	return tokens
}

// handOver reports whether an apply may start, now that the running ones have handed over.
func (w *world) handOver(e *environment) bool {
	for _, x := range e.running {
		own := e.Own(x.facts, x.token)
		end := x.soFar()
		end.Reserved = slices.DeleteFunc(rootstate.Reserved(run.Passes{&x.state}, end.Stops), func(root string) bool { return !own(root) })
		if !e.byRoot || len(end.Reserved) == 0 || !e.CanHandOver(x.token) {
			return false
		}
		w.note("the apply of " + x.commit.id + " hands over")
		e.After(x.facts, end)
		e.changes[x.position] = x.changes(false)
		x.logApplied(x.facts.Left(end))
	}
	return true
}

func (w *world) busy(e *environment, selected []string, beside []*execution) rootstate.Stops {
	running := map[string]*run.State{}
	at := rootstate.Estate{Selected: selected, Upstream: upstream}
	for _, x := range beside {
		running[x.token] = &x.state
	}
	for _, root := range e.roots {
		at.Roots = append(at.Roots, rootstate.Identity{Name: root, Component: root, State: root})
	}
	busy := e.Busy(running, at)
	for root := range busy {
		if !slices.Contains(selected, root) {
			w.fault(root + " is reserved, but a newer apply does not know that it is unfinished")
		}
	}
	return busy
}

// judgeOverlap checks that a root does not start while a related root is applying, or at an older commit than before.
func (x *execution) judgeOverlap(root string) {
	if x.env.startedAt[root] > x.index(x.commit.id) {
		x.fault(root + " moves backwards")
	}
	x.env.startedAt[root] = x.index(x.commit.id)
	for _, other := range x.env.running {
		if other == x || other.superseded {
			continue
		}
		for _, name := range other.applying {
			if x.counts["started beside"]++; name == root || slices.Contains(upstream[root], name) || slices.Contains(upstream[name], root) {
				x.fault(root + " starts while " + name + " is applying")
			}
		}
	}
}

package applying

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/run"
)

// recallHeld makes the roots that needed a round in an earlier promote wait for it again, if they still have changes.
func recallHeld(a *Apply) {
	nothing := a.Set.Nothing()
	for name := range a.Release.Rounds {
		if a.Set.Members[name] == nil || nothing[name] {
			continue
		}
		if a.Before.Held == nil {
			a.Before.Held = map[string][]run.InputRead{}
		}
		a.Before.Held[name] = nil
	}
}

// holdForRounds makes the roots wait that need the approval of a round.
func holdForRounds(a *Apply) error {
	for _, name := range a.State.Order {
		if _, held := a.Before.Held[name]; !held || a.State.Members[name].Status != run.Pending {
			continue
		}
		if err := a.State.HoldBack(name, nil); err != nil {
			return err
		}
	}
	return nil
}

// byComponents reports whether this is a release without a main gate, so that only its components' gates apply.
func (a *Apply) byComponents() bool { return a.Release != nil && a.Policy.Env.Gate == "" }

// coverInRelease lets the roots of a release without a main gate proceed, because their components' gates are checked
// when they start. A root that was waiting for a round still needs it, if the release has any gate.
func coverInRelease(a *Apply, set *planning.PlanSet) cover.Report {
	var r cover.Report
	nothing := set.Nothing()
	for _, m := range set.Document.Members {
		_, held := a.Before.Held[m.Member]
		v := cover.Verdict{Member: m.Member, Status: cover.Covered}
		switch {
		case nothing[m.Member]:
			v.Status = cover.NothingToDo
		case held && !hasOpenRound(a, m.Member) && len(roundGate(a, m.Member)) > 0:
			v.Status = cover.Uncovered
			v.Reason = "it was held back for a round"
		}
		r.Members = append(r.Members, v)
	}
	return r
}

// hasOpenRound reports whether the root's round opened in this apply.
func hasOpenRound(a *Apply, member string) bool {
	return slices.ContainsFunc(a.Later, func(p *Pass) bool { return a.gateState(p) == applygates.Open && p.Set.Members[member] != nil })
}

// roundGate returns the gate step whose approvers decide a root's round: the last one before it in its component, or
// else the first of the release. It returns nil if there is none.
func roundGate(a *Apply, member string) []stepref.Ref {
	m := a.Set.Members[member]
	var own []stepref.Ref
	for _, g := range gatesIn(a.components[m.Component]) {
		if g.Index < m.Step {
			own = []stepref.Ref{g}
		}
	}
	if len(own) > 0 {
		return own
	}
	for _, name := range a.Set.Selection.Order() {
		if gates := gatesIn(a.components[name]); len(gates) > 0 {
			return gates[:1]
		}
	}
	return nil
}

// waitingElsewhere returns the waiting roots that a new plan cannot help, because they are stopped or at a closed gate.
// It includes their dependents.
func waitingElsewhere(a *Apply, passes run.Passes) []string {
	var names []string
	for _, name := range passes.Held() {
		asked := slices.ContainsFunc(a.Later, func(p *Pass) bool { return a.gateState(p) == applygates.Closed && p.Set.Members[name] != nil })
		if asked || slices.Contains(a.AtGate, name) || a.Stops[name].Cause != "" {
			names = append(names, name)
		}
	}
	return a.Set.WithDependents(passes, names)
}

// waitingAtGates returns the roots that wait at a component gate, and their dependents.
func waitingAtGates(a *Apply, passes run.Passes) []string {
	names := slices.DeleteFunc(passes.Held(), func(name string) bool { return !slices.Contains(a.AtGate, name) })
	return a.Set.WithDependents(passes, names)
}

// startRounds asks for the approval of roots that were planned again, with one round for each gate. It returns the
// first pass that may start, or nil. Roots that depend on another round's are asked for after that has applied.
func (ex *execution) startRounds(ctx context.Context, passes run.Passes, set *planning.PlanSet) (*Pass, error) {
	a := ex.apply
	if !a.byComponents() {
		return ex.startRound(ctx, set, Opened{Base: a.Policy.Env.Gate}, a.Round+1)
	}
	byGate, order := map[Opened][]string{}, []Opened{}
	for _, u := range set.Units {
		g := roundGate(a, u.Member)[0]
		at := Opened{Op: g.Component.Name, Base: g.Step().Gate.Name}
		if byGate[at] == nil {
			order = append(order, at)
		}
		byGate[at] = append(byGate[at], u.Member)
	}
	for _, at := range order {
		var others []string
		for other, names := range byGate {
			if other != at {
				others = append(others, names...)
			}
		}
		mine := lists.Without(byGate[at], set.WithDependents(passes, others))
		if len(mine) == 0 {
			continue
		}
		part, err := set.Only(mine)
		if err != nil {
			return nil, err
		}
		if p, err := ex.startRound(ctx, part, at, roundAt(a, at, mine)); err != nil || p != nil {
			return p, err
		}
	}
	return nil, nil //nolint:nilnil // all of them wait
}

// roundAt returns the number of the next round at a gate. It reuses the number of a round that still waits, but never
// that of an approved one.
func roundAt(a *Apply, at Opened, members []string) int {
	n := 2
	for _, name := range members {
		n = max(n, a.Release.Rounds[name])
	}
	for _, p := range a.Later {
		if g, _ := a.gateOf(p); g.State == applygates.Open && g.Op == at.Op && g.Base == at.Base {
			n = max(n, p.Round+1)
		}
	}
	return n
}

// heldForRounds maps each root of a release that still needs a round to that round's number, or to 0 if none was asked
// for yet.
func heldForRounds(a *Apply) map[string]int {
	if !a.byComponents() {
		return nil
	}
	pending := maps.Clone(a.Release.Rounds)
	if pending == nil {
		pending = map[string]int{}
	}
	passes := a.Passes()
	for _, name := range a.State.Order {
		hole, moved := a.isHole(name), len(passes.Member(name).Reads) > 0
		if _, known := pending[name]; !known && (hole || moved) && len(roundGate(a, name)) > 0 {
			pending[name] = 0
		}
	}
	for _, p := range a.Later {
		for name := range p.Set.Members {
			if a.gateState(p) == applygates.Closed {
				pending[name] = p.Round
			}
		}
	}
	maps.DeleteFunc(pending, func(name string, _ int) bool {
		m := passes.Member(name)
		return m == nil || m.Status == run.Applied || m.Status == run.NoChanges
	})
	return pending
}

package applying

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// span returns the merges that the apply includes, and how far each root had got before it.
func (a *Apply) span() rootstate.Span {
	s := rootstate.Span{Range: rootstate.Range{Commits: a.Range, Ahead: a.Ahead, Upstream: a.Upstream, Holds: a.Holds}, Idle: a.idle()}
	if a.Unfinished != nil {
		s.Unfinished = a.Unfinished.Commit
	}
	return s.WithMerges(a.includedCommits(), a.Merges)
}

// Scope returns the environment, merges and review rule by which approvals at the apply's gates are judged.
func (a *Apply) Scope() applygates.Scope {
	s := applygates.Scope{Span: a.span(), Project: a.Project, Env: a.Policy.Env, ReviewRules: a.Policy.ReviewRules, Path: a.path(), Repair: a.Correction.repair()}
	if a.Set != nil {
		s.Unchanged = sync.OnceValue(a.Set.NotRun)
	}
	return s
}

func (a *Apply) records(snap *ledger.Snapshot) history.Records {
	return history.In(snap, a.Prefix, a.Policy.Env.Name)
}

func (a *Apply) path() rootstate.Path {
	switch {
	case a.Correction != nil:
		return rootstate.Correction
	case a.Release != nil:
		return rootstate.Promote
	}
	return rootstate.GreenApply
}

// facts describes the apply and its main plan for package rootstate, which decides which roots may start.
func (a *Apply) facts() rootstate.Apply {
	f := rootstate.Apply{
		Range: a.span().Range, Path: a.path(), Commit: a.Commit, Base: a.Base, ByRoot: a.ByRoot(), Approved: !a.ByRoot() && !a.endedEarly,
		Roots: a.Members, OnlyWave: a.OnlyWave, Earlier: a.past.Earlier, Histories: a.past.Histories, Machine: a.machine.ID, Busy: a.Stops,
		ByHand: a.byHand, Beside: a.beside, Unlocked: a.unlocked, Reverted: a.reverted, Quorum: a.quorum, Idle: a.idle(),
	}
	if a.Set == nil {
		return f
	}
	f.Plans = make(map[string]rootstate.Plan, len(a.Set.Members))
	nothing := a.Set.Nothing()
	notRun := a.Set.NotRun()
	once := onceOnly(a.Set)
	orders := make(map[string]int, len(a.Set.Units))
	for _, u := range a.Set.Units {
		orders[u.Member] = u.Order
	}
	for name, m := range a.Set.Members {
		f.Plans[name] = rootstate.Plan{
			Empty: nothing[name], Runs: !notRun[name], Failed: m.Error != "", Hole: m.IsHole(), Source: a.Set.Sources[name],
			Wave: cmp.Or(a.State.Members[name], &run.MemberState{}).Wave, Group: a.Set.WithGroups([]string{name}), Hotfix: a.hotfixes[name] != nil,
			Locks: m.Planned.Stored != nil && m.Planned.Stored.Locks, Once: once[name], Order: orders[name],
		}
	}
	return f
}

// cover compares each root of a set with the plans that were approved since that root last applied.
func (a *Apply) cover(approved []cover.Merge, set *planning.PlanSet) cover.Report {
	covered := a.facts().Cover(approved, a.sideOf(set), set.NotRun())
	covered.Members = slices.DeleteFunc(covered.Members, func(v cover.Verdict) bool { return a.Stops[v.Member].Busy() })
	return covered
}

// sideOf prepares a fresh plan for comparison with approved ones. If approvals are signed, equivalent source code does
// not count, because a signature names the exact sources.
func (a *Apply) sideOf(set *planning.PlanSet) cover.Side {
	side := set.Side()
	if !a.Policy.Rule(a.Op, a.Policy.Env.Gate).Signed() {
		side.SameCode = rootstate.SameCode(a.Merges, side.Sources)
	}
	return side
}

// end summarises for the ledger how an apply has ended.
func (a *Apply) end(now time.Time) rootstate.End {
	end := rootstate.End{Token: a.Token, Stops: a.Stops, Seen: a.Seen, Retry: a.Retry, StartedAt: a.StartedAt, EndedAt: gate.Timestamp(now), States: stateUses(a)}
	end.Results = a.results(a.State.Order)
	end.Idle = a.idle()
	for name, r := range end.Results {
		if r.Status == run.Applied {
			end.Ran = append(end.Ran, name)
		}
	}
	for _, p := range a.Before.Plans {
		if len(p.Entries) > 0 {
			end.Ran = append(end.Ran, p.Member)
		}
	}
	return end
}

// results returns how far some roots have got.
func (a *Apply) results(members []string) map[string]rootstate.Result {
	results, passes := make(map[string]rootstate.Result, len(members)), a.Passes()
	reached := a.reached()
	for _, name := range members {
		m := passes.Member(name)
		started := slices.ContainsFunc(passes, func(s *run.State) bool { return s.Members[name] != nil && s.Members[name].Started > 0 })
		results[name] = rootstate.Result{Status: m.Status, Started: started, BlockedBy: m.BlockedBy, WaitsAt: waitsAt(reached, name)}
	}
	return results
}

// waitsAt returns the kind of the first closed gate that a root waits at, in an apply that has started.
func waitsAt(reached []GatedPlan, member string) rootstate.GateKind {
	for _, g := range reached {
		switch {
		case g.State != applygates.Closed || g.Kind == applygates.Root || g.Pass == nil || g.Plan.Members[member] == nil:
		case g.Kind == applygates.Component:
			return rootstate.ComponentGate
		case len(g.Pass.Moved[member]) > 0:
			return rootstate.ChangedReadGate
		default:
			return rootstate.RoundGate
		}
	}
	return rootstate.NoGate
}

// stateUses returns what each pass did to the states of its roots, or nil if the apply does not track them.
func stateUses(a *Apply) []rootstate.StateUse {
	if a.States == nil {
		return nil
	}
	uses := []rootstate.StateUse{}
	for _, p := range a.AllPasses() {
		nothing := p.Set.Nothing()
		for name, m := range p.Set.Members {
			ran := cmp.Or(p.State.Members[name], &run.MemberState{})
			use := rootstate.StateUse{
				Root: name, RemovedAt: m.RemovedAt, Planned: m.Error+m.Planned.File != "", Started: ran.Started > 0, Done: ran.Status == run.Applied || nothing[name],
				Stateless: m.Planned.File != "" && m.Planned.Stored == nil,
			}
			if a.hasDependents(name) {
				use.Outputs = producedBy(m)
			}
			if stored := m.Planned.Stored; stored != nil {
				use.Read = true
				use.Resources = stored.After
				if !stored.Empty { // an empty state has no stable lineage until it is applied
					use.Lineage = stored.Lineage
				}
			}
			uses = append(uses, use)
		}
	}
	return uses
}

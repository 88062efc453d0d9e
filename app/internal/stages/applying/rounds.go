package applying

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// holdForLater makes the uncovered roots and their dependents wait, if an earlier run left them waiting at a round or a
// wave. It reports whether it did, in which case the other roots can proceed.
func (rn *runner) holdForLater(ctx context.Context, s *run.State, uncovered []cover.Verdict) (bool, error) {
	a := rn.apply
	names, held := make([]string, len(uncovered)), true
	for i, v := range uncovered {
		_, before := a.Before.Held[v.Member]
		names[i] = v.Member
		held = held && before
	}
	rest := a.Set.WithDependents(run.Passes{s}, names)
	switch {
	case a.gated():
		if reason, err := rn.asker().checkMainPass(ctx, rn.snap); err != nil || reason != "" {
			return false, err
		}
		if asked, err := askedForWave(a, rn.snap, s); err != nil || !held && !asked {
			return false, err
		}
	default:
		n, err := roundAskedFor(a, rn.snap, *s, rest)
		if err == nil && n == 0 && held {
			n, err = newestRound(a, rn.snap, nil)
			n = max(n, a.Round+1)
		}
		if err != nil || n == 0 {
			return false, err
		}
		a.Round = n - 1
	}
	for _, name := range rest {
		if err := s.HoldBack(name, a.Before.Held[name]); err != nil {
			return false, err
		}
	}
	return true, nil
}

// roundAskedFor returns the number of the newest round that asked to have exactly the current plan of these roots
// approved, or 0. It ignores roots that cannot be planned yet.
func roundAskedFor(a *Apply, snap *ledger.Snapshot, s run.State, members []string) (int, error) {
	ready := lists.Without(members, a.Set.WithDependents(run.Passes{&s}, a.Set.Holes()))
	if len(ready) == 0 {
		return 0, nil
	}
	d, err := a.Set.DigestOf(ready)
	if err != nil {
		return 0, err
	}
	return newestRound(a, snap, &d)
}

// newestRound returns the number of the newest round that has asked for the approval of a plan, or 0. A nil plan
// matches any.
func newestRound(a *Apply, snap *ledger.Snapshot, plan *digest.Digest) (int, error) {
	names, err := gatesAsked(a, snap, plan)
	newest := 0
	for _, name := range names {
		newest = max(newest, project.RoundOf(a.Policy.Env.Gate, name))
	}
	return newest, err
}

// gatesAsked returns the apply's gates that have a ledger line for a plan (any plan if nil).
func gatesAsked(a *Apply, snap *ledger.Snapshot, plan *digest.Digest) ([]string, error) {
	lines, err := guards.GateLines(snap, a.Prefix, a.Op)
	var names []string
	for _, l := range lines {
		if l.Environment == a.Policy.Env.Name && (plan == nil || digest.Same(l.PlanDigest, *plan)) {
			names = append(names, l.Gate)
		}
	}
	return names, err
}

// nextPass plans the waiting roots again, with the current outputs. It returns a pass of those that existing approvals
// cover or, if there are none, asks for the approval of a round. It returns nil if no root waits, the round is not
// approved, or an input still has no value.
func (ex *execution) nextPass(ctx context.Context) (*Pass, error) {
	a := ex.apply
	passes := a.Passes()
	passes.Spread()
	held := lists.Without(passes.Held(), waitingElsewhere(a, passes))
	if len(held) == 0 || passes.Halted() != "" {
		return nil, nil
	}
	if err := refuseEndless(a, held); err != nil {
		return nil, err
	}
	if a.gated() {
		return ex.nextWave(ctx, passes)
	}
	set, held, err := ex.planHeld(ctx, passes, held)
	if err != nil {
		return nil, err
	}
	ready := lists.Without(held, set.WithDependents(passes, set.Holes()))
	if len(ready) == 0 {
		a.Waits = valueless(set, lists.Without(passes.Held(), waitingElsewhere(a, passes)))
		return nil, nil
	}
	if set, err = set.Only(ready); err != nil {
		return nil, err
	}
	snap, err := ex.in.Client.Ledger.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	covered, opened, err := ex.covered(ctx, snap, set)
	if err != nil {
		return nil, err
	}
	if !a.byComponents() || len(roundGate(a, ready[0])) > 0 {
		covered = uncoverMoved(covered, a.withoutPreviewed(a.moved(set)))
		covered = uncoverReshaped(a, covered, set)
	}
	opened, err = ex.coverByRounds(ctx, snap, set, covered, opened)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, v := range covered.Uncovered() {
		names = append(names, v.Member)
	}
	rest := set.WithDependents(passes, names)
	if free := lists.Without(ready, rest); len(free) > 0 {
		if set, err = set.Only(free); err != nil {
			return nil, err
		}
		return ex.coveredPass(set, covered, opened)
	}
	return ex.startRounds(ctx, passes, set)
}

// planHeld plans the waiting roots again, and returns those that did not fail. If part of a group fails, the rest is
// planned once more, because a group's plan applies as a whole.
func (ex *execution) planHeld(ctx context.Context, passes run.Passes, held []string) (*planning.PlanSet, []string, error) {
	for {
		ex.session.Progress(fmt.Sprintf("replanning held members: %s", strings.Join(held, ", ")))
		set, err := ex.planAgain(ctx, held)
		if err != nil {
			return nil, nil, err
		}
		left := failUnplanned(passes, set, held)
		if len(left) == 0 || len(set.WithGroups(left)) == len(left) {
			return set, left, nil
		}
		held = left
	}
}

// failUnplanned fails the roots that could not be replanned, and returns the others.
func failUnplanned(passes run.Passes, set *planning.PlanSet, members []string) []string {
	for _, name := range members {
		if m := set.Members[name]; m.Error != "" {
			passes.FailHeld(name, m.Error)
		}
	}
	return slices.DeleteFunc(slices.Clone(members), func(name string) bool { return passes.Member(name).Status != run.Held })
}

// planAgain plans some of the selected roots again, after they have waited for their upstreams or for a round.
func (ex *execution) planAgain(ctx context.Context, members []string) (*planning.PlanSet, error) {
	in := ex.session.Input()
	in.Only = members
	in.Uncovered = ex.uncovered
	return planning.PlanMembers(ctx, ex.Stage, in)
}

// valueless names the outputs that the roots in held read, and that still have no value.
func valueless(p *planning.PlanSet, held []string) string {
	var reads []string
	for _, name := range held {
		for _, read := range p.Members[name].Unknown {
			reads = append(reads, name+" reads "+read.String())
		}
	}
	if len(reads) == 0 {
		return ""
	}
	return "an upstream output is missing or null after its apply: " + strings.Join(reads, ", ") + "; correct the output's name, or give it a value other than null"
}

// covered compares roots that were planned again with the approvals of the main pass: those of the merges, or that at
// the commit's gate. It also returns the gates that the result depends on.
func (ex *execution) covered(ctx context.Context, snap *ledger.Snapshot, set *planning.PlanSet) (cover.Report, []Opened, error) {
	a := ex.apply
	if a.byComponents() {
		return coverInRelease(a, set), nil, nil
	}
	if under := a.mainGates(); len(under) > 0 {
		_, side, err := ex.asker().approvedAt(ctx, snap, under[0], ex.pass.Set)
		if err != nil {
			return cover.Report{}, nil, err
		}
		if side.Doc == nil {
			side.Doc = &changeset.Document{} // nothing is approved
		}
		addProduced(a, set, []cover.Side{side})
		return cover.ByApproved(side, set.Side(), set.NotRun()), under, nil
	}
	merges, err := ex.asker().approvals().Plans(ctx, snap, a.Set.Side())
	if err != nil {
		return cover.Report{}, nil, err
	}
	addProduced(a, set, a.sidesOf(merges))
	return a.cover(merges, set), nil, nil
}

// coveredPass returns a pass that earlier approvals cover.
func (ex *execution) coveredPass(set *planning.PlanSet, covered cover.Report, opened []Opened) (*Pass, error) {
	covered.Members = slices.DeleteFunc(slices.Clone(covered.Members), func(v cover.Verdict) bool { return set.Members[v.Member] == nil })
	p := &Pass{Set: set, Opened: opened, Covering: ex.apply.rely(covered)}
	var err error
	p.State, err = ex.apply.newState(set, set.Document.Digest)
	p.State.Via = ex.apply.State.Via
	return p, err
}

// startRound returns the pass of round n at a declared gate, or nil if the round's gate is closed.
func (ex *execution) startRound(ctx context.Context, set *planning.PlanSet, at Opened, n int) (*Pass, error) {
	a := ex.apply
	p := &Pass{Set: set, Round: n, Moved: a.moved(set)}
	g := applygates.Gate{Kind: applygates.Round, Op: a.opOf(at), Name: project.RoundGate(at.Base, n), Base: at.Base, Number: n}
	open, err := ex.admitPass(ctx, g, p)
	if err != nil {
		return nil, err
	}
	asked, _ := a.gateOf(p)
	reportGate(a, asked)
	if !open {
		return nil, nil
	}
	a.Round = n
	return p, nil
}

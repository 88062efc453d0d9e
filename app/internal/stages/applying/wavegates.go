package applying

import (
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// gated reports whether the environment has a gate before each wave after the first. Such an apply has no rounds.
func (a *Apply) gated() bool { return a.Policy.Env.WaveGate != "" }

// holdLaterWaves postpones all waves after the first, so that each is planned again when it is reached. With OnlyWave,
// the waves before it have already finished.
func holdLaterWaves(a *Apply) error {
	if !a.gated() {
		return nil
	}
	for _, name := range a.State.Order {
		if m := a.State.Members[name]; m.Wave > 1 && m.Wave >= a.OnlyWave && m.Status == run.Pending {
			if err := a.State.HoldBack(name, nil); err != nil {
				return err
			}
		}
	}
	return nil
}

// askedForWave reports whether the ledger has a wave gate request for the first remaining wave's
// plan, which shows that an earlier apply got that far.
func askedForWave(a *Apply, snap *ledger.Snapshot, s *run.State) (bool, error) {
	wave, members := firstPending(a, s)
	if wave < 2 {
		return false, nil
	}
	d, err := a.Set.DigestOf(members)
	if err != nil {
		return false, err
	}
	names, err := gatesAsked(a, snap, &d)
	return slices.Contains(names, project.WaveGate(a.Policy.Env.WaveGate, wave)), err
}

// firstPending returns the first wave with changes and its roots, or 0.
func firstPending(a *Apply, s *run.State) (wave int, members []string) {
	nothing := a.Set.Nothing()
	for _, name := range s.Order {
		if m := s.Members[name]; wave == 0 && !nothing[name] {
			wave = m.Wave
		}
	}
	for _, name := range s.Order {
		if s.Members[name].Wave == wave {
			members = append(members, name)
		}
	}
	return wave, members
}

// nextWave replans the next wave with current outputs. It becomes the next pass if it is covered or
// its gate is open.
func (ex *execution) nextWave(ctx context.Context, passes run.Passes) (*Pass, error) {
	a := ex.apply
	for {
		wave, due := firstHeld(passes, waitingElsewhere(a, passes))
		if len(due) == 0 {
			return nil, nil //nolint:nilnil // no wave is left
		}
		if a.OnlyWave > 0 && wave > a.OnlyWave {
			a.Waits = fmt.Sprintf("wave %d has finished; run wave %d separately", a.OnlyWave, wave)
			return nil, nil //nolint:nilnil // the next wave has its own run
		}
		snap, err := ex.in.Client.Ledger.Snapshot(ctx)
		if err != nil {
			return nil, err
		}
		if reason, err := ex.asker().checkMainPass(ctx, snap); err != nil || reason != "" {
			ex.pass.State.Halt(reason)
			return nil, err
		}
		ex.session.Progress(fmt.Sprintf("planning wave %d again", wave))
		set, err := ex.planAgain(ctx, due)
		if err != nil {
			return nil, err
		}
		due = failUnplanned(passes, set, due)
		if holes := set.Holes(); len(holes) > 0 {
			a.Waits = valueless(set, holes)
			return nil, nil //nolint:nilnil // an input has no value
		}
		if len(due) == 0 {
			continue
		}
		if set, err = set.Only(due); err != nil {
			return nil, err
		}
		return ex.decideWave(ctx, snap, set, wave)
	}
}

// firstHeld returns the first wave with postponed roots, and those of its roots that do not wait at another gate.
func firstHeld(passes run.Passes, elsewhere []string) (wave int, members []string) {
	for _, name := range lists.Without(passes.Held(), elsewhere) {
		at := passes[0].Members[name].Wave
		if wave == 0 {
			wave = at
		}
		if at == wave {
			members = append(members, name)
		}
	}
	return wave, members
}

// decideWave returns a wave's pass, or nil if its gate is closed.
func (ex *execution) decideWave(ctx context.Context, snap *ledger.Snapshot, set *planning.PlanSet, wave int) (*Pass, error) {
	a := ex.apply
	covered, opened, err := ex.covered(ctx, snap, set)
	if err != nil {
		return nil, err
	}
	if covered.Complete() {
		p, err := ex.coveredPass(set, covered, opened)
		p.Wave = wave
		return p, err
	}
	p := &Pass{Set: set, Wave: wave}
	base := a.Policy.Env.WaveGate
	g := applygates.Gate{Kind: applygates.Wave, Op: a.Op, Name: project.WaveGate(base, wave), Base: base, Number: wave}
	if open, err := ex.admitPass(ctx, g, p); err != nil || !open {
		return nil, err
	}
	return p, nil
}

// askAgain asks for a new approval of all that remains, if the approval under which an earlier run applied the first
// wave is no longer valid. Nothing else would unblock the later waves.
func (rn *runner) askAgain(ctx context.Context) (asked bool, err error) {
	a := rn.apply
	if !a.gated() || a.Release != nil {
		return false, nil
	}
	covered := cover.Decide(nil, a.Set.Side(), a.Set.NotRun())
	if covered.Complete() { // even no approval is enough, so nothing has changes
		return false, nil
	}
	reason, err := rn.asker().checkMainPass(ctx, rn.snap)
	if err != nil || reason == "" {
		return false, err
	}
	for i, v := range covered.Members {
		if v.Status == cover.Uncovered {
			covered.Members[i].Code = cover.CodeInvalid
			covered.Members[i].Reason = reason
		}
	}
	a.setCover(covered)
	return true, rn.decideGate(ctx, covered)
}

// mainGates returns the approval at the commit's own gate that the main pass relies on, from this apply or an earlier
// one.
func (a *Apply) mainGates() []Opened {
	if len(a.Opened) > 0 {
		return a.Opened
	}
	return a.Before.Gates
}

package applying

import (
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// gated reports whether each later wave is a gated pass. Such an apply has no rounds.
func (a *Apply) gated() bool { return a.Policy.Env.WaveGate != "" }

// holdLaterWaves holds all waves after the first, to replan each when it is reached. Waves before
// OnlyWave have finished.
func (a *Apply) holdLaterWaves() error {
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
func (a *Apply) askedForWave(snap *ledger.Snapshot, s *run.State) (bool, error) {
	wave, members := a.firstPending(s)
	if wave < 2 {
		return false, nil
	}
	d, err := a.Set.DigestOf(members)
	if err != nil {
		return false, err
	}
	gates, err := a.gatesAsked(snap, &d)
	return slices.Contains(gates, project.WaveGate(a.Policy.Env.WaveGate, wave)), err
}

// firstPending returns the first wave with changes and its members, or 0.
func (a *Apply) firstPending(s *run.State) (wave int, members []string) {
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
		wave, due := firstHeld(passes, a.waitingElsewhere(passes))
		if len(due) == 0 {
			return nil, nil //nolint:nilnil // no wave is left
		}
		if a.OnlyWave > 0 && wave > a.OnlyWave {
			a.Waits = fmt.Sprintf("wave %d has finished; run wave %d separately", a.OnlyWave, wave)
			return nil, nil //nolint:nilnil // the next wave has its own run
		}
		snap, err := ex.in.Site.Ledger.Snapshot(ctx)
		if err != nil {
			return nil, err
		}
		if reason, err := checkMainPass(ctx, ex.Stage, ex.in.Site, snap, a); err != nil || reason != "" {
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

// firstHeld returns the first wave with held members, and those of them that do not wait at another
// gate.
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
	covered, gates, err := ex.covered(ctx, snap, set)
	if err != nil {
		return nil, err
	}
	if covered.Complete() {
		p, err := ex.coveredPass(set, covered, gates)
		p.Wave = wave
		return p, err
	}
	p := &Pass{Set: set, Wave: wave}
	at := Opened{Base: a.Policy.Env.WaveGate, Gate: project.WaveGate(a.Policy.Env.WaveGate, wave)}
	if err := ex.askGate(ctx, p, at, fmt.Sprintf("wave %d of %s", wave, a.title()), nil); err != nil {
		return nil, err
	}
	if p.waits() {
		a.Later = append(a.Later, p)
		return nil, nil //nolint:nilnil // it waits
	}
	return p, nil
}

// checkMainPass returns why an approval of the first wave is no longer valid, or "". That also
// blocks all later waves.
func checkMainPass(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply) (string, error) {
	return checkApprovals(ctx, st, site, snap, a, a.mainGates(), a.Set, func(merge string) bool {
		return len(a.Covering[merge]) > 0 || slices.Contains(a.Before.Covering, merge)
	})
}

// askAgain decides the green gate for all that remains, if an earlier run applied the first wave under
// an approval that is no longer valid. Nothing else would unblock the later waves.
func askAgain(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply, snap *ledger.Snapshot) (asked bool, err error) {
	if !a.gated() || a.Release != nil {
		return false, nil
	}
	covered := cover.Decide(nil, a.Set.Side(), a.Set.NotRun())
	if covered.Complete() { // nothing has changes
		return false, nil
	}
	reason, err := checkMainPass(ctx, st, in.Site, snap, a)
	if err != nil || reason == "" {
		return false, err
	}
	for i, v := range covered.Members {
		if v.Status == cover.Uncovered {
			covered.Members[i].Code, covered.Members[i].Reason = cover.CodeInvalid, reason
		}
	}
	a.Report.Green.Cover = coverRows(covered)
	return true, decideGate(ctx, st, in, t, a, covered)
}

// mainGates are the green gates that the main pass applied under, in this apply or
// before.
func (a *Apply) mainGates() []Opened {
	if len(a.Gates) > 0 {
		return a.Gates
	}
	return a.Before.Gates
}

// waveRows describes the gated waves for the report.
func (a *Apply) waveRows() []report.Wave {
	if !a.gated() || a.Set == nil || len(a.State.Members) == 0 {
		return nil
	}
	var rows []report.Wave
	for i, components := range a.Report.Selection.Waves {
		row := report.Wave{Wave: i + 1, Op: a.Op, Gate: project.WaveGate(a.Policy.Env.WaveGate, i+1), Components: components, Status: a.waveStatus(i + 1)}
		switch p := a.passOf(i + 1); {
		case i == 0:
			row.Gate, row.Digest, row.Via, row.ApprovedBy = a.Policy.Env.Gate, a.Report.Digest, report.Via(a.State.Via), a.Report.Approval.ApprovedBy
		case p == nil:
		case p.Asked == nil:
			row.Digest, row.Via = p.State.Digest, report.ViaCoverage
		case p.waits():
			line := a.lineAt(*p.Asked, p.Set)
			row.Code, row.Sources = p.Code, line.Sources
			row.Digest, row.Status, row.Approve = p.Asked.Digest, report.WaveWaiting, line.Comment()
		default:
			row.Digest, row.Via, row.ApprovedBy = p.Asked.Digest, report.ViaGate, p.ApprovedBy
		}
		before := slices.IndexFunc(a.Before.Waves, func(w report.Wave) bool { return w.Wave == row.Wave })
		if before >= 0 && (row.Wave < a.OnlyWave || row.Status == report.WaveApplied && a.Before.Waves[before].Status == report.WaveApplied) {
			row = a.Before.Waves[before] // it changed nothing more
		}
		rows = append(rows, row)
	}
	return rows
}

// passOf is the newest pass of a gated wave.
func (a *Apply) passOf(wave int) *Pass {
	for _, p := range slices.Backward(a.Later) {
		if p.Wave == wave {
			return p
		}
	}
	return nil
}

// waveStatus combines the statuses of a wave's members.
func (a *Apply) waveStatus(wave int) report.WaveStatus {
	count, all, waits := map[run.Status]int{}, 0, 0
	atGates := a.atGates(a.Passes())
	for _, m := range a.Passes().Members() {
		if m.Wave != wave {
			continue
		}
		count[m.Status]++
		all++
		if m.Status == run.Held && slices.Contains(atGates, m.Member) {
			waits++
		}
	}
	switch {
	case count[run.Blocked] == all:
		return report.WaveBlocked
	case count[run.Failed]+count[run.Unknown] > 0:
		return report.WaveFailed
	case count[run.Held]+count[run.Pending] > waits || a.OnlyWave > 0 && wave > a.OnlyWave:
		return report.WaveNotStarted
	case count[run.Blocked] > 0:
		return report.WaveFailed
	case waits > 0 && count[run.Running] == 0:
		return report.WaveWaiting
	case count[run.Applied]+count[run.NoChanges] == all:
		return report.WaveApplied
	}
	return report.WaveNotStarted
}

package applying

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// asWhole is the strategy in which one root that may not start stops the whole apply.
type asWhole struct{}

func (asWhole) checkInput(in ApplyInput) error { return in.waveRecord() }

func (asWhole) afterPlan(a *Apply) {
	switch {
	case len(a.Open) > 0: // another run's lock stops even the job of a later wave
		a.endAs(report.PlanFailed, a.Set.LockMessage())
	case a.OnlyWave > 1: // in the job of a later wave, a failed plan fails only its dependents
	case planning.PlanStatus(a.Set) == report.PlanFailed:
		endAsUnplanned(a)
	}
}

func (asWhole) isRetry(a *Apply, _ ApplyInput, _ *ledger.Snapshot, _ rootstate.Env, _ rootstate.News) (bool, error) {
	return a.attempted(), nil
}

func (asWhole) authorise(ctx context.Context, rn *runner) error {
	if err := rn.approveWhole(ctx); err != nil {
		return err
	}
	stopMembers(rn.apply, rn.Now())
	return nil
}

// approveWhole authorises a whole plan by the merges' approvals or the green gate. An empty plan needs neither.
func (rn *runner) approveWhole(ctx context.Context) error {
	a := rn.apply
	if a.OnlyWave > 1 {
		return rn.resumeAtWave(ctx)
	}
	if asked, err := rn.askAgain(ctx); asked || err != nil {
		return err
	}
	taken, unused, err := rn.tryResume(ctx)
	if taken || err != nil {
		return err
	}
	covered := a.cover(rn.approved, a.Set)
	if a.byComponents() {
		covered = coverInRelease(a, a.Set)
	}
	if !a.gated() {
		if err := heldByLedger(a, rn.snap, covered); err != nil {
			return err
		}
		covered = uncoverMoved(covered, a.moved(nil))
	}
	a.setCover(covered)
	noteVotes(a, covered)
	if hasNothingLeft(a, covered, rn.Now()) {
		return rn.nothingToApply(ctx)
	}
	state, err := a.newState(a.Set, a.digest())
	if err != nil {
		return err
	}
	if uncovered := withoutHoles(a, covered).Uncovered(); len(uncovered) > 0 {
		inRound, err := rn.holdForLater(ctx, &state, uncovered)
		switch {
		case err != nil:
			return err
		case !inRound:
			a.Warnings = append(a.Warnings, unused...)
			if err := rn.explainUncovered(ctx, covered); err != nil {
				return err
			}
			return rn.decideGate(ctx, covered)
		}
		a.Resumed = doneBefore(a)
		unused = nil // all else is approved, so omit the resume record's warnings
	}
	a.Warnings = append(a.Warnings, unused...)
	a.State = state
	if a.byComponents() {
		a.allow(record.ViaRelease, nil)
		return nil
	}
	a.allow(record.ViaMerges, a.rely(covered))
	return nil
}

func (asWhole) stop(a *Apply, stops rootstate.Stops) {
	if len(stops) == 0 {
		return
	}
	a.Stops = stops.Waits()
	a.State = run.State{}
	a.endAs(report.Waiting, notStartedMessage(a)+" "+reportStops(a))
}

func (asWhole) needsApplyCredentials(*Apply) bool { return true }

func (asWhole) links(*Apply, *planning.PlanSet) map[string]run.Links { return nil }

// withdrawn stops every step if the change of any unfinished root is no longer wanted.
func (asWhole) withdrawn(ex *execution, holds record.Holds, _ []*executor.Task) string {
	a := ex.apply
	_, why := firstStop(a.span().Withdrawn(ex.unfinished(), holds, a.reverted))
	return why
}

func (asWhole) recordedPlan(a *Apply, _ *ledger.Snapshot) *planning.PlanSet { return a.Set }

func (asWhole) partFiles(*Apply, *ledger.Snapshot, []string, []string, string) ([]ledger.File, error) {
	return nil, nil
}

// waveRow repeats an earlier run's row if this run has changed nothing more in the wave.
func (asWhole) waveRow(a *Apply, wave int, components []string) report.Wave {
	row := currentWaveRow(a, wave, components)
	i := slices.IndexFunc(a.Before.Waves, func(w report.Wave) bool { return w.Wave == wave })
	if i < 0 {
		return row
	}
	before := a.Before.Waves[i]
	appliedAgain := row.Status == report.WaveApplied && before.Status == report.WaveApplied
	if wave < a.OnlyWave || appliedAgain {
		return before
	}
	return row
}

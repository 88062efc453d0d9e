package applying

import (
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/resume"
	"github.com/chant-bot/chant/engine/run"
)

// waveRecord refuses to apply a later wave without the resume record of the waves before it.
func (in ApplyInput) waveRecord() error {
	if in.Wave > 1 && in.Resume == nil {
		return repository.Refusef("wave %d has no record of the waves before it, so it is not applied; run them first, with the same resume record", in.Wave)
	}
	return nil
}

// resumeAtWave runs one wave from the record of the earlier ones, after checking their approvals
// again. It does not retry their failures.
func (rn *runner) resumeAtWave(ctx context.Context) error {
	a := rn.apply
	r := *rn.in.Resume
	if why := r.Of(a.place()); why != "" {
		return repository.Refusef("the resume record does not match the waves before wave %d: %s", a.OnlyWave, why)
	}
	if a.PastLastWave() {
		a.endAs(report.Nothing, fmt.Sprintf("there are %d waves, so wave %d has nothing to apply", len(a.Set.Selection.Waves), a.OnlyWave))
		return nil
	}
	if waits, err := wavesBefore(a, r); err != nil {
		return err
	} else if waits > 0 {
		a.Waves = r.Waves
		a.endAs(report.Waiting, fmt.Sprintf("wave %d waits, so wave %d is not applied", waits, a.OnlyWave))
		return nil
	}
	followWaves(a, r)
	if reason, err := rn.asker().checkMainPass(ctx, rn.snap); err != nil {
		return err
	} else if reason != "" {
		return repository.Refusef("wave %d is not applied: %s", a.OnlyWave, reason)
	}
	if reason := r.CompletedIsDone(freshPlan(a)); reason != "" {
		return repository.Refusef("wave %d is not applied: %s", a.OnlyWave, reason)
	}
	if len(a.Set.Members) == 0 { // earlier applies by root have finished every root
		a.endAs(report.Nothing, "")
		return nil
	}
	var err error
	a.State, err = a.newState(a.Set, r.Apply().Digest)
	if err != nil {
		return err
	}
	a.allow(r.Apply().Via, a.Covering)
	if a.State.Via == record.ViaGate {
		a.Approval = report.Approval{Status: report.Approved, ApprovedBy: r.Apply().ApprovedBy, Approved: &r.Apply().Digest}
	}
	a.Resumed = &report.Resumed{Applied: r.Completed}
	return finishEarlierWaves(a, r)
}

// wavesBefore returns the first earlier wave that waits at its gate, or 0. A wave missing from the
// record is an error.
func wavesBefore(a *Apply, r resume.Record) (waits int, err error) {
	for k := 1; k < a.OnlyWave; k++ {
		i := slices.IndexFunc(r.Waves, func(w report.Wave) bool { return w.Wave == k })
		switch {
		case i < 0 || r.Waves[i].Status == report.WaveNotStarted:
			return 0, repository.Refusef("wave %d has not run, so wave %d is not applied; run it first, with the same resume record", k, a.OnlyWave)
		case r.Waves[i].Status == report.WaveWaiting && r.Waves[i].Approve != "": // at the wave's own gate, not a component's
			return k, nil
		}
	}
	return 0, nil
}

// followWaves loads from a resume record the earlier waves, and the approvals under which the first one applied.
func followWaves(a *Apply, r resume.Record) {
	a.Before.Waves = r.Waves
	if r.Apply().Via == record.ViaGate {
		a.Opened = []Opened{{Gate: r.Apply().Gate, Digest: r.Apply().Digest}}
		return
	}
	a.Covering = map[string][]string{}
	for _, then := range r.Apply().Merges {
		for _, m := range a.Merges {
			if m.PR != nil && *m.PR == then.PR && m.Op == then.Op && m.Gate == then.Gate {
				a.Covering[m.Commit] = then.Members
			}
		}
	}
}

// finishEarlierWaves marks the earlier waves as finished. Their unapplied roots block their dependents.
func finishEarlierWaves(a *Apply, r resume.Record) error {
	for _, m := range a.Set.Members {
		m.Done = slices.Contains(r.Completed, m.Component)
	}
	nothing := a.Set.Nothing()
	for _, name := range a.State.Order {
		m := a.State.Members[name]
		if m.Wave >= a.OnlyWave || nothing[name] || m.Status != run.Pending {
			continue
		}
		if err := a.State.HoldBack(name, nil); err != nil {
			return err
		}
		if atGateBefore(a, r, name) {
			a.holdAtGate(name)
			a.Warnings = append(a.Warnings, fmt.Sprintf("%s is still waiting in wave %d, at its own gate or a dependency's; run that wave again once it is approved", name, m.Wave))
			continue
		}
		why := fmt.Sprintf("it did not succeed in wave %d; run that wave again", m.Wave)
		if problem := a.Set.Members[name].Error; problem != "" {
			why += ": " + problem
		}
		run.Passes{&a.State}.FailHeld(name, why)
	}
	return nil
}

// atGateBefore reports whether a root stopped at a component gate in an earlier wave.
func atGateBefore(a *Apply, r resume.Record, member string) bool {
	m := a.Set.Members[member]
	return m.Error == "" && !slices.Contains(r.Failed, m.Component) && len(gatesBefore(a, member)) > 0
}

// PastLastWave reports whether OnlyWave is beyond the last wave. Wave 1 never is, because it reports an empty plan.
func (a *Apply) PastLastWave() bool {
	return a.Set != nil && a.OnlyWave > max(1, len(a.Set.Selection.Waves))
}

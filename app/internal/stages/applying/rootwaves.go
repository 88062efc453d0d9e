package applying

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// recallWaves finds the gated waves that earlier applies have finished, so that the report still shows them. Their
// roots are not planned again.
func (rn *runner) recallWaves(ctx context.Context) error {
	a := rn.apply
	if !a.gated() {
		return nil
	}
	known := a.Before.Waves
	if r := a.Stopped; r != nil && r.Apply().Op == a.Op && r.Apply().Env == a.Policy.Env.Name {
		known = slices.Concat(known, r.Waves)
	}
	a.Before.Waves = slices.DeleteFunc(slices.Clone(known), func(w report.Wave) bool { return w.Status != report.WaveApplied })
	if len(a.Ahead) == 0 {
		return nil
	}
	waves, err := rn.session.AllWaves(ctx)
	if err != nil && repository.ForUser(err) == nil { // a problem in a finished root stops no other
		return err
	}
	for i, components := range waves {
		if finishedWave(a, i+1) != nil || slices.ContainsFunc(components, a.Set.Has) {
			continue
		}
		part, err := partThatFinished(a, rn.snap, components)
		if err != nil {
			return err
		}
		if part != nil {
			a.Before.Waves = append(a.Before.Waves, rowOfPart(a, i+1, components, *part))
		}
	}
	return nil
}

func finishedWave(a *Apply, wave int) *report.Wave {
	for _, w := range a.Before.Waves {
		if w.Wave == wave && w.Status == report.WaveApplied {
			return &w
		}
	}
	return nil
}

// partThatFinished returns the newest partial apply of some components. It is nil if another apply has one of their roots.
func partThatFinished(a *Apply, snap *ledger.Snapshot, components []string) (*record.Apply, error) {
	var members []string
	for _, name := range components {
		for _, step := range stepref.Members(cmp.Or(a.components[name], &project.Component{})) {
			members = append(members, step.Member())
		}
	}
	if slices.ContainsFunc(members, func(name string) bool { return a.Stops[name].Busy() }) {
		return nil, nil
	}
	for _, commit := range a.Range {
		parts, err := repository.ReadParts(snap, a.Prefix, a.Policy.Env.Name, commit)
		if err != nil {
			return nil, err
		}
		for _, part := range slices.Backward(parts) {
			if len(lists.Among(part.Members, members)) > 0 {
				return &part, nil
			}
		}
	}
	return nil, nil
}

// rowOfPart describes a wave that an earlier apply finished, from its ledger record. That record has only the
// approvers of the whole apply.
func rowOfPart(a *Apply, wave int, components []string, part record.Apply) report.Wave {
	row := report.Wave{
		Wave: wave, Op: project.OpGreen(part.Commit, a.Project), Gate: a.Policy.Env.Gate, Components: components,
		Digest: part.Digest, Status: report.WaveApplied, Via: report.ViaMerges, ApprovedBy: part.ApprovedBy,
	}
	if wave > 1 {
		row.Gate = project.WaveGate(a.Policy.Env.WaveGate, wave)
		row.Via = report.ViaCoverage
	}
	return underOwnGate(row, part.Gates)
}

// underOwnGate marks a wave as approved at its own gate, if that gate is among the passed ones.
func underOwnGate(row report.Wave, passed []record.Gate) report.Wave {
	for _, g := range passed {
		if g.Op == row.Op && g.Gate == row.Gate {
			row.Via = report.ViaGate
			row.Digest = g.Digest
		}
	}
	return row
}

// waveRow names the approvers of the wave's own roots, whether they approved a pull request or a gate.
func (byRoot) waveRow(a *Apply, wave int, components []string) report.Wave {
	row := currentWaveRow(a, wave, components)
	members := slices.DeleteFunc(slices.Clone(a.State.Order), func(name string) bool { return a.State.Members[name].Wave != wave })
	if before := finishedWave(a, wave); before != nil && (len(members) == 0 || row.Status == report.WaveApplied) {
		return *before
	}
	if len(members) == 0 {
		return report.Wave{Wave: wave, Op: row.Op, Gate: row.Gate, Components: components, Status: report.WaveNotStarted}
	}
	p := passOf(a, wave)
	if wave == 1 {
		p = &a.Pass
	}
	if p == nil || a.gateState(p) != "" {
		return row
	}
	row.ApprovedBy = nil
	for _, key := range slices.Sorted(maps.Keys(p.Covering)) {
		for _, member := range lists.Among(p.Covering[key], members) {
			row.ApprovedBy = lists.Union(row.ApprovedBy, a.approversAt(key, member))
		}
	}
	return underOwnGate(row, slices.DeleteFunc(slices.Clone(a.Earlier), func(g record.Gate) bool {
		return len(lists.Among(p.Covering[history.KeyOfGate(g)], members)) == 0
	}))
}

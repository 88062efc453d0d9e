package applying

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Correction marks an apply that corrects drift, by applying the last applied commit again. It includes no merge, so
// it needs an approval at its own gates.
type Correction struct {
	// Number counts the corrections of the commit, from 1. It is part of every gate's name, so that
	// an approval is not used again when the same drift returns.
	Number     int      `json:"number"`
	Components []string `json:"components"`
	// LeftOut are the frozen roots and their dependents.
	LeftOut []string `json:"leftOut,omitempty"`
	// Idle has, by root, the merges that were deployed with an empty plan, so that their code has not run.
	Idle map[string]record.Idle `json:"idle,omitempty"`
	// Repair is set if a user asked in a comment to repair one root. Such a correction is never stored as a run.
	Repair *record.Repair `json:"-"`

	roots record.Roots
}

// gate returns the name of a declared gate in the correction. c may be nil.
func (c *Correction) gate(name string) string {
	if c == nil || c.Repair != nil || name == "" {
		return name
	}
	return project.DriftGate(name, c.Number)
}

// rename gives a policy's gates the names that they have in this correction. c may be nil.
func (c *Correction) rename(p guards.Policy) guards.Policy {
	p.Env.Gate = c.gate(p.Env.Gate)
	p.Env.WaveGate = c.gate(p.Env.WaveGate)
	return p
}

// components returns the drifted components. c may be nil.
func (c *Correction) components() []string {
	if c == nil {
		return nil
	}
	return c.Components
}

// target finds the commit to apply. For a correction or a repair, that is the last applied commit.
func (in ApplyInput) target(ctx context.Context, st *stage.Stage) (Target, error) {
	if in.repair != nil {
		return in.replacementTarget(ctx, st)
	}
	t, err := GreenTarget(ctx, st, in)
	if err != nil || len(in.Correct) == 0 {
		return t, err
	}
	if t.Refusal != "" {
		return t, repository.Refusef("drift is not corrected: %s", t.Refusal)
	}
	if !t.Done {
		return t, repository.Refusef("drift is not corrected: %s is not applied yet", project.Short(t.Commit))
	}
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return t, err
	}
	done, err := repository.ReadCorrections(snap, t.Prefix, in.Env, t.Commit)
	if err != nil {
		return t, err
	}
	t.correction = &Correction{Number: len(done) + 1, Components: in.Correct}
	t.Done = false
	t.Policy = t.correction.rename(t.Policy)
	declaration, err := in.Client.Declaration(ctx, t.line[0].SHA)
	if err == nil {
		t.Refusal, err = recheckGreen(ctx, in.Client, t.Commit, declaration)
	}
	return t, err
}

// leaveOutFrozen takes the frozen roots and their dependents out of the plan of a drift correction.
func leaveOutFrozen(a *Apply) error {
	if a.cause() != record.ForDrift {
		return nil
	}
	stops := a.facts().Frozen()
	a.Correction.LeftOut = slices.Sorted(maps.Keys(stops))
	rest, err := a.Set.Only(lists.Without(slices.Collect(maps.Keys(a.Set.Members)), a.Correction.LeftOut))
	if err != nil {
		return err
	}
	rest.Warnings = a.Set.Warnings
	for _, name := range a.Correction.LeftOut {
		rest.Warnings = append(rest.Warnings, fmt.Sprintf("%s %s, so this correction leaves it out", name, stops[name]))
	}
	a.Set = rest
	return nil
}

// explainDrift replaces the reasons why roots are not covered, which speak of merges, because a correction has none.
func explainDrift(a *Apply, covered cover.Report) {
	for i, v := range covered.Members {
		if v.Status == cover.Uncovered {
			covered.Members[i].Reason = "a " + a.cause() + " needs its own approval"
		}
	}
	a.setCover(covered)
}

func correctionFiles(a *Apply, snap *ledger.Snapshot, done record.Apply) ([]ledger.File, error) {
	done.Correction = a.Correction.Number
	return CorrectionFiles(snap, a.Project, done)
}

// CorrectionFiles returns the record that ends a correction. A correction without changes needs one only if it has
// waited at a gate, so that the gate stops waiting.
func CorrectionFiles(snap *ledger.Snapshot, projectName string, done record.Apply) ([]ledger.File, error) {
	prefix := project.LedgerPrefix(projectName)
	path := record.CorrectionPath(prefix, done.Env, done.Commit, done.Correction)
	if _, found, err := snap.Read(path); err != nil || found {
		return nil, err
	}
	if done.Via == record.ViaNothing {
		lines, err := guards.GateLines(snap, prefix, project.OpGreen(done.Commit, projectName))
		if err != nil || !slices.ContainsFunc(lines, func(l gate.Record) bool {
			return l.Environment == done.Env && project.DriftOf(l.Gate) == done.Correction
		}) {
			return nil, err
		}
	}
	return []ledger.File{{Path: path, Content: done.JSON()}}, nil
}

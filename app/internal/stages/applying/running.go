package applying

import (
	"context"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// trackSteps records the steps that the apply may start on this machine.
func trackSteps(a *Apply, env *rootstate.Env) {
	tracked, plans := stepsToKeep(a), a.facts().Plans
	for _, m := range a.Passes().Members() {
		p, open := plans[m.Member], !m.Status.Final() || m.Status == run.Held
		if a.machine.ID == "" || !open || !p.Runs && !p.Hole || a.Stops[m.Member].Cause != "" {
			continue
		}
		step := record.Running{
			Member: m.Member, Token: a.Token, Commit: a.Commit, Machine: a.machine.ID, Host: a.machine.Host, Source: p.Source, Locks: p.Locks,
			Repeatable: !p.Once, Group: m.Group != "",
		}
		if i := slices.IndexFunc(a.identities, func(root rootstate.Identity) bool { return root.Name == m.Member }); i >= 0 {
			step.State = a.identities[i].State
		}
		tracked.Open = append(tracked.Open, step)
	}
	env.Track(tracked)
}

// untrackSteps records that the apply runs no step on this machine.
func untrackSteps(a *Apply, env *rootstate.Env) { env.Track(stepsToKeep(a)) }

// stepsToKeep lists the members whose steps stay on the ledger although the apply does not run them.
func stepsToKeep(a *Apply) rootstate.Tracked {
	t := rootstate.Tracked{Token: a.Token, Machine: a.machine.ID}
	for _, m := range a.Passes().Members() {
		if m.Status == run.Unknown {
			t.Unknown = append(t.Unknown, m.Member)
		} else if a.fromBackup && m.Started == 0 {
			t.Unsure = append(t.Unsure, m.Member)
		}
	}
	return t
}

// releaseLost notes whether a person has started the apply. If so, it releases the roots that stopped the
// last apply of the commit. It is what `chant apply` does where nobody can comment.
func releaseLost(ctx context.Context, a *Apply, in ApplyInput, t *Target, now time.Time) error {
	a.beside = in.overlap.tokens()
	if in.Unattended || in.IfDue || in.Earlier != nil || in.DryRun || len(t.records.Holds.Running) == 0 {
		return nil
	}
	if in.Job { // an approval, or a request for another root, may have started it
		if _, apply, err := OnLedger(t.snap, *t, now); err != nil || apply.Due() {
			return err
		}
	}
	a.byHand = true
	if in.Wave > 1 || len(t.records.Lost()) == 0 || !t.records.StoppedAt(t.Commit) { // a wave's job follows the last one's
		return nil
	}
	scope := rootstate.Scope{Roots: t.records.Lost()}
	t.records.ReleaseLost(scope)
	return EndHolds(ctx, in.Site, in.Member, in.Env, scope)
}

// LostRoots returns the roots of a target that wait for a person to check a step whose end nobody saw.
func LostRoots(t Target) []string { return t.records.Lost() }

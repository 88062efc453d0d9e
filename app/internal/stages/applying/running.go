package applying

import (
	"context"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// trackSteps records on the ledger the steps that this machine may start, so that others know of them after a crash.
func trackSteps(a *Apply, env *rootstate.Env) {
	tracked := stepsToKeep(a)
	plans := a.facts().Plans
	for _, m := range a.Passes().Members() {
		p := plans[m.Member]
		open := !m.Status.Final() || m.Status == run.Held
		mayRunCode := p.Runs || p.Hole
		if a.machine.ID == "" || !open || !mayRunCode || a.Stops[m.Member].Cause != "" {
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

// stepsToKeep lists the steps that stay on the ledger after the apply stops running them, because their result is not
// known.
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

// releaseLost notes whether a user has started the apply by hand. If so, roots that wait after an interrupted step may
// start again. Outside a server, this takes the place of the comment `chant apply`.
func releaseLost(ctx context.Context, a *Apply, in ApplyInput, t *Target, now time.Time) error {
	a.beside = in.overlap.tokens()
	if in.Unattended || in.IfDue || in.Earlier != nil || in.DryRun || len(t.records.Holds.Running) == 0 {
		return nil
	}
	if in.Job { // a job that was due anyway is no request to retry
		if _, apply, err := OnLedger(t.snap, *t, now); err != nil || apply.Due() {
			return err
		}
	}
	a.byHand = true
	if in.Wave > 1 || len(t.records.Lost()) == 0 || !t.records.StoppedAt(t.Commit) { // the job of a later wave starts automatically, so it is no request
		return nil
	}
	scope := rootstate.Scope{Roots: t.records.Lost()}
	t.records.ReleaseLost(scope)
	return EndHolds(ctx, in.Client, in.Project, in.Env, scope)
}

// LostRoots returns the roots that wait for a user to check what an interrupted step has done.
func LostRoots(t Target) []string { return t.records.Lost() }

package applying

import (
	"context"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// trackSteps records the steps that the apply may start on this machine. Groups are left out, because
// each takes a lock on the ledger.
func (a *Apply) trackSteps(env *rootstate.Env) {
	var steps []record.Running
	plans := a.facts().Plans
	for _, m := range a.Passes().Members() {
		p, open := plans[m.Member], !m.Status.Final() || m.Status == run.Held
		if a.machine.ID == "" || !open || !p.Runs && !p.Hole || m.Group != "" || a.Stops[m.Member].Cause != "" {
			continue
		}
		step := record.Running{
			Member: m.Member, Token: a.Token, Commit: a.Report.Head, Machine: a.machine.ID, Host: a.machine.Host, Source: p.Source, Locks: p.Locks,
		}
		if i := slices.IndexFunc(a.identities, func(root rootstate.Identity) bool { return root.Name == m.Member }); i >= 0 {
			step.State = a.identities[i].State
		}
		steps = append(steps, step)
	}
	env.Track(a.Token, a.machine.ID, steps, a.unknownMembers())
}

// untrackSteps records that the apply runs no step on this machine.
func (a *Apply) untrackSteps(env *rootstate.Env) {
	env.Track(a.Token, a.machine.ID, nil, a.unknownMembers())
}

// unknownMembers returns the members that may be running on the machine that began the apply.
func (a *Apply) unknownMembers() (names []string) {
	for _, m := range a.Passes().Members() {
		if m.Status == run.Unknown || a.restored && m.Started == 0 {
			names = append(names, m.Member)
		}
	}
	return names
}

// releaseLost releases the roots that stopped the last apply of a commit, if a person runs that apply
// again. It is what `chant apply` does where nobody can comment.
func (in ApplyInput) releaseLost(ctx context.Context, t *Target, now time.Time) error {
	automatic := runctl.IsUnattended(ctx) || in.IfDue || in.Wave > 1 || in.Earlier != nil
	if automatic || in.DryRun || len(t.records.Lost()) == 0 || !t.records.StoppedAt(t.Commit) {
		return nil
	}
	if in.Job { // an approval, or a request for another root, may have started it
		if _, apply, err := OnLedger(t.snap, *t, now); err != nil || apply.Due() {
			return err
		}
	}
	scope := rootstate.Scope{Roots: t.records.Lost()}
	t.records.ReleaseLost(scope)
	return EndHolds(ctx, in.Site, in.Member, in.Env, scope)
}

// LostRoots returns the roots of a target that wait for a person to check a step on another machine.
func LostRoots(t Target) []string { return t.records.Lost() }

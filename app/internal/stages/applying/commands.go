package applying

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/resume"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// passedBefore returns the steps that the previous run of this commit finished, according to the ledger or, after a
// crash, the resume record. Commands among them do not run again.
func passedBefore(a *Apply) (members []string) {
	if a.attempted() {
		members = slices.Clone(a.Unfinished.Passed)
	}
	r := cmp.Or(a.Stopped, &resume.Record{})
	here := a.place()
	here.FanOut = r.Digest // the roots are not selected yet, so assume the same selection
	for _, name := range r.Completed {
		for _, step := range stepref.All(a.components[name]) {
			if !step.IsGate() && r.Of(here) == "" {
				members = append(members, step.Member())
			}
		}
	}
	return members
}

// passedCommands returns the finished steps of components that have commands, for the next run to skip.
func passedCommands(a *Apply) (members []string) {
	commands := commandSteps(a)
	for _, m := range a.Passes().Members() {
		if (m.Status == run.Applied || m.Status == run.NoChanges) && slices.ContainsFunc(commands, func(u run.Unit) bool { return u.Component == m.Component }) {
			members = append(members, m.Member)
		}
	}
	return members
}

func commandSteps(a *Apply) []run.Unit {
	return slices.DeleteFunc(slices.Clone(a.Set.Units), func(u run.Unit) bool { return u.Step != project.CommandKind })
}

// storeCommands records which commands of a correction have yet to succeed. The commit already counts as applied, so
// nothing else would run them again.
func (ex *execution) storeCommands(ctx context.Context) error {
	a := ex.apply
	commands := commandSteps(a)
	if a.Correction == nil || len(commands) == 0 || a.Passes().Halted() != "" {
		return nil
	}
	var names []string
	for _, u := range commands {
		names = append(names, u.Member)
	}
	return repository.EditHolds(ctx, ex.in.Client, "Stopped members", a.Prefix, a.Policy.Env.Name, func(env *rootstate.Env) {
		env.AfterCommands(a.Commit, a.results(names))
	})
}

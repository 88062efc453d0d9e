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

// passedBefore returns the members that the previous run of this apply finished, according to the
// ledger or, after a crash, the resume record.
func passedBefore(a *Apply) (members []string) {
	if a.attempted() {
		members = slices.Clone(a.Unfinished.Passed)
	}
	r, here := cmp.Or(a.Stopped, &resume.Record{}), a.place()
	here.FanOut = r.Digest // nothing is selected yet
	for _, name := range r.Completed {
		for _, step := range stepref.All(a.components[name]) {
			if !step.IsGate() && r.Of(here) == "" {
				members = append(members, step.Member())
			}
		}
	}
	return members
}

// passedCommands returns Attempt.Passed.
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

// storeCommands records which commands of a correction have not passed, before it starts and when it
// ends. Its commit counts as applied already, so nothing else would select them again.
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
	return repository.EditHolds(ctx, ex.in.Site, "Stopped members", a.Prefix, a.Policy.Env.Name, func(env *rootstate.Env) {
		env.AfterCommands(a.Commit, a.results(names))
	})
}

package planning

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/run"
)

// StaleStates returns the remote state values that have changed since a saved plan read them. Ordering the roots cannot
// prevent that if they form a cycle, if a state's location is unknown, or if something else writes it. It reads with
// the plan credentials, as the plan did.
func (s *Session) StaleStates(ctx context.Context, ref stepref.Ref, set *PlanSet) ([]run.InputRead, error) {
	in := s.in
	name := ref.Step().RootOf()
	if name == "" || set.Members[name].Planned.File == "" || ref.IsRollback() || in.scope.Removals[name] != nil {
		return nil, nil
	}
	driver, err := s.TerraformDriver(ctx, in.Client.Repo, in.Env.Name, in.Project, stage.ForPlan)
	if err != nil || driver == nil {
		return nil, err
	}
	group := set.GroupOf(name)
	cleanup := func() {}
	check := engine.StateCheck{Plan: set.Members[name].Planned, Target: func() (engine.Target, error) {
		reader, err := s.Open(ctx, stage.ForPlan)
		if err != nil {
			return engine.Target{}, err
		}
		_, target, done, err := reader.bind(ctx, ref, nil)
		cleanup = func() { done(); reader.RemoveWorktree(name) }
		return target, err
	}}
	if group != nil {
		check.Position = slices.Index(group.Members, name) + 1
	}
	var stale []engine.StaleOutput
	err = runctl.Read(ctx, func(ctx context.Context) (err error) {
		stale, err = driver.StaleOutputs(ctx, check)
		return err
	})
	cleanup()
	root := in.scope.Roots[name]
	if errors.Is(err, fs.ErrNotExist) { // the run has resumed on another machine, without the saved plan; assume that all changed
		stale = nil
		err = nil
		for _, state := range root.RemoteStates {
			stale = append(stale, engine.StaleOutput{Address: state.Address, Output: anyOutput})
		}
	}
	var reads []run.InputRead
	for _, s := range stale {
		if usesOutput(root, s) {
			// A remote state does not say which of its values are sensitive.
			reads = append(reads, run.InputRead{From: s.Address, Output: s.Output, Planned: run.NotKept, Now: "(changed)"})
		}
	}
	return reads, err
}

const anyOutput = "*"

// usesOutput reports whether a root's code uses a changed output. It assumes so for a data source in a downloaded
// module, because those are not scanned. It ignores a root's own state, from which the root wants the previous values.
func usesOutput(root *tfscan.Root, s engine.StaleOutput) bool {
	for _, state := range root.RemoteStates {
		if state.Address == s.Address {
			names, all := state.Outputs()
			own := root.State.Exact() && slices.Equal(state.Locations, []tfscan.Location{root.State})
			used := all || s.Output == anyOutput || slices.Contains(names, s.Output)
			return used && !own
		}
	}
	return true
}

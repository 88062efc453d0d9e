package planning

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/run"
)

// StaleStates returns the remote state values that a saved plan uses and that have changed
// since. It catches what linkRemoteStates cannot order: cycles, unknown locations and states
// that others write. It reads with the plan credentials, as the plan did.
func (s *Session) StaleStates(ctx context.Context, ref stepref.Ref, set *PlanSet) ([]run.InputRead, error) {
	in, name := s.in, ref.Step().RootOf()
	if name == "" || set.Members[name].Planned.File == "" || ref.IsRollback() || in.scope.Removals[name] != nil {
		return nil, nil
	}
	driver, err := s.TerraformDriver(ctx, in.Site.Repo, in.Env.Name, in.Project, stage.ForPlan)
	if err != nil || driver == nil {
		return nil, err
	}
	group, cleanup := set.GroupOf(name), func() {}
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
	if errors.Is(err, fs.ErrNotExist) { // resumed on another machine: only a new plan can tell
		stale, err = nil, nil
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

// usesOutput assumes so for the data sources of downloaded modules, which are not scanned.
// A root that reads its own state means the previous values.
func usesOutput(root *tfscan.Root, s engine.StaleOutput) bool {
	for _, state := range root.RemoteStates {
		if state.Address == s.Address {
			names, all := state.Outputs()
			own := root.State.Exact() && slices.Equal(state.Locations, []tfscan.Location{root.State})
			return !own && (all || s.Output == anyOutput || slices.Contains(names, s.Output))
		}
	}
	return true
}

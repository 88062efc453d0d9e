package usecase

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/chant-bot/chant/app/internal/tfscan"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/run"
)

// StaleStates returns the remote state values that a saved plan uses and that have changed
// since. It catches what linkRemoteStates cannot order: cycles, unknown locations and states
// that others write. It reads with the plan credentials, as the plan did.
func (s *Session) StaleStates(ctx context.Context, ref StepRef, set *PlanSet) ([]run.InputRead, error) {
	in, name := s.in, ref.Step().RootOf()
	if name == "" || set.Members[name].Planned.File == "" || ref.IsRollback() {
		return nil, nil
	}
	driver, err := s.driverOf(ctx, in.Site.Repo, in.Env.Name, in.Project, ForPlan)
	checker, can := driver.(engine.StateChecker)
	if err != nil || !can {
		return nil, err
	}
	group, cleanup := set.groupOf(name), func() {}
	check := engine.StateCheck{Plan: set.Members[name].Planned, Target: func() (engine.Target, error) {
		reader, err := s.Open(ctx, ForPlan)
		if err != nil {
			return engine.Target{}, err
		}
		cleanup = func() { reader.RemoveWorktree(name) }
		_, target, err := reader.bind(ref, nil)
		return target, err
	}}
	if group != nil {
		check.Position = slices.Index(group.Members, name) + 1
	}
	stale, err := checker.StaleOutputs(ctx, check)
	cleanup()
	root := in.scope.roots[name]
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

// extraPlans is how often a member may be planned beyond once per member of the apply,
// which is what the longest chain of readers needs.
const extraPlans = 4

// refuseEndless gives up on a held member whose inputs never stop changing.
func (a *Apply) refuseEndless(held []string) error {
	for _, member := range held {
		if reads := a.Passes().Member(member).Reads; len(reads) > 0 && len(a.plansOf(member)) > len(a.Set.Members)+extraPlans {
			return Refusef("output %s of %s changes every time root %s is planned; if roots read each other's state, break that cycle", reads[0].Output, reads[0].From, member)
		}
	}
	return nil
}

// holdStaleReaders checks every reader once all members have ended. It holds the stale
// ones and their dependents in a new pass, so that they are planned again for a round.
func (ex *execution) holdStaleReaders(ctx context.Context) error {
	a := ex.apply
	if !a.Passes().Complete() {
		return nil
	}
	var names []string
	stale, tasks := map[string][]run.InputRead{}, TasksOf(ex.session, a.Set)
	for _, name := range a.State.Order {
		set := a.Set
		for _, p := range a.Later {
			if p.Set.Members[name] != nil {
				set = p.Set
			}
		}
		var err error
		if stale[name], err = ex.session.StaleStates(ctx, tasks[name].StepRef, set); err != nil {
			return err
		}
		if len(stale[name]) > 0 {
			ex.session.Progress(fmt.Sprintf("%s is held: a remote state that it reads has changed", name))
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return ex.holdAgain(ctx, a.Set.following(a.Passes(), names), stale)
}

func (ex *execution) holdAgain(ctx context.Context, names []string, reads map[string][]run.InputRead) error {
	a := ex.apply
	subset, err := a.Set.only(names)
	if err != nil {
		return err
	}
	set := *subset
	set.Groups = nil // they were reported when they applied
	p := &Pass{Set: &set}
	if p.State, err = a.machine(p.Set, set.Document.Digest); err != nil {
		return err
	}
	for _, name := range names {
		if err := p.State.HoldBack(name, reads[name]); err != nil {
			return err
		}
	}
	return ex.begin(ctx, p)
}

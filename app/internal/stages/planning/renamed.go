package planning

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// renames returns the new names of the members of before. A root goes with its state, another step with
// its files, and a command with the rest of its component.
func (in PlanInput) renames(ctx context.Context, before, after *scanned) (map[string]string, error) {
	renamed := after.rootsRenamedSince(before)
	for _, env := range after.checkout.Workspace.Declaration.Envs("") {
		if err := in.renameSteps(ctx, renamed, before, after, env); err != nil {
			return nil, err
		}
	}
	return renamed, nil
}

func (s *scanned) rootsRenamedSince(before *scanned) map[string]string {
	renamed, claimsThen, claimsNow := map[string]string{}, before.project.Claims(), s.project.Claims()
	for _, old := range slices.Sorted(maps.Keys(before.roots)) {
		name := old
		if state := before.stateOf(old); s.roots[old] == nil || s.stateOf(old) != state {
			name = s.rootWith(old, state)
		}
		if name == "" {
			continue
		}
		if name != old {
			renamed[old] = name
		}
		s.renameCommands(renamed, before, claimsThen[old], claimsNow[name])
	}
	return renamed
}

// renameSteps pairs each step that an environment loses with the only new one that has its kind and its files.
func (in PlanInput) renameSteps(ctx context.Context, renamed map[string]string, before, after *scanned, env project.Env) error {
	if len(after.steps) == 0 {
		return nil
	}
	then := stepsAt(before.checkout, after.project.Member, env)
	now := stepsAt(after.checkout, after.project.Member, env)
	for old, at := range then {
		if _, stays := after.member(old); stays {
			continue
		}
		var inPlace, moved []placedStep
		files := before.steps[at.id()].files.Files()
		for name, candidate := range now {
			if _, existed := then[name]; existed || candidate.Step().Kind != at.Step().Kind {
				continue
			}
			its := after.steps[candidate.id()].files.Files()
			was, wasErr := in.contents(ctx, before, files)
			is, isErr := in.contents(ctx, after, its)
			switch err := cmp.Or(wasErr, isErr); {
			case err != nil:
				return err
			case slices.Equal(files, its):
				inPlace = append(inPlace, candidate)
			case slices.Equal(was, is):
				moved = append(moved, candidate)
			}
		}
		successors := inPlace
		if len(inPlace) == 0 {
			successors = moved
		}
		if len(successors) == 1 {
			renamed[old] = successors[0].Member()
			after.renameCommands(renamed, before, at.Component.Name, successors[0].Component.Name)
		}
	}
	return nil
}

// contents identifies what some files have, wherever they are. A file in a submodule stands for itself.
func (in PlanInput) contents(ctx context.Context, at *scanned, files []string) (all []string, _ error) {
	ids, err := in.Site.Clone.ObjectIDs(ctx, at.checkout.Commit, files...)
	for _, file := range files {
		all = append(all, cmp.Or(ids[file], file))
	}
	slices.Sort(all)
	return all, err
}

func (s *scanned) renameCommands(renamed map[string]string, before *scanned, then, now string) {
	if then == now || s.commandsOf(then) != nil {
		return
	}
	for _, command := range before.commandsOf(then) {
		if successor := now + strings.TrimPrefix(command, then); slices.Contains(s.commandsOf(now), successor) {
			renamed[command] = successor
		}
	}
}

func (s *scanned) commandsOf(component string) (members []string) {
	for _, c := range s.project.Components {
		if c.Name != component {
			continue
		}
		for _, ref := range MembersOf(c) {
			if ref.Step().IsCommand() {
				members = append(members, ref.Member())
			}
		}
	}
	return members
}

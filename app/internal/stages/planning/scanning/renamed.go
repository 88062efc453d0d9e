package scanning

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
)

// Renames maps the old names of renamed members to their new ones. A root is recognised by its state, a command by the
// rest of its component, and any other step by its files.
func (sc *Scanner) Renames(ctx context.Context, before, after *Scan) (map[string]string, error) {
	renamed := after.rootsRenamedSince(before)
	for _, env := range after.Checkout.Workspace.Declaration.Envs("") {
		if err := sc.renameSteps(ctx, renamed, before, after, env); err != nil {
			return nil, err
		}
	}
	return renamed, nil
}

func (s *Scan) rootsRenamedSince(before *Scan) map[string]string {
	renamed := map[string]string{}
	claimsThen := before.Project.Claims()
	claimsNow := s.Project.Claims()
	for _, old := range slices.Sorted(maps.Keys(before.Roots)) {
		name := old
		if state := before.StateOf(old); s.Roots[old] == nil || s.StateOf(old) != state {
			name = s.RootWith(old, state)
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
func (sc *Scanner) renameSteps(ctx context.Context, renamed map[string]string, before, after *Scan, env project.Env) error {
	if len(after.Steps) == 0 {
		return nil
	}
	then := StepsAt(before.Checkout, after.Project.ProjectName, env)
	now := StepsAt(after.Checkout, after.Project.ProjectName, env)
	maps.DeleteFunc(now, func(name string, _ PlacedStep) bool { return then[name].Component != nil })
	maps.DeleteFunc(then, func(name string, _ PlacedStep) bool {
		_, stays := after.Member(name)
		return stays
	})
	if len(then) == 0 || len(now) == 0 {
		return nil
	}
	lost, lostErr := sc.withFiles(ctx, before, then)
	added, addedErr := sc.withFiles(ctx, after, now)
	if err := cmp.Or(lostErr, addedErr); err != nil {
		return err
	}
	for _, old := range lost {
		if successor, found := old.successorAmong(added); found {
			renamed[old.Member()] = successor.Member()
			after.renameCommands(renamed, before, old.Component.Name, successor.Component.Name)
		}
	}
	return nil
}

// stepFiles is a step with the git object IDs of its inputs, by path. A file in a submodule has the ID "".
type stepFiles struct {
	PlacedStep

	files map[string]string
}

func (sc *Scanner) withFiles(ctx context.Context, at *Scan, steps map[string]PlacedStep) (all []stepFiles, _ error) {
	for _, step := range steps {
		paths := at.Steps[step.ID()].Files.Files()
		ids, err := sc.Client.Clone.ObjectIDs(ctx, at.Checkout.Commit, paths...)
		if err != nil {
			return nil, err
		}
		files := map[string]string{}
		for _, file := range paths {
			files[file] = ids[file]
		}
		all = append(all, stepFiles{step, files})
	}
	return all, nil
}

// successorAmong returns the one added step that continues a removed one. It prefers a step with the same paths to one
// whose files have moved.
func (old stepFiles) successorAmong(added []stepFiles) (_ PlacedStep, found bool) {
	var inPlace, moved []PlacedStep
	for _, step := range added {
		switch {
		case step.Step().Kind != old.Step().Kind:
		case maps.EqualFunc(old.files, step.files, func(_, _ string) bool { return true }):
			inPlace = append(inPlace, step.PlacedStep)
		case hasMoved(old.files, step.files):
			moved = append(moved, step.PlacedStep)
		}
	}
	successors := inPlace
	if len(inPlace) == 0 {
		successors = moved
	}
	if len(successors) != 1 {
		return PlacedStep{}, false
	}
	return successors[0], true
}

// hasMoved reports whether at least half of the files that left their paths are unchanged at new ones. A move often
// edits some files, such as a kustomization. Files that keep their paths are ignored, because steps may share them.
func hasMoved(before, after map[string]string) bool {
	arrived := map[string]bool{}
	for file, id := range after {
		if _, stayed := before[file]; !stayed && id != "" {
			arrived[id] = true
		}
	}
	left := 0
	unchanged := 0
	for file, id := range before {
		if _, stayed := after[file]; stayed {
			continue
		}
		left++
		if arrived[id] {
			unchanged++
		}
	}
	return left > 0 && 2*unchanged >= left
}

func (s *Scan) renameCommands(renamed map[string]string, before *Scan, then, now string) {
	if then == now || s.commandsOf(then) != nil {
		return
	}
	for _, command := range before.commandsOf(then) {
		if successor := now + strings.TrimPrefix(command, then); slices.Contains(s.commandsOf(now), successor) {
			renamed[command] = successor
		}
	}
}

func (s *Scan) commandsOf(component string) (members []string) {
	for _, c := range s.Project.Components {
		if c.Name != component {
			continue
		}
		for _, ref := range stepref.Members(c) {
			if ref.Step().IsCommand() {
				members = append(members, ref.Member())
			}
		}
	}
	return members
}

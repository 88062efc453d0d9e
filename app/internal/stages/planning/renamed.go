package planning

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// renamedSince returns the new names of the members of before. A root goes with its state, another step with
// its files, and a command with the rest of its component.
func (s *scanned) renamedSince(before *scanned) map[string]string {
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
	for _, env := range s.checkout.Workspace.Declaration.Envs("") {
		s.renameSteps(renamed, before, env)
	}
	return renamed
}

// renameSteps pairs each step that an environment loses with the only new one that has its kind and its files.
func (s *scanned) renameSteps(renamed map[string]string, before *scanned, env project.Env) {
	if len(s.steps) == 0 {
		return
	}
	then := stepsAt(before.checkout, s.project.Member, env)
	now := stepsAt(s.checkout, s.project.Member, env)
	for old, at := range then {
		if _, stays := s.member(old); stays {
			continue
		}
		var successors []placedStep
		for name, candidate := range now {
			_, existed := then[name]
			if !existed && candidate.Step().Kind == at.Step().Kind && slices.Equal(s.steps[candidate.id()].files.Files(), before.steps[at.id()].files.Files()) {
				successors = append(successors, candidate)
			}
		}
		if len(successors) == 1 {
			renamed[old] = successors[0].Member()
			s.renameCommands(renamed, before, at.Component.Name, successors[0].Component.Name)
		}
	}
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
